/** Starts a lab in a page of the book. */

import { STAY } from "./constants.js";
import { html, megabytes, setText } from "./dom.js";
import { BoardFace, PlayerFace } from "./faces.js";
import { Fields } from "./fields.js";
import { Lab } from "./lab.js";
import { same } from "./notebook.js";

/** The button below a stored run that starts Python and activates the lab. */
export function invite(place) {
  const python = globalThis.LessonPython;
  const face = python && !place.dataset.labState && faceOf(place.querySelector("figure"));
  if (!face) return;
  place.dataset.labState = "asleep";
  if (!location.hash.startsWith("#lab-")) face.showOpening(); // unless a link specifies a position
  const name = place.dataset.lab;
  const start = html("button", { type: "button", class: "ll-start" }, html("strong", {}, "Break it yourself"));
  const size = html("span", { class: "ll-size" }, sizeOf(python));
  const problem = html("p", { class: "ll-problem", role: "alert" });
  const bar = html("progress", { max: 1, value: 0, hidden: true, "aria-label": "Loading Python" });
  const el = html("div", { class: "ll-invite" }, start, size, bar, problem);
  // The settings can be seen and changed before Python has started.
  const fields = new Fields(JSON.parse(place.dataset.fields ?? "{}"));
  const defaults = fields.read();
  const title = html("p", { class: "ll-where" }, "Settings");
  const settings = fields.inputs.length ? html("div", { class: "ll" }, title, fields.el) : null;
  const side = html("div", { class: "ll-side" }, el, settings);
  face.dock.after(side);
  face.root.classList.add("has-invite");

  const open = async (request) => {
    start.disabled = true;
    bar.hidden = false;
    setText(problem, "");
    const follow = () => (bar.value = python.progress);
    python.addEventListener?.("progress", follow);
    try {
      await python.start();
      const lab = new Lab(face, (asked, options) => python.request("lab", asked, options));
      side.hidden = true;
      if (await lab.open({ lab: name, ...request }, request.link ? undefined : STAY)) {
        if (!request.link && !same(fields.read(), defaults)) {
          await lab.setUp(String(lab.state.seed), fields.read(), true);
          lab.drawSetup();
        }
        side.remove();
        face.root.classList.remove("has-invite");
        return (place.dataset.labState = "live");
      }
      setText(problem, lab.problem.textContent);
      lab.dispose();
      side.hidden = false;
    } catch (error) {
      setText(problem, error.message);
    } finally {
      python.removeEventListener?.("progress", follow);
      start.disabled = false;
      bar.hidden = true;
    }
  };
  start.addEventListener("click", () => open({}));
  fromLink(place, name, (link) => {
    setText(start.firstChild, "Open the run in this link");
    start.addEventListener("click", (event) => (event.stopImmediatePropagation(), open({ link })), { capture: true });
  });
}

/** The adapter for a stored run's player or board, or null if it could not be drawn. */
function faceOf(figure) {
  if (figure.querySelector(".lesson-board")) {
    const face = new BoardFace({ title: figure.dataset.title }, figure);
    figure.prepend(face.root);
    return face;
  }
  const player = globalThis.LessonPlayer.of(figure);
  return player ? new PlayerFace(player) : null;
}

function sizeOf({ size, state }) {
  if (state === "ready" || state === "busy") return "Python is already running in this page.";
  return size ? `Loads Python into your browser: ${megabytes(size)}, once. Nothing leaves your computer.` : "";
}

/** Offer to open the run in the page's URL, if it belongs to this lab. */
function fromLink(place, name, tell) {
  const found = /^#lab=([a-z0-9_/]+:[A-Za-z0-9_-]+)$/.exec(location.hash);
  if (found?.[1].split(":")[0] !== name) return;
  tell(found[1]);
  place.closest("details")?.setAttribute("open", ""); // The lab may be in a folded section.
  place.scrollIntoView({ block: "start" });
}
