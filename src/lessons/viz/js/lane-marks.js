/** The symbols on the lanes of a space-time diagram, and their legend. */

import { html, svg } from "./dom.js";

/** Marks on a lane differ by shape. */
export const MARKS = {
  change: "M0 -6L6 0L0 6L-6 0Z",
  timer: "M-5.5 -5H5.5L0 5.5Z",
  note: "M-4.5 -4.5H4.5V4.5H-4.5Z",
  start: "M0 -7V7",
  startDown: "M-7 0H7",
  call: "M-4 0a4 4 0 1 0 8 0a4 4 0 1 0 -8 0",
  fail: "M-5 -5L5 5M5 -5L-5 5",
};

/** The mark of each kind of event that has one on its node's lane. */
export const SPOTS = {
  change: "change",
  timer: "timer",
  note: "note",
  start: "start",
  invocation: "call",
  return: "call",
};

/** The shapes of the marks, for those that this run has. */
export function legend(recording) {
  const words = { change: "change", timer: "timer", note: "note", start: "start", invocation: "call", drop: "fail" };
  const says = { call: "client call and return", fail: "lost" };
  const present = Object.keys(words).filter((kind) => recording.events.some((event) => event.kind === kind));
  return html(
    "p",
    { class: "lp-legend", "aria-hidden": "true" },
    ...present.map((kind) =>
      html(
        "span",
        {},
        svg(
          "svg",
          { viewBox: "-8 -8 16 16", width: 14, height: 14 },
          kind === "drop"
            ? svg("path", { class: "lp-fail", d: MARKS.fail })
            : svg("g", { class: `lp-mark is-${words[kind]}` }, svg("path", { d: MARKS[words[kind]] })),
        ),
        says[words[kind]] ?? words[kind],
      ),
    ),
  );
}
