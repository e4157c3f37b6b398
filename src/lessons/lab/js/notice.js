/** The message that says why nothing is moving. It stays where the reader can see it. */

import { button, clamp, html, setAttribute, setText } from "./dom.js";

const GAP = 6; // pixels
const HEADER = 56; // the site's header covers the top of the window
const FINGER = 20; // the distance from the middle of a control to its edge

export class Notice {
  shift = 0; // how far it is below its usual place
  actedAt = null; // how far down the lab the reader last pressed something

  constructor(lab) {
    this.lab = lab;
    this.text = html("span", { role: "status" });
    this.button = button("", () => this.handler(), "quiet");
    this.el = html("p", { class: "ll-notice" }, this.text, this.button);
  }

  listen(signal) {
    const { root } = this.lab;
    const remember = ({ target, clientY }) => {
      const bottom = clientY ? clientY + FINGER : target.getBoundingClientRect().bottom;
      this.actedAt = bottom - root.getBoundingClientRect().top;
    };
    for (const name of ["pointerdown", "keydown"])
      root.addEventListener(name, (event) => this.el.contains(event.target) || remember(event), true);
    for (const name of ["scroll", "resize"])
      window.addEventListener(name, () => this.place(), { capture: true, passive: true, signal });
  }

  /** Show a text and perhaps a button. If it `isReply` to an action that has to wait, it goes beside that control. */
  show([text = "", label = "", handler], isReply) {
    this.handler = handler;
    this.isReply = isReply;
    setText(this.text, text);
    setText(this.button, label);
    setAttribute(this.button, "hidden", label ? null : "");
    setAttribute(this.el, "hidden", text ? null : "");
    this.el.classList.toggle("is-failed", label === "Continue");
    this.el.classList.toggle("is-reply", isReply);
    this.place();
  }

  /** Keep it inside the window, even if only a part of the lab is. */
  place() {
    if (this.el.hidden) return;
    const [own, frame, stage] = [this.el, this.lab.root, this.lab.stage].map((each) => each.getBoundingClientRect());
    const usual = own.top - this.shift;
    // The reader can read a challenge's text while Python loads, so only a failure may cover it.
    const beside = Math.max(frame.top + this.actedAt + GAP, this.lab.isStarted ? stage.top : frame.top);
    const wanted = this.isReply && this.actedAt !== null ? Math.min(usual, beside) : usual;
    const inWindow = clamp(wanted, HEADER, window.innerHeight - own.height - GAP);
    // Only a reply may cover the lab's buttons.
    const [highest, lowest] = this.isReply ? [frame.top, frame.bottom - own.height] : [stage.top, usual];
    const isInvitation = this.text.textContent === this.lab.host.invitation; // not urgent enough to cover the picture
    this.shift = isInvitation ? 0 : Math.round(clamp(inWindow, highest, lowest) - usual);
    this.el.style.transform = this.shift ? `translateY(${this.shift}px)` : "";
  }
}
