/** The button "Test my edit" of a listing. It runs the chapter's cell that calls check_edit, and shows the result here. */

import { button } from "./dom.js";

const CALL = /\bcheck_edit\("\w+"/;
const LONGER = 5; // the factor by which each further search is longer

export function addEditTests(page) {
  const test = page.cells.find((cell) => CALL.test(cell.original));
  if (!test) return;
  for (const cell of page.listings.cells) {
    cell.tester = button("Test my edit", () => testEdit(cell, test, 1), { class: "lesson-cell-test" });
    cell.main.after(cell.tester);
  }
}

async function testEdit(cell, test, effort) {
  const { page } = cell;
  if (page.isTesting) return;
  if (!page.listings.isEdited) return cell.say("Change a line of a listing first, then press Test my edit.");
  page.isTesting = true;
  try {
    const broken = await page.listings.apply();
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
  // Do not pull back a reader who has moved on during the search.
  const { top, bottom } = cell.status.getBoundingClientRect();
  if (bottom < 0 || top > window.innerHeight || document.activeElement.isContentEditable) return;
  report.tabIndex = -1;
  report.focus({ preventScroll: true });
  report.scrollIntoView({ block: "center" });
}
