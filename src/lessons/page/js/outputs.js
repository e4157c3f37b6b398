/** Shows the outputs of a cell. */

import { html } from "./dom.js";

const PICTURES = { "image/png": "base64,", "image/jpeg": "base64,", "image/svg+xml": "charset=utf-8," };
// The functions that make an output's figures interactive, if their scripts are loaded.
const KITS = [
  ["figure[data-lesson]", (figure) => globalThis.LessonPlayer?.mount(figure)],
  [".lesson-quiz[data-answer]", (quiz) => globalThis.LessonQuiz?.ask(quiz)],
  [".lesson-lab", (place) => globalThis.LessonLab?.mount(place)],
];

const pre = (text, css) =>
  html("div", { class: `output ${css} notranslate` }, html("div", { class: "highlight" }, html("pre", null, text)));

/** An exception. If Python can say `why` it follows from an edit, the traceback is folded beneath that sentence. */
function problem({ traceback, why }) {
  const lines = pre(traceback.join("\n"), "traceback");
  if (!why) return lines;
  const words = why.split("`").map((part, index) => (index % 2 ? html("code", null, part) : part));
  const fold = html("details", null, html("summary", null, "Traceback"), lines);
  return html("div", { class: "lesson-report" }, html("p", { class: "lesson-verdict broken" }, ...words), fold);
}

/** One output of nbformat as the book's pages show it. */
function shown(output, alt) {
  if (output.output_type === "stream") return pre(output.text, `stream ${output.name}`);
  if (output.output_type === "error") return problem(output);
  const data = output.data;
  if (data["text/html"]) {
    const box = html("div", { class: "output text_html" });
    // Script elements do not run, but handlers such as onerror do, so Python must escape any text in this.
    box.innerHTML = data["text/html"];
    return box;
  }
  const kind = Object.keys(PICTURES).find((each) => data[each]);
  if (!kind) return pre(data["text/plain"], "text_plain");
  const content = kind === "image/svg+xml" ? encodeURIComponent(data[kind]) : data[kind];
  return html(
    "div",
    { class: "output image_png" },
    html("img", { alt, src: `data:${kind};${PICTURES[kind]}${content}` }),
  );
}

/** The elements for a cell's outputs, without a line of progress that has been erased. */
export const allShown = (outputs, alt) =>
  outputs.filter(({ text }) => text?.trim() !== "").map((output) => shown(output, alt));

export function bringToLife(box) {
  for (const [figures, mount] of KITS) box.querySelectorAll(figures).forEach((figure) => mount(figure));
  for (const code of box.querySelectorAll("pre")) code.tabIndex = 0; // wide lines scroll by keyboard too
}

export function isInSight(element) {
  const { top, bottom } = element.getBoundingClientRect();
  return bottom >= 0 && top <= window.innerHeight;
}
