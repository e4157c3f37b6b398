/** Keeps Python's copy of the minimal module, and therefore the lab, in step with the listings on the page. */

import { button, html } from "./dom.js";
import { loadEditor } from "./editor.js";

const python = globalThis.LessonPython;
const FAILED = "[data-outcome=violated], [data-outcome=raised], [data-outcome=stalled]";

/** Sends the event "lessons:code-changed" to the document whenever a lab must start again. */
export class Listings {
  constructor(page) {
    this.page = page;
    this.cells = page.cells.filter((cell) => cell.magic);
    this.announced = this.version();
    python.beforeLab = async () => {
      await this.apply(this.cells.filter((cell) => !cell.failed)); // not an endless loop that was just stopped
      this.announced = this.version(); // the lab opens with this code
      this.announce();
    };
    python.addEventListener("ended", () => {
      for (const cell of this.cells) cell.applied = cell.original;
      this.announced = null;
    });
    document.addEventListener("lessons:restore-code", () => page.askToRestore(this.cells));
  }

  /** The code that Python has, or with another `key` the "original" code or the reader's "text". */
  version(key = "applied") {
    return JSON.stringify(this.cells.map((cell) => cell[key]));
  }

  /** Run the listings that differ from Python's, and `chosen` even if it does not. Return the first that fails. */
  async apply(cells = this.cells, chosen = null) {
    const due = cells.filter((each) => each === chosen || each.isWaiting || each.text !== each.applied);
    for (const cell of due) {
      await cell.run();
      if (cell.failed && !cell.isWaiting) return cell;
    }
    // A change can span several listings, so a later one may have supplied the name that another lacked.
    for (const cell of this.cells) if (cell.isWaiting && due.length && cell !== due.at(-1)) await cell.run();
    return due.findLast((cell) => cell.failed) ?? null;
  }

  /** Tell the labs about changed code, and the reader about an edit that they cannot use. */
  announce() {
    for (const old of document.querySelectorAll(".lesson-unused-edit")) old.remove();
    const broken = this.cells.find((cell) => cell.failed && cell.text !== cell.applied);
    if (broken) for (const lab of document.querySelectorAll(".lesson-lab")) lab.before(this.warningAbout(broken));
    if (this.announced === this.version()) return;
    this.announced = this.version();
    document.dispatchEvent(new Event("lessons:code-changed"));
  }

  get isEdited() {
    return this.cells.some((cell) => cell.isEdited);
  }

  /** Whether the page shows a failure that Test my edit has found in the code that is now in use. */
  get hasFailedTest() {
    const tests = this.page.cells.filter((cell) => cell.tester || cell.original.includes("check_edit("));
    return tests.some(({ output, ranWith }) => output?.querySelector(FAILED) && ranWith === this.version());
  }

  /** Move the listings into the lab's panel, and make them editable. There is only ever one editor for each. */
  async lend(panel) {
    const heights = this.cells.map(({ element }) => element.offsetHeight);
    this.cells.forEach((cell, index) => {
      cell.placeholder = html("div", null);
      cell.placeholder.style.height = `${heights[index]}px`;
      cell.element.replaceWith(cell.placeholder);
      panel.append(cell.element);
    });
    if (python.obstacle) return;
    try {
      this.code = await loadEditor();
      for (const cell of this.cells) cell.open(this.code);
    } catch (error) {
      for (const cell of this.cells) cell.say(error.message);
    }
  }

  takeBack() {
    for (const cell of this.cells) {
      cell.placeholder.replaceWith(cell.element);
      cell.placeholder = null;
      cell.element.classList.remove("lesson-marked");
    }
  }

  // A place in the listings is a `cell` and the number of a `line`.

  /** Every line of every listing, as a place with its `text`. */
  lines() {
    return this.cells.flatMap((cell) => cell.text.split("\n").map((text, index) => ({ cell, line: index + 1, text })));
  }

  startOf(element) {
    return { cell: this.cells.find((cell) => cell.element === element), line: 1 };
  }

  /** The place and the `name` of every function and method. */
  definitions() {
    let owner = "";
    return this.lines().flatMap((place) => {
      if (place.line === 1) owner = place.cell.magic.split(" ").at(-1).split(".")[0];
      owner = /^(?:class|def|async def) (\w+)/.exec(place.text)?.[1] ?? owner;
      const [, indent, name] = /^( {4})?(?:async )?def (\w+)/.exec(place.text) ?? [];
      return name ? [{ ...place, name: indent ? `${owner}.${name}` : name }] : [];
    });
  }

  /** The place of one of a function's lines, if the listings contain that function. */
  find(source, marked = 0) {
    const lines = this.lines();
    const start = lines.findIndex((_, at) =>
      source.every((text, index) => lines[at + index]?.text.trim() === text.trim()),
    );
    return source.length && start >= 0 ? lines[start + marked] : undefined;
  }

  /** The place of a statement, preferably within the function of this name. */
  findIn(name, statement) {
    const lines = this.lines();
    const start = lines.findIndex(({ text }) => text.includes(`def ${name}(`));
    return lines.find(({ text }, at) => at >= start && statement && text.trim() === statement);
  }

  /** Scroll to a place and highlight it, without taking the focus. */
  reveal({ cell, line }) {
    for (const each of this.cells) each.element.classList.toggle("lesson-marked", each === cell);
    const panel = cell.element.parentElement;
    panel.scrollTop += cell.element.getBoundingClientRect().top - panel.getBoundingClientRect().top;
    if (!cell.editor || !this.code) return;
    const { from } = cell.editor.state.doc.line(line);
    const effects = this.code.EditorView.scrollIntoView(from, { y: "start", yMargin: panel.clientHeight / 3 });
    cell.editor.dispatch({ selection: { anchor: from }, effects });
  }

  warningAbout(cell) {
    return html(
      "p",
      { class: "lesson-hint lesson-unused-edit" },
      "Your edit of a listing could not be run, so the lab does not use it. ",
      button("Go to the listing", () => this.page.openOne(cell)),
    );
  }
}
