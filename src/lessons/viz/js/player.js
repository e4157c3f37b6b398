/** The player: playback, keyboard control and links. */

import { Controls, NowLine, buildFoot } from "./controls.js";
import { checkDocument } from "./document.js";
import { clamp, html, icon, mix, setText } from "./dom.js";
import { Question } from "./questions.js";
import { Recording } from "./recording.js";
import { resizeStages, Stage } from "./stage.js";
import { StoryBar } from "./story-bar.js";
import { Story } from "./story.js";
import { Timeline } from "./timeline.js";

const STEP_TWEEN = 280; // milliseconds in which one step moves the messages
const NEXT_TWEEN = 2500; // the longest animation to a later caption
const BACK_TWEEN = 600;
let players = 0;

/** A player: its runs, its current position and its playback. */
export class Player {
  constructor(doc) {
    checkDocument(doc);
    this.doc = doc;
    this.uid = `lesson${(players += 1)}`;
    this.recordings = doc.runs.map((run, number) => new Recording(run, number));
    this.settled = new Set(); // numbers of the questions answered or skipped
    this.stop = new AbortController();
    this.speed = 1;
    this.playing = false;
    this.ontold = null; // called when no question is open any more
    this.visible = true;
    const motion = matchMedia("(prefers-reduced-motion: reduce)");
    this.calm = motion.matches;
    motion.addEventListener("change", () => (this.calm = motion.matches), { signal: this.stop.signal });
    this.frame = this.frame.bind(this);
    this.build();
    const [run, event] = doc.opensAt ?? [doc.pair?.[0] ?? 0];
    const side = doc.pair?.indexOf(run) ?? -1;
    this.choose(side < 0 ? run : "ab");
    if (doc.opensAt) {
      this.go(this.timeline.first[Math.max(side, 0)][event], { quiet: true });
      this.showSide(side);
    }
    this.setInspecting(!this.story.hasMarks);
  }

  // ---- building

  build() {
    const { doc } = this;
    this.bar = new StoryBar(this);
    this.controls = new Controls(this);
    this.question = new Question(this);
    this.voice = html("p", { class: "lp-unseen", "aria-live": "polite" });
    this.now = html("div", { class: "lp-now" });
    this.note = html("div", { class: "lp-notes" });
    this.stageBox = html("div", { class: "lp-stages" });
    this.sides = html("div", { class: "lp-sides", role: "group", "aria-label": "Side of the comparison" });
    this.inspectors = html("div", { class: "lp-inspectors" });
    this.dock = html("div", { class: "lp-dock" }, this.bar.el, this.question.el, this.controls.el, this.now);
    this.root = html(
      "div",
      {
        class: "lp",
        role: "group",
        "aria-label": `Player: ${doc.title ?? doc.id}`,
        tabindex: -1,
        "data-lm-suppress-shortcuts": "true", // otherwise keys reach JupyterLab first, where "x" cuts the cell
        onkeydown: (event) => this.key(event),
      },
      html("div", { class: "lp-head" }, html("p", { class: "lp-title" }, doc.title ?? doc.id), this.buildRuns()),
      this.sides,
      this.stageBox,
      this.dock,
      this.inspectors,
      buildFoot(this),
      this.voice,
    );
    this.observe();
  }

  buildRuns() {
    const { runs, pair } = this.doc;
    const options = runs.map((run, index) => html("option", { value: index }, run.label));
    if (pair) options.unshift(html("option", { value: "ab" }, "Compare A and B"));
    this.runs = html("select", { "aria-label": "Run", onchange: () => this.choose(this.runs.value) }, ...options);
    this.switches = this.doc.opensAt && options.length === 2 ? runs.map((run, index) => this.buildSwitch(index)) : [];
    if (this.switches.length)
      return html("div", { class: "lp-runs", role: "group", "aria-label": "Run" }, ...this.switches);
    return options.length > 1 ? html("label", { class: "lp-runs" }, html("span", {}, "Run"), this.runs) : null;
  }

  /** One click leads from the outcome of an edit's run to that of the book's, and back. */
  buildSwitch(index) {
    const onclick = () => {
      this.choose(index);
      this.go(this.story.steps.at(-1));
    };
    return html("button", { type: "button", onclick }, this.doc.runs[index].label);
  }

  /** Show or hide the controls for single events. */
  setInspecting(on) {
    this.inspecting = on;
    this.root.classList.toggle("is-inspecting", on);
    this.bar.inspect.setAttribute("aria-expanded", on);
  }

  /** A narrow player shows one run of a pair: that of the latest caption, until the reader picks one. */
  buildSides() {
    this.pickedSide = null;
    const tab = ({ which, recording }) =>
      html(
        "button",
        { type: "button", onclick: () => this.showSide((this.pickedSide = which)) },
        html("span", { class: "lp-letter" }, "AB"[which]),
        recording.run.label,
      );
    this.sides.replaceChildren(...(this.stages.length > 1 ? this.stages.map(tab) : []));
    this.showSide(0);
  }

  showSide(side) {
    [...this.sides.children].forEach((tab, which) => {
      tab.setAttribute("aria-pressed", which === side);
      this.stages[which].el.classList.toggle("is-behind", which !== side);
    });
  }

  /** Lay out again when the width changes; move only while in sight. */
  observe() {
    this.sizes = new ResizeObserver(() => requestAnimationFrame(() => this.resize()));
    this.sizes.observe(this.stageBox);
    this.sight = new IntersectionObserver((entries) => {
      this.visible = entries[entries.length - 1].isIntersecting;
      this.placeDock();
      this.wake();
    });
    this.sight.observe(this.root);
    const scrolling = { capture: true, passive: true, signal: this.stop.signal };
    window.addEventListener("scroll", () => this.visible && this.placeDock(), scrolling);
    window.addEventListener("hashchange", () => this.readLink(), { signal: this.stop.signal });
  }

  /** In a player taller than the window, the controls stick to the bottom edge once the main picture clears them. */
  placeDock() {
    const room = window.innerHeight - this.dock.offsetHeight;
    const clear = this.stages.every((stage) => stage.panels[0].el.getBoundingClientRect().bottom <= room);
    this.root.classList.toggle("has-sticky-dock", clear && this.stageBox.offsetHeight > room);
  }

  resize() {
    resizeStages(this.stages);
    this.draw();
    // In full screen, a tall picture scrolls, and then keyboard users must be able to focus it.
    const box = this.stageBox;
    const scrolls = getComputedStyle(box).overflowY === "auto" && box.scrollHeight > box.clientHeight;
    if (scrolls) box.tabIndex = 0;
  }

  dispose() {
    this.pause();
    this.stop.abort();
    this.sizes.disconnect();
    this.sight.disconnect();
    this.root.remove();
  }

  // ---- which runs

  /** Put a run on the stage, or with "ab" the pair. */
  choose(run) {
    this.pause();
    this.mode = run === "ab" ? "ab" : Number(run);
    const numbers = this.mode === "ab" ? this.doc.pair : [this.mode];
    this.timeline = new Timeline(
      numbers.map((number) => this.recordings[number]),
      this.doc.diff,
    );
    this.stages = numbers.map((number, which) => new Stage(this, number, which, this.timeline));
    this.story = new Story(this.timeline);
    this.questions = this.findQuestions(numbers);
    this.runs.value = String(this.mode);
    this.switches.forEach((each, index) => each.setAttribute("aria-pressed", index === this.mode));
    this.root.classList.toggle("is-pair", numbers.length > 1);
    this.stageBox.replaceChildren(...this.stages.map((stage) => stage.el));
    this.lines = this.stages.map((stage) => new NowLine(stage));
    this.now.replaceChildren(...this.lines.map((line) => line.el));
    this.inspectors.replaceChildren(...this.stages.map((stage) => stage.inspector.el).filter((el) => !el.parentNode));
    this.buildSides();
    this.bar.setStory(this.story);
    this.beginning = this.findBeginning();
    this.question.hide();
    this.controls.setTimeline();
    this.at = 0;
    this.seconds = 0;
    this.resize();
    this.go(this.firstFrame(), { quiet: true });
    if (this.doc.opening) this.showSide(0);
  }

  /** A chapter's opening starts on its last caption, and other players on their first, unless a question comes before. */
  firstFrame() {
    const end = this.timeline.count - 1;
    if (this.doc.atEnd && !this.pendingIn(0, end)) return end;
    if (!this.story.hasMarks) return this.beginning;
    const step = this.story.steps.at(this.doc.opening ? -1 : 0);
    return this.pendingIn(0, step) ? this.beginning : step;
  }

  /** The step at which the first nodes have started, unless a caption or a question comes sooner. */
  findBeginning() {
    const started = Math.max(...this.stages.map(({ first, recording }) => first[recording.beginning()]));
    const beforeQuestion = (this.questions[0]?.step ?? Infinity) - 1;
    return Math.max(0, Math.min(started, this.story.steps[0] ?? Infinity, beforeQuestion));
  }

  findQuestions(numbers) {
    return (this.doc.predict ?? [])
      .map((asked, number) => ({ ...asked, number, which: numbers.indexOf(asked.run) }))
      .filter((asked) => asked.which >= 0)
      .map((asked) => ({ ...asked, step: this.timeline.first[asked.which][asked.event] }))
      .sort((a, b) => a.step - b.step);
  }

  diffStep() {
    return Math.min(...this.stages.map((stage) => stage.first[Math.min(stage.diff, stage.recording.count - 1)]));
  }

  // ---- moving

  /** Jump to step `wanted`. `quiet` suppresses the screen reader announcement. */
  go(wanted, { quiet = false } = {}) {
    const step = clamp(wanted, 0, this.timeline.count - 1);
    this.tween = null;
    this.seconds = this.timeline.at[step];
    this.show(step);
    if (!quiet) this.say();
  }

  /** Draw a step without changing the playback time. */
  show(step) {
    const near = Math.abs(step - this.at) <= 1;
    if (step !== this.at) this.showSide(this.pickedSide ?? this.story.stops[this.story.indexAt(step)]?.which ?? 0);
    this.at = step;
    if (this.question.open && this.question.asked.step <= step) this.question.hide();
    for (const stage of this.stages) stage.show(step, near);
    this.lines.forEach((line) => line.show());
    this.controls.show(step, this.lines.map((line) => line.text).join("; "));
    this.showNotes();
    this.bar.show();
    this.draw();
  }

  /** Show the same step again after a change of selection or answer. */
  refresh() {
    this.show(this.at);
  }

  /** The step at which the current animation will end, or else the current step. */
  get destination() {
    return this.tween?.step ?? this.at;
  }

  /** Move by single events. */
  step(by) {
    this.pause();
    const asked = by > 0 ? this.pendingIn(this.at, this.at + by) : null;
    if (asked && this.question.asked !== asked) return this.meet(asked);
    const from = this.timeline.at[this.at];
    this.go(this.at + by);
    if (Math.abs(by) === 1 && !this.calm) this.animate({ from, step: this.at, duration: STEP_TWEEN });
  }

  /** Move to the next caption, or start again after the last. */
  next() {
    const { steps } = this.story;
    if (!steps.length) return this.step(1);
    const step = steps.find((each) => each > this.destination);
    if (step === undefined) this.go(this.beginning, { quiet: true });
    this.travel(step ?? steps[0]);
  }

  back() {
    if (!this.story.steps.length) return this.step(-1);
    this.travel(this.story.steps.findLast((step) => step < this.destination) ?? this.beginning);
  }

  /** Animate the events up to a step, stopping to ask any open question on the way. */
  travel(wanted) {
    this.pause();
    this.question.hide();
    if (wanted > this.destination) this.go(this.destination, { quiet: true }); // quick clicks do not queue up
    const asked = this.pendingIn(this.at, wanted);
    const step = asked ? asked.step - 1 : wanted;
    const arrive = () => (asked ? this.meet(asked, () => this.travel(wanted)) : this.go(step));
    if (this.calm || step === this.at) return arrive();
    const natural = 1000 * Math.abs(this.timeline.at[step] - this.seconds);
    const duration = Math.min(natural, step > this.at ? NEXT_TWEEN : BACK_TWEEN) / this.speed;
    this.animate({ from: this.seconds, step, duration, arrive });
  }

  animate(tween) {
    this.tween = { ...tween, start: performance.now() };
    this.seconds = tween.from;
    this.bar.show();
    this.draw();
    this.wake();
  }

  scrub(step) {
    this.pause();
    this.go(step);
  }

  /** The first open question whose event lies after step `from`, up to step `to`. */
  pendingIn(from, to) {
    return (
      this.questions.find((asked) => !this.settled.has(asked.number) && asked.step > from && asked.step <= to) ?? null
    );
  }

  /** Number of the first event of a stage that an open question ahead still hides. */
  horizon(stage) {
    const asked = this.pendingIn(this.at, Infinity);
    if (!asked) return Infinity;
    const { steps } = this.timeline;
    return asked.step ? steps[asked.step - 1][stage.which] + 1 : 0;
  }

  /** Reveal the content that a question hid, once it is answered or skipped. */
  settle(asked) {
    this.settled.add(asked.number);
    this.controls.setTimeline();
    if (!(this.doc.predict ?? []).some((_, number) => !this.settled.has(number))) this.ontold?.();
  }

  /** Stop in front of a question and ask it. `resume` is called when it is closed. */
  meet(asked, resume) {
    this.pause();
    this.go(asked.step - 1, { quiet: true });
    this.showSide(asked.which);
    this.question.ask(asked, resume);
    setText(this.voice, `Question: ${asked.question}`);
  }

  toggle() {
    if (this.playing) this.pause();
    else this.start();
  }

  start() {
    if (this.question.open) return;
    const isOver = this.at === this.timeline.count - 1 || this.at === this.story.steps.at(-1);
    this.go(isOver ? this.beginning : this.at, { quiet: true });
    this.resume();
  }

  resume() {
    this.hold = 0;
    this.playing = true;
    this.last = null;
    this.bar.setPlaying(true);
    this.wake();
  }

  pause() {
    if (!this.playing) return;
    this.playing = false;
    this.bar.setPlaying(false);
    this.go(this.at, { quiet: true });
  }

  /** Ask for a frame when something moves and can be seen. */
  wake() {
    if (this.request || !this.visible || !(this.playing || this.tween)) return;
    this.last = null;
    this.request = requestAnimationFrame(this.frame);
  }

  frame(time) {
    this.request = null;
    if (!this.visible) return;
    if (this.playing) this.advance(time);
    else if (this.tween) this.glide(time);
    if (!this.playing && !this.tween) return;
    this.request ??= requestAnimationFrame(this.frame);
  }

  advance(time) {
    const passed = this.last === null ? 0 : Math.min(0.1, (time - this.last) / 1000);
    this.last = time;
    this.hold -= passed * this.speed;
    if (this.hold > 0) return;
    const { story, timeline } = this;
    const stop = story.stops[story.indexAt(this.at) + 1];
    this.seconds += passed * this.speed * story.rateAfter(this.at);
    if (stop && this.seconds >= timeline.at[stop.step]) {
      this.seconds = timeline.at[stop.step];
      this.hold = stop.hold;
    }
    const asked = this.pendingIn(this.at, timeline.stepAt(this.seconds));
    if (asked) return this.meet(asked, () => this.resume());
    this.followTime();
    if (this.at === timeline.count - 1) this.pause();
  }

  glide(time) {
    const { from, step, start, duration, arrive } = this.tween;
    const part = clamp((time - start) / duration, 0, 1);
    // Slowing down gives most time to the events that lead up to a caption.
    this.seconds = mix(from, this.timeline.at[step], part * (2 - part));
    if (part === 1) this.tween = null;
    if (!arrive) this.draw();
    else if (part === 1) arrive();
    else this.followTime();
  }

  followTime() {
    const step = this.timeline.stepAt(this.seconds);
    if (step === this.at) this.draw();
    else this.show(step);
  }

  draw() {
    const seconds = this.calm ? this.timeline.at[this.at] : this.seconds;
    for (const stage of this.stages) stage.draw(seconds);
  }

  // ---- announcements

  /** Read the caption to screen readers, or the current event while inspecting. */
  say() {
    const { stops } = this.story;
    const index = this.story.indexAt(this.at);
    const caption =
      index < 0 ? "The run begins." : `Step ${index + 1} of ${stops.length}. ${stops[index].texts.join(" ")}`;
    setText(this.voice, this.inspecting ? this.lines.map((line) => line.spoken).join(" ") : caption);
  }

  /** Shortcut buttons to the first difference and to a question that was passed. */
  showNotes() {
    const offers = [];
    if (this.stages.length > 1 && this.doc.diff) {
      const step = this.diffStep();
      offers.push(
        this.at === step
          ? html("span", { class: "lp-tag" }, "First difference")
          : html(
              "button",
              { type: "button", class: "lp-quiet", onclick: () => this.go(step) },
              `First difference: #${step}`,
            ),
      );
    }
    const missed = this.questions.find((asked) => !this.settled.has(asked.number) && asked.step <= this.at);
    if (missed) {
      offers.push(
        html(
          "button",
          { type: "button", class: "lp-quiet", onclick: () => this.meet(missed) },
          icon("ask"),
          `Open question: #${missed.step}`,
        ),
      );
    }
    const key = offers.map((offer) => offer.textContent).join("|");
    if (key !== this.noteKey) this.note.replaceChildren(...offers);
    this.noteKey = key;
  }

  link() {
    return `${location.href.split("#")[0]}#${encodeURIComponent(this.doc.id)}:${this.mode}:${this.at}`;
  }

  /** Go where the page's address points, if it points here. Other anchors are left to the browser. */
  readLink() {
    const found = /^#(.+):(\d+|ab):(\d+)$/.exec(location.hash);
    if (found?.[1] !== encodeURIComponent(this.doc.id)) return;
    const [, , run, step] = found;
    if (run === "ab" ? !this.doc.pair : !this.doc.runs[Number(run)]) return;
    if (String(this.mode) !== run) this.choose(run);
    this.go(Number(step));
    for (let fold = this.root.closest("details"); fold; fold = fold.parentElement.closest("details")) fold.open = true;
    this.root.scrollIntoView({ block: "start" });
  }

  key(event) {
    const { target } = event;
    if (event.ctrlKey || event.altKey || event.metaKey) return;
    if (target.matches("select, textarea, input:not([type=range])")) return;
    if (event.key === " " && target.closest("button, summary, a")) return;
    const far = event.shiftKey ? 10 : 1;
    const acts = {
      " ": () => this.toggle(),
      ArrowLeft: () => (this.inspecting ? this.step(-far) : this.back()),
      ArrowRight: () => (this.inspecting ? this.step(far) : this.next()),
      Home: () => this.scrub(0),
      End: () => this.scrub(this.timeline.count - 1),
      Escape: () => this.clear(),
    };
    if (this.root.matches(":fullscreen")) {
      // These are the keys that a presentation remote sends.
      acts.PageUp = () => this.back();
      acts.PageDown = () => this.next();
    }
    if (!acts[event.key]) return;
    event.preventDefault();
    event.stopPropagation(); // JupyterLab has shortcuts on the same keys
    acts[event.key]();
  }

  clear() {
    for (const stage of this.stages) stage.selection = null;
    this.refresh();
  }
}
