/** The code editor, which is downloaded when it is first needed. */

import { trackChanges } from "./changes.js";

const KEYS_HELP = "Shift Enter runs the cell. Escape, then Tab, leaves it.";
const here = document.currentScript.src;

export const loadEditor = () => import(new URL("vendor/codemirror.js", here).href);

/** Maps CodeMirror's token types to the book's Pygments classes. */
function colours({ tagHighlighter, tags }) {
  const { definition, special } = tags;
  const classes = [
    [[tags.keyword, tags.controlKeyword, tags.definitionKeyword], "k"],
    [tags.moduleKeyword, "kn"],
    [tags.operatorKeyword, "ow"],
    [[tags.bool, tags.null], "kc"],
    [tags.self, "bp"],
    [[tags.string, special(tags.string)], "s2"],
    [tags.comment, "c1"],
    [tags.number, "mi"],
    [tags.operator, "o"],
    [[tags.definition(tags.function(tags.variableName))], "nf"],
    [definition(tags.className), "nc"],
    [tags.meta, "nd"],
  ];
  return tagHighlighter(classes.map(([tag, css]) => ({ tag, class: css })));
}

/** Tab indents only once the reader has clicked or typed in the editor. Until then, it moves the focus on. */
function tabKey({ EditorView, Prec, keymap, indentWithTab }) {
  let isEditing = false;
  const handlers = {
    mousedown: () => void (isEditing = true),
    keydown: ({ key }) => {
      if (!["Tab", "Shift", "Alt", "Control", "Meta"].includes(key)) isEditing = key !== "Escape";
    },
    blur: () => void (isEditing &&= !document.hasFocus()), // a visit to another window does not count
  };
  const ifEditing = (command) => (view) => isEditing && command(view);
  const binding = { key: "Tab", run: ifEditing(indentWithTab.run), shift: ifEditing(indentWithTab.shift) };
  return [Prec.highest(EditorView.domEventHandlers(handlers)), keymap.of([binding])];
}

/** Create an editor. It marks the differences from the `original`, unless that is null. */
export function editorOf(code, { text, original, label, onChange, keys }) {
  const { EditorView, EditorState } = code;
  const changes = original === null ? { extensions: [], describe: () => [] } : trackChanges(code, original);
  const extensions = [
    code.lineNumbers(),
    changes.extensions,
    // The cell's buttons stay at the bottom of the window, and must not cover the cursor.
    EditorView.scrollMargins.of(({ dom }) => ({ bottom: dom.parentElement?.nextElementSibling?.offsetHeight ?? 0 })),
    code.highlightActiveLine(),
    code.history(),
    code.drawSelection(),
    code.highlightSpecialChars(),
    code.indentOnInput(),
    code.bracketMatching(),
    code.closeBrackets(),
    code.python(),
    code.indentUnit.of("    "),
    EditorState.tabSize.of(4),
    code.syntaxHighlighting(colours(code)),
    code.Prec.highest(code.keymap.of(keys)),
    code.keymap.of([...code.closeBracketsKeymap, ...code.defaultKeymap, ...code.historyKeymap]),
    tabKey(code),
    EditorView.contentAttributes.of(({ state }) => ({
      "aria-label": label,
      tabindex: "0", // axe-core requires scrollable regions to be focusable
      "aria-description": [KEYS_HELP, ...changes.describe(state)].join(" "),
    })),
    EditorView.updateListener.of((update) => update.docChanged && onChange(update.state.doc.toString())),
  ];
  return new EditorView({ doc: text, extensions });
}
