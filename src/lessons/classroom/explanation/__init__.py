"""Show where an edit and the book's code act differently in a failing case.

``replay`` runs the case on the book's code, and finds the step that decided it. A case
without nodes has no steps, so ``calls`` compares calls of the edited functions instead.
Both describe behaviour as a ``Reaction``, and ``wording`` contrasts two of those.
"""
