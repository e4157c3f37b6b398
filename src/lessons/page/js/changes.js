/** Marks the lines of an editor that differ from the book's code. */

import { html, plural } from "./dom.js";

/** The lengths of the longest common subsequences of all suffixes of two lists. */
function commonLengths(before, after) {
  const table = Array.from({ length: before.length + 1 }, () => new Uint16Array(after.length + 1));
  for (let i = before.length - 1; i >= 0; i--)
    for (let j = after.length - 1; j >= 0; j--)
      table[i][j] = before[i] === after[j] ? table[i + 1][j + 1] + 1 : Math.max(table[i + 1][j], table[i][j + 1]);
  return table;
}

/** The stretches that differ. Each has its `first` line number in the new text, and the lines `added` and `removed`. */
function hunksOf(before, after) {
  const table = commonLengths(before, after);
  const hunks = [{ first: 1, added: [], removed: [] }];
  for (let i = 0, j = 0; i < before.length || j < after.length;) {
    const { added, removed } = hunks.at(-1);
    if (before[i] === after[j]) {
      i += 1;
      j += 1;
      hunks.push({ first: j + 1, added: [], removed: [] });
    } else if (i < before.length && table[i + 1][j] === table[i][j]) removed.push(before[i++]);
    else added.push(after[j++]);
  }
  return hunks.filter(({ added, removed }) => added.length || removed.length);
}

/** The marks for a text, each with its `line`, a `symbol`, a `kind` for its style, its `words` and the book's lines. */
function marksOf(original, text) {
  const lines = text.split("\n");
  return hunksOf(original.split("\n"), lines).flatMap(({ first, added, removed }) => {
    const marks = added.map((_, index) => {
      const [symbol, kind] = index < removed.length ? ["~", "changed"] : ["+", "added"];
      return { line: first + index, symbol, kind, words: `Line ${first + index} ${kind}.`, removed };
    });
    if (removed.length <= added.length) return marks;
    const next = first + added.length;
    const [line, kind] = next > lines.length ? [lines.length, "below"] : [next, "above"];
    const words = `${plural(removed.length - added.length, "line")} deleted ${kind} line ${line}.`;
    return [...marks, { line, symbol: "−", kind, words, removed }];
  });
}

function drawMark({ symbol, kind, words, removed }) {
  const title = removed.length ? `${words} The book has:\n${removed.join("\n")}` : words;
  return html("span", { class: `is-${kind}`, title }, symbol);
}

/** Return CodeMirror `extensions` that mark the changes in a gutter, and `describe(state)`, which puts them in words. */
export function trackChanges({ GutterMarker, StateField, gutter }, original) {
  const field = StateField.define({
    create: ({ doc }) => marksOf(original, doc.toString()),
    update: (marks, { docChanged, newDoc }) => (docChanged ? marksOf(original, newDoc.toString()) : marks),
  });
  const lineMarker = ({ state }, { from }) => {
    const marks = state.field(field).filter(({ line }) => line === state.doc.lineAt(from).number);
    const toDOM = () => html("div", null, ...marks.map(drawMark));
    return marks.length ? Object.assign(new GutterMarker(), { toDOM }) : null;
  };
  return {
    extensions: [field, gutter({ class: "lesson-changes", lineMarker })],
    describe: (state) => state.field(field).map(({ words }) => words),
  };
}
