"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Ann's bucket 3 holds Pam and Fay, who are both still running. She now receives a "
    "message from Ned, who belongs in the same bucket. Who is left out?",
    ["Ned.", "The least recently seen one.", "The most distant one."],
    answer="A",
    why="A cache would evict the least recently seen entry. Kademlia does the "
    "opposite, for two reasons that step 3 explains.",
)

PREDICTION_2 = Quiz(
    "With k = 20, a lookup among 1,000 peers sends a little over 20 requests. How "
    "many more does it send among 10,000?",
    ["One or two more.", "About 20 more.", "About 200 more."],
    answer="A",
    why="Ten times as many peers add only 3.3 bits, and with k = 20 one hop gains "
    "more than that. Most of the requests confirm the 20 closest peers at the end.",
)

QUESTION_1 = Quiz(
    "A key has the identifier 1000. Which is closer to it, Ann (0111) or Ned (1111)?",
    answer="Ned, at distance 7. Ann is at distance 15.",
    why="Ann's identifier differs from the key by only 1 as a number, but XOR "
    "distance depends on the leading bits that two identifiers share.",
)

QUESTION_2 = Quiz(
    "A network with k = 20 grows from one million peers to eight million. Roughly how "
    "many more contacts does each peer keep?",
    answer="About 60.",
    why="The network has doubled three times, and each doubling adds one full bucket.",
)

QUESTION_3 = Quiz(
    "A get returns None, although a running peer has the value. Give three causes.",
    answer="Churn, a network partition, or an eclipse attack.",
    why="Closer peers may have joined since the value was last republished, the "
    "replicas may be unreachable, or the k closest peers may all be malicious.",
)
