/** The numbered captions of a run, and the pace at which playback moves between them. */

import { lastAtMost } from "./dom.js";

const STORY_SECONDS = 19;
const MAX_READING_SECONDS = 10; // for all captions together

const sum = (values) => values.reduce((total, value) => total + value, 0);
const readingSeconds = (text) => 1 + text.length * 0.03;

/** A run's captions by event. A violation that the author has not marked gets one too. */
function captionsOf({ invariants, marks }) {
  const broken = invariants.filter((rule) => Number.isInteger(rule.broken));
  const describe = ({ name, why }) => (why ? `${name} is broken: ${why}` : `${name} is broken.`);
  return new Map([...broken.map((rule) => [rule.broken, describe(rule)]), ...marks]);
}

/**
 * The stops of a timeline. Each has its `step`, the latest caption of each run in `texts`, the run `which` whose caption
 * is new, and the seconds for which playback will `hold` there.
 */
export class Story {
  constructor(timeline) {
    this.timeline = timeline;
    this.hasMarks = timeline.recordings.some((recording) => recording.marks.size);
    const captions = timeline.recordings.flatMap((recording, which) =>
      [...captionsOf(recording)].map(([event, text]) => ({ step: timeline.first[which][event], which, event, text })),
    );
    this.stops = [];
    for (const { step, which, event, text } of captions.sort((a, b) => a.step - b.step)) {
      const previous = this.stops.at(-1);
      if (previous?.step !== step) this.stops.push({ step, which, texts: [...(previous?.texts ?? [])], hold: 0 });
      const stop = this.stops.at(-1);
      stop.texts[which] = text;
      stop.flag ??= timeline.recordings[which].flags.get(event);
      stop.hold += readingSeconds(text);
    }
    this.steps = this.stops.map((stop) => stop.step);
    this.fitIntoTime();
  }

  /** Shorten the holds and speed up the stretches between them. A long stretch is sped up more than a short one. */
  fitIntoTime() {
    const { at, count } = this.timeline;
    const wanted = sum(this.stops.filter((stop) => stop.step < count - 1).map((stop) => stop.hold));
    for (const stop of this.stops) stop.hold *= Math.min(1, MAX_READING_SECONDS / wanted);
    const moving = STORY_SECONDS - Math.min(wanted, MAX_READING_SECONDS);
    const lengths = [...this.steps, count - 1].map((step, index) => at[step] - at[this.steps[index - 1] ?? 0]);
    const total = sum(lengths.map(Math.sqrt));
    this.rates = lengths.map((length) => Math.max(1, (Math.sqrt(length) * total) / moving));
  }

  /** The index of the last stop at or before a step, or -1. */
  indexAt(step) {
    return lastAtMost(this.steps, step);
  }

  /** Timeline seconds per real second after a step. A run without marks is watched event by event, so it is not hurried. */
  rateAfter(step) {
    return this.hasMarks ? this.rates[this.indexAt(step) + 1] : 1;
  }
}
