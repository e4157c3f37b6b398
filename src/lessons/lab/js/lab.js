/** The lab: sends the reader's actions to Python and shows the resulting run. */

import { MESSAGES, PARTITION, STAY } from "./constants.js";
import { button, download, html, sendsByEnter, setText } from "./dom.js";
import { Fields } from "./fields.js";
import { History } from "./history.js";
import { Lasso } from "./lasso.js";
import { Menu } from "./menu.js";
import { Offers } from "./offers.js";

const MOST_FILE = 65536; // the maximum size of a saved state, in bytes
const NEAR_END = 25; // a playing run is extended this many events before its end
const SETTLE = 120; // milliseconds of inactivity before the available actions are fetched
const PROGRESS_DELAY = 350; // milliseconds before a progress bar appears

/** A lab: a player, the actions available in its run, and the state from which Python builds the run. */
export class Lab {
  /** `ask(request, {onProgress, signal})` returns a promise of the reply from lessons.lab.handle_request. */
  constructor(face, ask) {
    this.face = face;
    this.ask = ask;
    this.stop = new AbortController();
    this.history = new History();
    this.lasso = new Lasso(this);
    this.offers = new Offers(this);
    this.menu = new Menu(this);
    this.live = false;
    this.waiting = 0;
    this.build();
    face.onchange = () => this.changed();
    this.listen();
  }

  // ---- building

  build() {
    this.where = html("span", { class: "ll-where" });
    this.tools = {
      undo: button("undo", "Undo", () => this.undo()),
      redo: button("redo", "Redo", () => this.redo()),
      fork: button("fork", "Fork here", () => this.fork()),
      again: button("again", "Start again", () => this.startAgain()),
      on: button("on", "Go on", () => this.goOn()),
    };
    for (const tool of Object.values(this.tools)) tool.title = tool.textContent; // for when the label does not fit
    this.tools.fork.title = "Fork here: discard all later actions";
    this.problem = html("p", { class: "ll-problem", role: "alert" });
    this.ends = html("p", { class: "ll-ends", hidden: true });
    this.verdict = html("div", { class: "ll-verdict", hidden: true });
    this.voice = html("p", { class: "lp-unseen", role: "status" });
    this.setup = html("details", { class: "ll-fold ll-setup", open: true });
    this.done = html("ol", { class: "ll-done" });
    this.doneCount = html("span", {});
    this.doneFold = html("details", { class: "ll-fold", open: true }, html("summary", {}, this.doneCount), this.done);
    this.code = html("pre", { class: "ll-code", tabindex: 0, "aria-label": "Python code that reproduces this run" });
    this.codeBox = html("div", { class: "ll-code-box", hidden: true }, this.code);
    this.wait = this.buildWait();
    this.acting = html(
      "section",
      { class: "ll ll-acting", "aria-label": "Act at this moment" },
      html("div", { class: "ll-head" }, this.where, html("div", { class: "ll-tools" }, ...Object.values(this.tools))),
      this.problem,
      this.ends,
      this.offers.el,
      this.wait,
      this.voice,
    );
    this.el = html(
      "section",
      { class: "ll", "aria-label": "Lab" },
      this.verdict,
      this.doneFold,
      this.buildShare(),
      this.codeBox,
    );
    this.side = html("div", { class: "ll-side" }, this.acting, html("div", { class: "ll" }, this.setup));
    this.face.dock.after(this.side, this.el);
    this.face.root.append(this.menu.el);
    this.face.root.classList.add("has-lab");
  }

  buildShare() {
    this.file = html("input", { type: "file", accept: ".json,application/json", hidden: true });
    this.file.addEventListener("change", () => this.load());
    const link = button("link", "Copy link to this run", () => this.copyLink(), "lp-tool");
    return html(
      "div",
      { class: "ll-share" },
      !document.querySelector(".jp-Notebook") && link, // links do not work there
      button("save", "Save", () => this.save(), "lp-tool"),
      button("open", "Open", () => this.file.click(), "lp-tool"),
      button("code", "Show the Python", () => this.showCode(), "lp-tool"),
      this.file,
    );
  }

  buildWait() {
    this.bar = html("progress", { max: 1, "aria-label": "Python is running" });
    const stop = button(null, "Stop", () => this.abort?.abort());
    return html("div", { class: "ll-wait", hidden: true }, html("span", {}, "Python is running"), this.bar, stop);
  }

  listen() {
    const { root, stage } = this.face;
    const { signal } = this.stop;
    stage.addEventListener("contextmenu", (event) => this.menuAt(event), { signal });
    // Pause playback while the reader fills in a form.
    this.offers.el.addEventListener("focusin", () => this.hold(), { signal });
    this.offers.el.addEventListener("pointerdown", () => ((this.pressed = true), this.hold()), { signal });
    window.addEventListener("pointerup", () => (this.pressed = false), { signal });
    root.addEventListener("keydown", (event) => this.key(event), { signal });
  }

  dispose() {
    this.stop.abort();
    this.abort?.abort();
    this.face.onchange = null;
    this.face.root.classList.remove("has-lab");
    for (const el of [this.side, this.el, this.menu.el]) el.remove();
  }

  // ---- asking Python

  /**
   * Request a run and show it from event `at`. A refusal is reported and changes nothing. Requests are queued: `make()`
   * builds the request from the latest state when its turn comes, and `note()` is called before the reply is applied.
   * Resolves to whether the request succeeded.
   */
  run(make, { at, note = () => this.history.leave(this.state, this.index) } = {}) {
    const turn = async () => {
      const reply = await this.patiently({ ...make(), have: this.serial });
      if (!reply) return false;
      if (this.state) note();
      this.adopt(reply, at);
      return true;
    };
    this.turns = (this.turns ?? Promise.resolve()).then(turn);
    return this.turns;
  }

  /** Send a request, with a progress bar and stop button if it is slow. Returns null if refused or stopped. */
  async patiently(request) {
    if (!this.waiting) this.abort = new AbortController(); // one stop cancels all queued requests
    this.waiting += 1;
    const slow = setTimeout(() => ((this.wait.hidden = false), this.bar.removeAttribute("value")), PROGRESS_DELAY);
    const onProgress = ({ done }) => (this.bar.value = done);
    try {
      const reply = await this.ask(request, { onProgress, signal: this.abort.signal });
      setText(this.problem, reply.refused ?? "");
      return reply.refused === undefined ? reply : null;
    } catch (error) {
      if (!this.stop.signal.aborted) setText(this.problem, error.message);
      return null;
    } finally {
      clearTimeout(slow);
      this.waiting -= 1;
      if (!this.waiting) this.wait.hidden = true;
    }
  }

  /** Show a run from event `at`, or else the index in the reply, or else its opening position. */
  adopt(reply, at) {
    this.document = reply.document ?? this.face.merge(this.document, reply.change);
    [this.state, this.serial, this.live] = [reply.state, reply.serial, true];
    if (reply.lab) this.form = reply.lab;
    this.ended = this.halted = Boolean(reply.ends); // do not extend a halted run automatically
    const where = at === STAY ? this.index : (at ?? reply.index);
    this.face.show(this.document, where);
    this.showDone(reply.done);
    this.showVerdict(reply.verdict);
    setText(this.ends, reply.ends);
    this.ends.hidden = !reply.ends;
    if (reply.says) setText(this.voice, `${reply.says} ${reply.ends}`.trim());
    this.codeBox.hidden = true;
    this.offers.close();
    this.offers.key = null;
    this.onstate?.(this.state);
    this.changed();
  }

  // ---- display

  get index() {
    return this.face.index;
  }

  get playing() {
    return this.face.playing;
  }

  /** Called when the player's position or selection changes. */
  changed() {
    if (!this.live) return;
    this.showWhere();
    if (this.playing && this.face.count - this.index < NEAR_END && !this.halted && !this.waiting) this.goOn();
    clearTimeout(this.timer);
    if (!this.playing) this.timer = setTimeout(() => this.refresh(), SETTLE);
    this.follow();
  }

  showWhere() {
    setText(this.where, this.face.where());
    const last = this.index >= this.face.count - 1;
    this.tools.undo.disabled = !this.history.past.length;
    this.tools.redo.disabled = !this.history.future.length;
    const later = this.face.time() + 1e-6; // the player counts in whole microseconds
    this.tools.fork.disabled = !this.state.actions.some((action) => action.at > later);
    this.tools.on.hidden = !last || this.ended || !this.face.goesOn;
  }

  /** Make the action panel follow the player's selection. */
  follow() {
    const { node, event } = this.face.chosen;
    const key = JSON.stringify([node, event]);
    if (key === this.chosen) return;
    this.chosen = key;
    if (node !== undefined) this.offers.choose(node);
    else if (this.offers.messages().includes(event)) this.offers.choose(MESSAGES);
  }

  /** Fetch the actions available at this event, and let Python warm its cache. */
  refresh() {
    if (!this.live || this.stop.signal.aborted) return null;
    if (this.pressed) return this.changed(); // do not replace a button while it is being pressed
    const key = `${this.serial} ${this.index}`;
    if (this.asked !== key) [this.asked, this.looking] = [key, this.look(key)];
    return this.looking;
  }

  async look(key) {
    const request = { state: this.state, index: this.index };
    const reply = await this.quietly({ do: "offers", ...request });
    if (reply?.offers && key === `${this.serial} ${this.index}`) {
      this.offers.show(reply);
      this.quietly({ do: "prepare", ...request });
    } else if (this.asked === key) this.asked = null;
  }

  /** Send a background request, ignoring errors. */
  async quietly(request) {
    try {
      return await this.ask(request, {});
    } catch {
      return null;
    }
  }

  select(subject) {
    if (this.face.names.includes(subject)) this.face.choose({ node: subject });
  }

  hold() {
    if (!this.playing) return;
    this.resume = true;
    this.face.pause();
  }

  menuAt(event) {
    if (!this.live) return;
    const flight = event.target.closest("[data-send]");
    const node = event.target.closest("[data-node]");
    const { names } = this.face;
    const name = node ? names[Number(node.dataset.node)] : event.target.closest(".lp-name")?.textContent;
    if (!flight && !names.includes(name)) return;
    event.preventDefault();
    this.hold();
    const box = event.target.getBoundingClientRect();
    const [x, y] = event.clientX || event.clientY ? [event.clientX, event.clientY] : [box.left, box.bottom];
    const back = event.target.closest("button") ?? this.face.root;
    if (flight) this.menu.open(MESSAGES, Number(flight.dataset.send), x, y, back);
    else this.menu.open(name, undefined, x, y, back);
  }

  showDone(done) {
    const rows = done.map(({ at, text, index }) => {
      const time = html("span", { class: "lp-time" }, this.face.clock(at));
      if (index === null) return html("li", { class: "is-ahead" }, time, ` ${text} (not reached)`);
      const go = html("button", { type: "button", class: "ll-deed", onclick: () => this.face.go(index) });
      go.append(time, ` ${text}`);
      return html("li", {}, go);
    });
    this.done.replaceChildren(...rows);
    setText(this.doneCount, rows.length ? `Actions (${rows.length})` : "No actions yet");
  }

  showVerdict(verdict) {
    this.verdict.hidden = !verdict;
    if (verdict?.html) this.verdict.innerHTML = verdict.html;
    else setText(this.verdict, verdict?.text ?? "");
  }

  drawSetup() {
    const seed = html("input", { type: "text", value: this.state.seed, maxlength: 40, autocomplete: "off" });
    const other = button(null, "Random", () => {
      seed.value = 1 + Math.floor(Math.random() * 1e6);
      run();
    });
    const fields = new Fields(this.form.fields, this.state.parameters);
    const keep = html("input", { type: "checkbox", checked: true });
    const run = () => this.setUp(seed.value, fields.read(), keep.checked);
    const row = html(
      "div",
      { class: "ll-field is-seed" },
      html("label", {}, html("span", { class: "ll-name" }, "seed"), seed),
      other,
      html("span", { class: "ll-help" }, "The same seed gives the same run."),
    );
    const el = html(
      "form",
      { class: "ll-form", "data-lm-suppress-shortcuts": "true" },
      fields.el,
      row,
      html(
        "div",
        { class: "ll-form-buttons" },
        html("button", { type: "submit", class: "lp-solid" }, "Apply"),
        html("label", { class: "ll-box" }, keep, "Keep the actions so far"),
      ),
    );
    sendsByEnter(el).addEventListener("submit", (event) => (event.preventDefault(), run()));
    this.setup.replaceChildren(html("summary", {}, "Settings"), el);
  }

  // ---- actions

  /** Open the initial run, or the run in a link or file. */
  async open(request, at) {
    const done = await this.run(() => ({ do: "open", ...request }), { at });
    if (done) this.drawSetup();
    return done;
  }

  async act(offer, values) {
    const going = this.playing || this.resume;
    const focus = document.activeElement;
    const index = this.index;
    this.resume = false;
    const done = await this.run(() => ({ do: "act", state: this.state, index, offer: offer.id, values }), {
      note: () => this.history.leave(this.state, index),
    });
    if (done && !focus?.isConnected) this.offers.focus();
    if (done && going) this.face.start();
    return done;
  }

  /** Partition the nodes with these indexes from the others. */
  cutOff(numbers) {
    const names = numbers.map((number) => this.face.names[number]);
    return this.act({ id: PARTITION }, { groups: [names] });
  }

  undo() {
    const [back] = this.history.past.slice(-1);
    return back && this.again(back, () => this.history.undo(this.state, this.index), "Undone.");
  }

  redo() {
    const [on] = this.history.future.slice(-1);
    return on && this.again(on, () => this.history.redo(this.state, this.index), "Redone.");
  }

  /** Restore an earlier state and the reader's position in it. */
  async again({ state, at }, note, says) {
    if (!(await this.run(() => ({ do: "show", state }), { at, note }))) return;
    setText(this.voice, says);
    this.drawSetup();
  }

  async fork() {
    const { index } = this;
    if (await this.run(() => ({ do: "fork", state: this.state, index })))
      setText(this.voice, "Later actions were discarded.");
  }

  /** Extend the run. An automatic extension is not added to the undo history. */
  async goOn() {
    const wasPlaying = this.playing;
    const end = this.face.count - 1;
    const done = await this.run(() => ({ do: "on", state: this.state }), { at: STAY, note: () => {} });
    if (!done) this.halted = true;
    // Playback stops if it reaches the end before Python has replied.
    const stalled = wasPlaying && !this.playing && this.index === end;
    if (stalled && this.face.count - 1 > end) this.face.start();
  }

  async startAgain() {
    if (!(await this.run(() => ({ do: "show", state: this.form.begin })))) return;
    setText(this.voice, "The lab has been reset.");
    this.drawSetup();
  }

  async setUp(seed, values, keep) {
    const { actions, until } = keep ? this.state : this.form.begin;
    const state = { ...this.state, ...this.settled(seed, values), actions, until };
    if (await this.run(() => ({ do: "show", state }))) setText(this.voice, "The lab is running with the new settings.");
  }

  /** Convert settings to a seed and the parameters that differ from their defaults. */
  settled(seed, values) {
    const differs = ([name, value]) => JSON.stringify(value) !== JSON.stringify(this.form.fields[name].start);
    const whole = /^-?\d{1,15}$/.test(seed);
    return {
      seed: whole ? Number(seed) : seed,
      parameters: Object.fromEntries(Object.entries(values).filter(differs)),
    };
  }

  /** The seed and all parameters of the current run. */
  get settings() {
    const starts = Object.entries(this.form.fields).map(([name, field]) => [name, field.start]);
    return { seed: this.state.seed, ...Object.fromEntries(starts), ...this.state.parameters };
  }

  // ---- sharing

  async copyLink() {
    const reply = await this.patiently({ do: "link", state: this.state });
    if (!reply) return;
    const address = `${location.href.split("#")[0]}#lab=${reply.text}`;
    const copied = await navigator.clipboard?.writeText(address).then(
      () => true,
      () => false,
    );
    if (copied) this.tell("Link copied.");
    else this.showText(address);
  }

  async showCode() {
    if (!this.codeBox.hidden) return (this.codeBox.hidden = true);
    const reply = await this.patiently({ do: "program", state: this.state });
    if (reply) this.showText(reply.text);
  }

  showText(text) {
    setText(this.code, text);
    this.codeBox.hidden = false;
    this.code.focus();
  }

  tell(text) {
    setText(this.voice, text);
    setText(this.ends, text);
    this.ends.hidden = false;
  }

  save() {
    download(`${this.state.lab.replace("/", "-")}-seed-${this.state.seed}.json`, JSON.stringify(this.state, null, 1));
  }

  async load() {
    const [file] = this.file.files;
    this.file.value = "";
    if (!file) return;
    if (file.size > MOST_FILE) return setText(this.problem, "The file is too large to be a saved lab run.");
    if (await this.open({ lab: this.state.lab, file: await file.text() })) setText(this.voice, "The run is open.");
  }

  key(event) {
    const way = { z: "undo", y: "redo", Z: "redo" }[event.key];
    if (!way || !(event.ctrlKey || event.metaKey) || event.target.matches("[type=text], [type=number], [type=search]"))
      return;
    event.preventDefault();
    event.stopPropagation();
    this[way]();
  }
}
