/** Keeps edits in the browser's local storage. */

const MOST_KEPT = 40_000; // the maximum stored length of an edited cell
const KEPT = `lesson-edits:${location.pathname}`;

/** The reader's edits on this page, keyed by each cell's original code. */
export const edits = {
  all: {},

  read() {
    try {
      const kept = JSON.parse(localStorage.getItem(KEPT) ?? "{}");
      const texts = Object.entries(kept).filter(([, text]) => typeof text === "string");
      edits.all = Object.fromEntries(texts);
    } catch {
      edits.all = {}; // storage is unavailable or holds invalid data
    }
  },

  /** Store an edit, or delete it if it is null. Returns whether that succeeded. If not, its last version stays. */
  keep(key, text) {
    if (text?.length > MOST_KEPT) return false;
    this.read(); // another tab may have stored other edits
    if (text === null) delete edits.all[key];
    else edits.all[key] = text;
    try {
      if (Object.keys(edits.all).length) localStorage.setItem(KEPT, JSON.stringify(edits.all));
      else localStorage.removeItem(KEPT);
      return true;
    } catch {
      return false;
    }
  },

  /** Call `onChange` whenever another tab may have changed the edits. */
  watch(onChange) {
    window.addEventListener("storage", ({ key }) => (key === KEPT || key === null) && onChange());
    window.addEventListener("pageshow", ({ persisted }) => persisted && onChange()); // after Back or Forward
  },
};
