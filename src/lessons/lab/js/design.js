/** The label that says which code the lab runs, and that switches to other code (see lessons.lab.designs). */

import { html, same, setAttribute, setText } from "./dom.js";

const CAVEAT = "The explanations describe the book’s code, not your edit.";
const OTHER_RUN = "Your edit failed its test. The lab shows a different run, in which it may do no harm.";
const unchanged = (extent) =>
  `Your edit made no difference to the lab’s run ${extent}: it may need other actions, or the lab may override it.`;

export class DesignSelector {
  constructor(lab) {
    this.lab = lab;
    this.select = html("select", { "aria-label": "Design", onchange: () => this.choose() });
    this.el = html("label", {}, html("span", {}, "Design"), this.select);
    this.note = html("p", { class: "ll-edit is-new", role: "status" });
  }

  choose() {
    const { parameters, edit } = this.options[this.select.selectedIndex];
    this.lab.act({ do: "design", parameters, edit });
  }

  update({ designs: { options, selected }, edit }) {
    const output = edit?.printed.length && !this.lab.code.isOpen ? " Code shows what you printed." : "";
    const notes = edit ? [CAVEAT + output] : [];
    if ((edit || this.lab.hasUnseenEdit) && this.lab.host.listings?.hasFailedTest) notes.unshift(OTHER_RUN);
    else if (edit?.unchanged) notes.unshift(unchanged(edit.unchanged));
    setText(this.note, notes.join(" "));
    if (this.lab.hasUnseenEdit) {
      options = [...options, { label: "Your edit", parameters: {}, edit: true, tone: "new" }];
      selected = options.length - 1;
    }
    if (this.options && this.lab.pending.some((command) => command.do === "design")) return;
    if (options !== this.options && !same(options, this.options))
      this.select.replaceChildren(...options.map(({ label }) => html("option", {}, label)));
    this.options = options;
    if (this.select.selectedIndex !== selected) this.select.selectedIndex = selected;
    setAttribute(this.select, "title", options[selected].label);
    setAttribute(this.el, "class", `ll-design is-${options[selected].tone}`);
  }
}
