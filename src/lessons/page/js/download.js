/** Saves the chapter as a notebook. */

import { html } from "./dom.js";

/**
 * Put the reader's edits into the chapter's notebook, which also has cells that the page leaves out. Edits of code that
 * is no longer in the book, including the texts in `orphans`, go at the end. Returns how many of those there are.
 */
export function applyEdits(notebook, cells, orphans) {
  const unplaced = [...orphans];
  const remaining = notebook.cells.filter((stored) => stored.cell_type === "code");
  for (const cell of cells) {
    const index = remaining.findIndex((stored) => stored.source.join("") === cell.source(cell.original));
    if (index < 0) {
      if (cell.isEdited) unplaced.push(cell.source());
      continue;
    }
    const stored = remaining.splice(0, index + 1).at(-1);
    if (cell.text === cell.original) continue;
    // The stored output belongs to the book's code.
    Object.assign(stored, { source: cell.source(cell.text), outputs: [], execution_count: null });
    delete stored.metadata.jupyter; // it would collapse the reader's code
  }
  unplaced.forEach((text, index) => {
    const source = `# Your edit of code that has since changed in the book\n${text}`;
    notebook.cells.push({ cell_type: "raw", id: `earlier-edit-${index}`, metadata: {}, source });
  });
  return unplaced.length;
}

export function saveFile(name, text) {
  const href = URL.createObjectURL(new Blob([text], { type: "application/x-ipynb+json" }));
  html("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
