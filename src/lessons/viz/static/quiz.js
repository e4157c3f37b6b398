/**
 * Multiple-choice questions (lessons.viz.Quiz): the reader chooses, then sees the answer and explanation.
 *
 * This classic script uses helpers from player.js. Without it, the answer is in a collapsed section.
 */
(() => {
  "use strict";

  const { html } = globalThis.LessonPlayer.elements;
  let asked = 0;

  /** Turn a question into a form. */
  function ask(quiz) {
    if (quiz.dataset.state) return;
    quiz.dataset.state = "open";
    const options = quiz.querySelector(".lesson-options");
    const answer = quiz.querySelector("details");
    const name = `lesson-quiz-${(asked += 1)}`;
    const labels = [...options.children].map((option, index) =>
      html("label", {}, html("input", { type: "radio", name, value: index }), html("span", {}, ...option.childNodes)),
    );
    const verdict = html("p", { class: "lesson-quiz-verdict", role: "status" });
    const submit = html("button", { type: "submit" }, "Answer");
    const question = html("legend", {}, ...[...quiz.childNodes].slice(0, [...quiz.childNodes].indexOf(options)));
    const form = html("form", {}, html("fieldset", {}, question, ...labels), submit, verdict);
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      const chosen = form.querySelector("input:checked");
      if (!chosen) return (verdict.textContent = "Choose one of the answers first.");
      const right = chosen.value === quiz.dataset.answer;
      verdict.textContent = right ? "✓ Right." : "✗ Not quite.";
      verdict.className = `lesson-quiz-verdict ${right ? "held" : "broken"}`;
      answer.hidden = false;
      answer.open = true;
      quiz.dispatchEvent(new Event("answered", { bubbles: true }));
    });
    answer.hidden = true;
    options.replaceWith(form);
  }

  /** Withhold a stored figure or table that would answer the prediction just above it. */
  function coverResult(quiz) {
    const question = quiz.closest('section[id^="predict"] > .cell');
    let next = question?.nextElementSibling;
    if (next?.matches("p")) next = next.nextElementSibling;
    const result = next?.matches(".cell") && next.querySelector(".cell_output");
    if (!result || result.querySelector(".lesson-player, .lesson-quiz")) return;
    const cover = html("button", { type: "button", class: "lesson-cover" }, "Show the result without answering");
    const show = () => {
      result.classList.remove("lesson-covered");
      cover.remove();
    };
    cover.addEventListener("click", () => {
      show();
      result.tabIndex = -1;
      result.focus({ preventScroll: true });
    });
    question.addEventListener("answered", show);
    result.classList.add("lesson-covered");
    result.append(cover);
  }

  function askAll() {
    for (const quiz of document.querySelectorAll(".lesson-quiz[data-answer]")) {
      ask(quiz);
      coverResult(quiz);
    }
  }

  globalThis.LessonQuiz = { ask };
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", askAll);
  else askAll();
})();
