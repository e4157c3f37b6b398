/** The events panel: a searchable transcript. */

import { NARROW } from "./constants.js";
import { clamp, html, lastAtMost, plural, range, round, setText } from "./dom.js";

/** The transcript as a virtualised list: only visible rows are in the DOM. */
export class Events {
  constructor(stage) {
    this.stage = stage;
    this.recording = stage.recording;
    this.rowHeight = 30;
    this.shown = range(this.recording.count);
    this.pool = new Map();
    this.top = 0;
    this.height = 240;
    this.space = html("div", { class: "lp-rows", role: "presentation" });
    this.list = html("div", { class: "lp-list", role: "listbox", tabindex: 0, "aria-label": "Events" }, this.space);
    this.count = html("span", { class: "lp-count" });
    this.el = html(
      "details",
      { class: "lp-panel lp-events", open: stage.layout[0] === "events", ontoggle: () => this.stage.resize() },
      html("summary", {}, `All ${plural(this.recording.count, "event")} in words`),
      this.buildFilter(),
      this.list,
    );
    const longest = Math.max(...this.recording.run.nodes.map((name) => name.length), 5);
    this.el.style.setProperty("--lp-rows", Math.min(this.recording.count, 7));
    this.el.style.setProperty("--lp-who", `${round(Math.min(longest, 14) * 0.7)}em`);
    this.list.addEventListener("scroll", () => this.scrolled(), { passive: true });
    this.list.addEventListener("click", (event) => this.click(event));
    this.list.addEventListener("keydown", (event) => this.key(event));
  }

  buildFilter() {
    const refilter = () => this.filter();
    this.text = html("input", {
      type: "search",
      placeholder: "Filter events",
      "aria-label": "Filter events by text",
      oninput: refilter,
    });
    this.node = html(
      "select",
      { "aria-label": "Filter events by node", onchange: refilter },
      html("option", { value: "" }, "All nodes"),
      ...this.recording.run.nodes.map((name, node) => html("option", { value: node }, name)),
    );
    return html("div", { class: "lp-filter" }, this.text, this.node, this.count);
  }

  resize(width) {
    const height = width < NARROW ? 44 : 30;
    if (height !== this.rowHeight) this.clear();
    this.rowHeight = height;
    this.el.style.setProperty("--lp-row", `${height}px`);
    this.height = this.list.clientHeight || 240;
    this.scrolled();
    if (this.stage.view) this.reveal();
  }

  scrolled() {
    this.top = this.list.scrollTop;
    this.fillRows();
  }

  scrollTo(top) {
    const whole = Math.round(top / this.rowHeight) * this.rowHeight; // no row is cut
    this.top = clamp(whole, 0, Math.max(0, this.limit() * this.rowHeight - this.height));
    this.fillRows();
    this.list.scrollTop = this.top;
  }

  clear() {
    this.pool.forEach((row) => row.remove());
    this.pool.clear();
  }

  filter() {
    const words = this.text.value.trim().toLowerCase();
    const node = this.node.value === "" ? -1 : Number(this.node.value);
    this.shown = range(this.recording.count).filter(
      (index) =>
        (node < 0 || this.touches(index, node)) &&
        (!words || this.recording.run.lines[index].toLowerCase().includes(words)),
    );
    this.clear();
    this.scrollTo(0);
    this.reveal();
  }

  touches(index, node) {
    const { events, places } = this.recording;
    const sent = events[this.recording.sendOf(index)];
    return [places[index], sent?.node, sent?.to].includes(node);
  }

  /** The rows that may be shown. An unanswered question hides its event and all later ones. */
  limit() {
    return lastAtMost(this.shown, (this.stage.view?.horizon ?? Infinity) - 1) + 1;
  }

  fillRows() {
    const limit = this.limit();
    const first = Math.max(0, Math.floor(this.top / this.rowHeight) - 4);
    const last = Math.min(limit - 1, Math.ceil((this.top + this.height) / this.rowHeight) + 4);
    this.space.style.height = `${limit * this.rowHeight}px`;
    const held = this.shown.length - limit;
    setText(
      this.count,
      held
        ? `${plural(held, "event")} held back by a question`
        : this.shown.length === this.recording.count
          ? plural(this.recording.count, "event")
          : `${this.shown.length} of ${plural(this.recording.count, "event")}`,
    );
    for (const [at, row] of this.pool) {
      if (at >= first && at <= last) continue;
      row.remove();
      this.pool.delete(at);
    }
    for (let at = first; at <= last; at++) if (!this.pool.has(at)) this.addRow(at);
  }

  addRow(at) {
    const index = this.shown[at];
    const { time, node, text } = this.recording.parts(index);
    const row = html(
      "div",
      {
        class: "lp-row",
        role: "option",
        id: `${this.stage.uid}-e${index}`,
        "data-event": index,
        style: `transform:translateY(${at * this.rowHeight}px)`,
        "aria-setsize": this.shown.length,
        "aria-posinset": at + 1,
        title: text,
      },
      html("span", { class: "lp-time" }, time),
      html("span", { class: "lp-who" }, node),
      html("span", { class: "lp-what" }, text),
    );
    this.pool.set(at, row);
    this.space.append(row);
    this.paint(row);
  }

  paint(row) {
    const { view } = this.stage;
    const index = Number(row.dataset.event);
    const current = index === view?.index;
    row.setAttribute("aria-selected", current);
    row.className = [
      "lp-row",
      current && "is-current",
      view && index > view.index && "is-ahead",
      view?.cone &&
        (index === view.cone.event
          ? "is-self"
          : view.cone.past.has(index)
            ? "is-past"
            : view.cone.future.has(index)
              ? "is-future"
              : "is-dim"),
      index === this.stage.diff && "is-diff",
    ]
      .filter(Boolean)
      .join(" ");
  }

  show() {
    this.fillRows();
    this.pool.forEach((row) => this.paint(row));
    this.reveal();
  }

  /** Scroll the list, and nothing but the list, to the current event. */
  reveal() {
    const { index } = this.stage.view ?? { index: 0 };
    const at = lastAtMost(this.shown, index);
    const top = at * this.rowHeight;
    if (top < this.top || top + this.rowHeight * 2 > this.top + this.height)
      this.scrollTo(Math.max(0, top - this.height / 3));
    const drawn = this.pool.get(at);
    if (drawn && this.shown[at] === index) this.list.setAttribute("aria-activedescendant", drawn.id);
    else this.list.removeAttribute("aria-activedescendant");
  }

  click(event) {
    const row = event.target.closest("[data-event]");
    if (row) this.stage.goToEvent(Number(row.dataset.event));
  }

  /** Up and Down move through the filtered rows. */
  key(event) {
    const way = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (!way) return;
    event.preventDefault();
    event.stopPropagation();
    const here = lastAtMost(this.shown, this.stage.view.index);
    const exact = this.shown[here] === this.stage.view.index;
    const target = this.shown[way < 0 && !exact ? here : here + way];
    if (target !== undefined && target < this.stage.view.horizon) this.stage.goToEvent(target);
  }
}
