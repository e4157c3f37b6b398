/**
 * What a lab shows until Python is ready (see lessons.lab.page): a loop of its start, a challenge's first frame, or
 * the answer to the reader's first press. Runs are deterministic, so Python can repeat that answer and continue it.
 */

import { patched } from "./timeline.js";

/** The inverse of lessons.lab.page._overrides. */
function overridden(base, overrides) {
  if (Array.isArray(overrides)) return overrides[0];
  const entries = Object.entries(overrides).map(([key, value]) => [key, overridden(base[key], value)]);
  return { ...base, ...Object.fromEntries(entries) };
}

/** The inverse of lessons.lab.page._packed. */
function unpacked({ wide, medium, narrow }) {
  const inFull = (frames) => frames.map((overrides, index) => overridden(wide[index], overrides));
  return { wide, medium: inFull(medium), narrow: inFull(narrow) };
}

export class Recording {
  answer = null; // the first press: its `command`, and the frames of each layout
  index = 0; // of the frame on screen

  constructor(lab) {
    this.lab = lab;
    this.loop = unpacked(lab.doc.recordings);
    this.openings = lab.doc.openings && unpacked(lab.doc.openings);
  }

  /** Each frame is a difference from the one before. */
  get frames() {
    return (this.answer ?? this.loop)[this.lab.layout];
  }

  /** Whether it stands still. A further action applies to the frame that the reader saw. */
  get isWaiting() {
    const { lab } = this;
    if (this.answer) return lab.isAhead || lab.hasUnseenEdit || this.index === this.frames.length - 1;
    return lab.isStarted || lab.queue.length > 0; // the loop would compete with Python for the processor
  }

  /** The commands that take a new session to the frame on screen. */
  get commands() {
    if (!this.answer) return [];
    return [this.answer.command, ...Array(this.index).fill({ do: "tick", seconds: this.lab.doc.tick })];
  }

  /** Begin to play the answer to a command, and return whether there is one. */
  play(command) {
    const answer = this.lab.doc.answers?.find((each) => JSON.stringify(each.command) === JSON.stringify(command));
    if (!answer || this.answer) return false;
    this.restart({ ...answer, ...unpacked(answer) });
    return true;
  }

  restart(answer = null) {
    this.answer = answer;
    this.index = this.lab.elapsed = 0;
    this.redraw(Boolean(answer));
  }

  /** Build the current frame from the first, in the current layout. */
  redraw(glides = false) {
    const { lab } = this;
    const opening = this.openings?.[lab.layout][lab.strip.number - 1];
    const [first] = this.loop[lab.layout];
    const frames = opening ? [opening] : this.frames.slice(0, this.index + 1);
    lab.present = [first, ...frames].reduce(patched, {});
    lab.show(frames.at(-1), false, glides);
  }

  next() {
    if (this.index === this.frames.length - 1) return this.restart();
    this.index += 1;
    this.lab.elapsed -= this.lab.doc.tick;
    this.lab.show(this.frames[this.index], false);
  }
}
