/** The buttons that test the reader's edit of a listing, or a suggested edit, and show the result where they stand. */

import { button, html } from "./dom.js";
import { allShown, bringToLife, isInSight } from "./outputs.js";

const CALL = /\bcheck_edit\("\w+"/;
const LONGER = 5; // the factor by which each further search is longer

export function addEditTests(page) {
  const test = page.cells.find((cell) => CALL.test(cell.original));
  if (!test) return;
  for (const cell of page.listings.cells) {
    cell.tester = button("Test my edit", () => testEdit(cell, test, 1), { class: "lesson-cell-test" });
    cell.main.after(cell.tester);
  }
  const suggesting = page.cells.find((cell) => cell.stored?.querySelector("[data-suggested]"));
  if (!suggesting) return;
  addSuggestionTests(suggesting);
  document.addEventListener("lessons:cells-changed", () => addSuggestionTests(suggesting)); // it may have run again
}

function addSuggestionTests(cell) {
  for (const edit of cell.element.querySelectorAll("[data-suggested]")) {
    if (edit.querySelector(".lesson-cell-tools")) continue;
    const letter = edit.dataset.suggested;
    const tools = html("div", { class: "lesson-cell-tools" });
    const result = html("div", { class: "lesson-live-output" });
    tools.append(button(`Test edit ${letter}`, () => testSuggestion(cell, letter, tools, result)));
    edit.firstElementChild.append(tools);
    edit.append(result);
  }
}

/** Test a suggested edit. Meanwhile, the cell's progress and Stop move to the `tools` under its diff. */
async function testSuggestion(cell, letter, tools, result) {
  const { page, status, stop } = cell;
  const say = (text) => result.replaceChildren(html("p", { class: "lesson-hint", role: "alert" }, text));
  if (tools.contains(status)) return;
  if (page.isTesting) return say("Another test is running. Try again when it has finished.");
  page.isTesting = true;
  tools.append(status, stop);
  result.replaceChildren();
  try {
    const source = `${cell.original}\nEDITS.test("${letter}")`;
    const outputs = await cell.request({ cell: cell.number, source, above: [] });
    result.append(...allShown(outputs, cell.alt));
    bringToLife(result);
    const report = result.querySelector("[data-outcome]");
    if (report) reveal(report, tools);
  } catch (error) {
    say(error.message);
  } finally {
    page.isTesting = false;
    cell.say("");
    cell.reset.before(status, stop);
  }
}

async function testEdit(cell, test, effort) {
  const { page } = cell;
  if (page.isTesting) return cell.say("A test is already running. Try again when it has finished.");
  if (!page.listings.isEdited) return cell.say("Change a line of a listing first, then press Test my edit.");
  page.isTesting = true;
  try {
    const broken = await page.applyBefore(cell);
    if (broken) return broken === cell ? undefined : page.blame(cell, broken);
    const source = test.original.replace(CALL, `$&, effort=${effort}`);
    cell.show(null);
    const outputs = await cell.request({ cell: test.number, source, above: [] });
    cell.showOutputs(outputs);
    showResult(cell, () => testEdit(cell, test, effort * LONGER));
  } catch (error) {
    cell.say(error.message);
  } finally {
    page.isTesting = false;
    page.listings.announce();
  }
}

function showResult(cell, searchLonger) {
  const report = cell.output.querySelector("[data-outcome]");
  if (!report) return cell.say("The test did not finish.");
  if (report.dataset.outcome === "passed") {
    report.lastElementChild.remove(); // how to search longer without this button
    cell.say("Tested.", button("Search longer", searchLonger));
  } else cell.say("Tested.");
  reveal(report, cell.status);
}

/** Move to a report, unless the reader has moved on from the search's `status`. */
function reveal(report, status) {
  if (!isInSight(status) || document.activeElement.isContentEditable) return;
  report.tabIndex = -1;
  report.focus({ preventScroll: true });
  // The middle of a tall report would leave its verdict above the window.
  const isTall = report.offsetHeight > 0.7 * window.innerHeight;
  (isTall ? report.firstElementChild : report).scrollIntoView({ block: "center" });
}
