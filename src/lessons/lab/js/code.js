/** The panels that show the code beside the picture, and an exception. */

import { button, html, same, setAttribute, setText } from "./dom.js";

const SET_ASIDE = "The lab is running the book’s code, without your edit.";

/** On the site, it borrows the page's listings, which the reader can edit. Other code is only shown. */
export class CodePanel {
  follows = true; // whether the code scrolls to each new event
  scrolled = 0; // where the reader left the listings

  constructor(lab) {
    this.lab = lab;
    this.title = html("b", {});
    this.file = html("span", {});
    this.events = html("select", { "aria-label": "Event", onchange: () => this.chooseEvent() });
    this.names = html("select", { "aria-label": "Go to a function", hidden: true, onchange: () => this.chooseName() });
    this.lines = html("pre", { tabindex: 0 });
    this.excerpt = html("div", { class: "ll-excerpt" }, html("p", {}, this.title, this.file), this.lines);
    this.editors = html("div", { class: "ll-listings", hidden: true });
    for (const name of ["wheel", "pointerdown", "focusin"])
      this.editors.addEventListener(name, () => this.stopFollowing(), { passive: true });
    const useEdit = button("Use my edit", () => lab.act({ do: "design", parameters: {}, edit: true }), "quiet");
    this.warning = html("p", { class: "ll-set-aside is-pending", role: "status", hidden: true }, SET_ASIDE, useEdit);
    const head = html("div", { class: "ll-row" }, this.names, this.events);
    const region = { class: "ll-code", role: "group", "aria-label": "Code", hidden: true };
    this.output = html("pre", { tabindex: 0 });
    this.printed = html("div", { class: "ll-printed", hidden: true }, html("b", {}, "Latest output"), this.output);
    this.el = html("div", region, head, this.warning, this.excerpt, this.editors, this.printed);
  }

  get isOpen() {
    return !this.el.hidden;
  }

  /** Open the panel, at a listing's cell if one is given. */
  async open(cell) {
    if (this.isOpen) return;
    const { host, bar, more } = this.lab;
    host.overlay?.open(this.lab, bar.code);
    more.close();
    this.el.hidden = false;
    this.listings = host.overlay && host.listings;
    this.editors.hidden = this.names.hidden = !this.listings;
    this.excerpt.hidden = Boolean(this.listings);
    this.follows = !cell && (this.follows || !this.listings);
    this.lab.send({ do: "option", name: "code", value: true });
    this.lab.arrange();
    this.output.scrollTop = this.output.scrollHeight;
    this.listEvents();
    if (!this.listings) return;
    await this.listings.lend(this.editors);
    const names = this.listings.definitions().map(({ name }) => html("option", {}, name));
    this.names.replaceChildren(html("option", { value: "" }, "Go to a function…"), ...names);
    this.shown = null;
    if (cell) this.listings.reveal(this.listings.startOf(cell));
    else if (!this.follows) this.editors.scrollTop = this.scrolled;
    this.update(this.lab.display);
  }

  close() {
    if (!this.isOpen) return;
    if (this.el.contains(document.activeElement)) this.lab.bar.code.focus({ preventScroll: true });
    this.scrolled = this.editors.scrollTop;
    this.el.hidden = true;
    this.listings?.takeBack();
    this.lab.send({ do: "option", name: "code", value: false });
    this.lab.arrange();
  }

  stopFollowing() {
    this.follows = false;
    this.events.value = "none";
  }

  chooseEvent() {
    const { value } = this.events;
    this.follows = value !== "none";
    this.shown = null;
    this.lab.send({ do: "option", name: "event", value: /\d/.test(value) ? Number(value) : null });
    this.update(this.lab.display);
  }

  chooseName() {
    this.goTo(this.listings.definitions().find(({ name }) => name === this.names.value));
  }

  goTo(place) {
    this.stopFollowing();
    this.excerpt.hidden = true;
    if (place) this.listings.reveal(place);
  }

  listEvents(events = []) {
    const chosen = this.follows ? this.events.value.replace("none", "") : "none";
    const options = [["", "Follow the code that runs"], ["none", "Do not follow the run"], ...events.toReversed()];
    this.events.replaceChildren(
      ...options.map(([value, text]) => html("option", { value, selected: String(value) === chosen }, text)),
    );
  }

  /** Say so if the listings show an edit that the lab does not run. */
  showDesign({ options, selected }) {
    const isSetAside = options.some(({ edit }) => edit) && !options[selected].edit;
    setAttribute(this.warning, "hidden", isSetAside ? null : "");
  }

  showPrinted(edit) {
    this.printed.hidden = !edit?.printed.length;
    setText(this.output, edit?.printed.join("\n") ?? "");
    this.output.scrollTop = this.output.scrollHeight;
  }

  update({ code }) {
    if (!code || !this.isOpen) return;
    this.listEvents(code.events);
    if (!this.follows) return;
    setText(this.title, code.title);
    setText(this.file, `${code.file ?? ""}${this.listings ? ", not editable" : ""}`);
    if (same(this.shown, [code.lines, code.marked])) return;
    this.shown = [code.lines, code.marked];
    const place = this.listings?.find(code.lines, code.marked);
    this.excerpt.hidden = Boolean(this.listings && (place || !code.lines.length));
    if (place) return this.listings.reveal(place);
    const lines = code.lines.map((line, index) =>
      html(index === code.marked ? "mark" : "span", {}, `${String(code.first + index).padStart(3)} ${line}`),
    );
    this.lines.replaceChildren(...lines);
    this.lines.scrollTop = (lines[code.marked]?.offsetTop ?? 0) - this.lines.clientHeight / 2;
  }
}

export class ErrorPanel {
  constructor(lab) {
    this.lab = lab;
    this.el = html("div", { class: "ll-error is-failed", role: "alert", hidden: true });
  }

  update(error) {
    const isNew = this.el.hidden;
    this.el.hidden = !error;
    if (!error) return;
    const { host, code, isEdited } = this.lab;
    const place = host.overlay && host.listings?.findIn(error.function, error.line);
    this.el.replaceChildren(
      html("p", { class: "ll-title" }, error.advice ?? error.text),
      error.advice ? html("p", {}, error.text) : "",
      html("p", {}, place ? `In ${error.function}, on line ${place.line} of its listing` : error.where),
      html("pre", {}, error.line),
      html(
        "div",
        { class: "ll-row" },
        Boolean(place) && button("Go to the line", () => code.open().then(() => code.goTo(place))),
        (isEdited || !this.lab.isLive) && button("Use the book’s code", () => this.lab.setEditAside()),
        (isEdited || !this.lab.isLive) && button("Restore the original code", () => host.restoreCode()),
        button("Start again", () => this.lab.act({ do: "again" })),
      ),
    );
    if (isNew && this.lab.root.contains(document.activeElement)) this.el.scrollIntoView({ block: "nearest" });
  }
}
