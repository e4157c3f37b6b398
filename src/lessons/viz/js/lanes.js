/** The lanes panel: a space-time diagram. */

import { NAME_FONT, NARROW } from "./constants.js";
import {
  clamp,
  fill,
  hatch,
  html,
  messageTone,
  mix,
  plural,
  round,
  showValue,
  svg,
  textWidth,
  toneClass,
} from "./dom.js";
import { MARKS, SPOTS, legend } from "./lane-marks.js";
import { State } from "./recording.js";

/** A space-time diagram with one lane per node. Only the visible part is in the DOM. */
export class Lanes {
  constructor(stage) {
    this.stage = stage;
    this.recording = stage.recording;
    this.drawn = new Map();
    this.start = 0;
    this.base = svg("g", {});
    this.items = svg("g", {});
    this.picture = svg(
      "svg",
      { class: "lp-lanes-svg", role: "img", "aria-label": this.describe() },
      hatch(`${stage.uid}-lanes`),
      this.base,
      this.items,
    );
    this.veil = html("div", { class: "lp-veil" });
    this.curtain = html("div", { class: "lp-curtain" }, html("span", {}, "Answer the question to see more"));
    this.names = html("div", { class: "lp-lane-names", "aria-hidden": "true" });
    this.canvas = html("div", { class: "lp-lane-canvas" }, this.picture, this.veil, this.curtain);
    this.view = html(
      "div",
      { class: "lp-lane-view", tabindex: 0, role: "group", "aria-label": "Space-time diagram, scrolls" },
      this.names,
      this.canvas,
    );
    this.el = html("div", { class: "lp-panel lp-lanes" }, this.view, legend(this.recording));
    this.view.addEventListener("scroll", () => this.scrolled(), { passive: true });
    for (const name of ["wheel", "pointerdown", "touchstart", "scrollend"]) {
      this.view.addEventListener(name, () => (this.heading = null), { passive: true });
    }
    this.picture.addEventListener("click", (event) => this.click(event));
  }

  describe() {
    const { nodes } = this.recording.run;
    const size = `${plural(this.recording.count, "event")} on ${plural(nodes.length, "node")}`;
    return `Space-time diagram of ${size}: ${nodes.join(", ")}. The transcript describes the same events.`;
  }

  // ---- geometry: "along" is time, "across" is the lane; on narrow players time runs downwards

  point(along, across) {
    return this.vertical ? [round(across), round(along)] : [round(along), round(across)];
  }

  alongOf(event) {
    return this.lead + this.pace * this.stage.timeline.along[this.stage.first[event]];
  }

  acrossOf(node) {
    return this.head + this.pitch * (node + 0.5);
  }

  resize(width) {
    if (!width || width === this.width) return;
    this.width = width;
    const { nodes } = this.recording.run;
    this.vertical = width < NARROW;
    this.lead = this.vertical ? 26 : 30;
    const longest = Math.max(...nodes.map((name) => textWidth(name, NAME_FONT)));
    const rows = nodes.length <= 6 ? 46 : nodes.length <= 12 ? 34 : 21;
    this.head = this.vertical ? 64 : 30;
    const room = (width - this.head - 10) / nodes.length;
    this.turned = this.vertical && room < Math.min(longest + 8, 60); // names run downwards
    this.nameWidth = Math.ceil(this.turned ? Math.min(longest, 110) + 16 : Math.min(longest + 26, 150));
    this.pitch = this.vertical ? Math.max(room, this.turned ? 24 : 0) : rows;
    const last = this.stage.timeline.along[this.stage.timeline.count - 1];
    this.pace = this.vertical || !last ? 1 : clamp((width - this.nameWidth - this.lead - 92) / last, 1, 2);
    this.length = this.lead + this.pace * last + 90;
    this.breadth = this.head + this.pitch * nodes.length + (this.vertical ? 4 : 12);
    this.layOut(nodes);
    this.placeLabels();
    this.ticks = this.findTicks();
    this.drawBase();
    const { clientWidth, clientHeight } = this.view;
    [this.size, this.depth] = this.vertical ? [clientHeight, clientWidth] : [clientWidth, clientHeight];
    this.room = this.size - (this.vertical ? this.names.offsetHeight : this.names.offsetWidth);
    this.heading = null;
    this.scrolled();
    this.redraw();
    if (this.stage.view) this.show(this.stage.view);
  }

  layOut(nodes) {
    const [w, h] = this.point(this.length, this.breadth);
    this.el.classList.toggle("is-vertical", this.vertical);
    this.el.classList.toggle("is-turned", this.turned);
    fill(this.picture, { width: w, height: h, viewBox: `0 0 ${w} ${h}` }, []);
    fill(this.canvas, { style: `width:${w}px;height:${h}px` }, []);
    this.names.replaceChildren(
      ...nodes.map((name, node) => {
        const spot = this.vertical ? `left:${this.acrossOf(node)}px` : `top:${this.acrossOf(node)}px`;
        return html("span", { style: spot, class: this.recording.clients.has(node) ? "is-client" : null }, name);
      }),
    );
    const [wide, high] = this.turned ? [w, this.nameWidth] : this.vertical ? [w, 34] : [this.nameWidth, h];
    this.names.setAttribute("style", `width:${wide}px;height:${high}px`);
  }

  /** Which arrows carry their label: greedily, as long as it covers no other label. */
  placeLabels() {
    this.labels = new Map();
    const placed = [];
    for (const flight of this.recording.flights) {
      if (flight.from === flight.to) continue;
      const [x, y] = this.middle(flight);
      const half = textWidth(flight.label, "500 12px") / 2 + 3;
      const near = placed.slice(-60);
      if (near.some(([px, py, other]) => Math.abs(px - x) < half + other && Math.abs(py - y) < 13)) continue;
      placed.push([x, y, half]);
      this.labels.set(flight.key, [x, y]);
    }
  }

  ends(flight) {
    const from = this.alongOf(flight.send);
    const last = flight.end < 0 ? this.length - 60 : this.alongOf(flight.end);
    const reach = this.recording.reach(flight);
    const [a, b] = [this.acrossOf(flight.from), this.acrossOf(flight.to)];
    return { from, to: Math.max(last, from + 6), a, b: mix(a, b, reach) };
  }

  middle(flight) {
    const { from, to, a, b } = this.ends(flight);
    return this.point(mix(from, to, 0.45), mix(a, b, 0.45));
  }

  /** Times on the axis, at events that are far enough apart. */
  findTicks() {
    const ticks = [];
    const apart = this.vertical ? 44 : 92;
    this.recording.times.forEach((_, index) => {
      const along = this.alongOf(index);
      if (!ticks.length || along - ticks[ticks.length - 1].along >= apart) ticks.push({ along, index });
    });
    return ticks;
  }

  // ---- static parts: lanes, down and paused periods, times

  drawBase() {
    const parts = this.recording.run.nodes.flatMap((_, node) =>
      this.stretches(node).map((part) => this.stretch(node, part)),
    );
    const times = this.ticks.map(({ along, index }) => {
      const [x, y] = this.point(along, this.vertical ? 8 : 16);
      const text = this.recording.seconds(this.recording.times[index]).toFixed(3);
      return svg(
        "text",
        { class: "lp-tick", x, y: this.vertical ? y + 4 : y, "text-anchor": this.vertical ? "start" : "middle" },
        text,
      );
    });
    const { diff } = this.stage;
    const first =
      diff >= 0 && diff < this.recording.count ? this.line("is-diff", "first difference", this.alongOf(diff)) : "";
    this.base.replaceChildren(...this.bands(), ...parts, ...this.operations(), ...times, first);
  }

  /** A band along a lane for as long as the badge field has a value with a tone. */
  bands() {
    const { badge, tones } = this.stage.look;
    if (badge === undefined || !tones) return [];
    const open = new Map();
    const bands = [];
    const change = (node, index, tone) => {
      if (open.get(node)?.[0] === tone) return;
      if (open.has(node)) bands.push(this.band(node, ...open.get(node), this.alongOf(index)));
      if (tone === undefined) open.delete(node);
      else open.set(node, [tone, this.alongOf(index)]);
    };
    this.recording.events.forEach(({ kind, node, fields, effect }, index) => {
      if (kind === "change" && badge in fields) change(node, index, tones[showValue(fields[badge])]);
      if (kind === "fault") for (const down of effect?.down ?? []) change(down, index);
    });
    for (const [node, [tone, from]] of open) bands.push(this.band(node, tone, from, this.length - 40));
    return bands;
  }

  band(node, tone, from, to) {
    const [x1, y1] = this.point(from, this.acrossOf(node));
    const [x2, y2] = this.point(to, this.acrossOf(node));
    return svg("path", { class: `lp-band ${toneClass(tone)}`, d: `M${x1} ${y1}L${x2} ${y2}` });
  }

  /** The stretches of a lane in which its node is up, down or paused. */
  stretches(node) {
    const out = [{ from: 0, status: "not started" }];
    const state = new State(this.recording.run.nodes.length);
    this.recording.events.forEach((event, index) => {
      if (event.kind !== "start" && event.kind !== "fault") return;
      state.apply(this.recording, index);
      if (state.status[node] !== out[out.length - 1].status) {
        out.push({ from: this.alongOf(index), status: state.status[node], event: index });
      }
    });
    return out.map((part, at) => ({ ...part, to: out[at + 1]?.from ?? this.length - 40 }));
  }

  stretch(node, { from, to, status, event }) {
    const across = this.acrossOf(node);
    const [x1, y1] = this.point(from, across);
    const [x2, y2] = this.point(to, across);
    const line = svg("path", { class: `lp-lane is-${status.replace(" ", "-")}`, d: `M${x1} ${y1}L${x2} ${y2}` });
    if (status !== "down" && status !== "paused") return line;
    const half = Math.min(9, this.pitch * 0.3);
    const [left, top] = this.point(from, across - half);
    const [w, h] = this.point(to - from, half * 2);
    const box = { x: left, y: top, width: Math.max(w, 1), height: Math.max(h, 1) };
    const [tx, ty] = this.point(from + 12, across);
    return svg(
      "g",
      { class: `lp-stretch is-${status}`, "data-event": event },
      svg("rect", { ...box, class: "lp-stretch-box" }),
      svg("rect", { ...box, fill: `url(#${this.stage.uid}-lanes-hatch)` }),
      to - from > 44 &&
        svg(
          "text",
          { x: this.vertical ? tx : tx, y: ty + 4, "text-anchor": this.vertical ? "middle" : "start" },
          status,
        ),
    );
  }

  /** Client operations, from invocation to return, as bars on the lane. */
  operations() {
    const open = new Map();
    const bars = [];
    this.recording.events.forEach(({ kind, node, op }, index) => {
      const key = `${node} ${op}`;
      if (kind === "invocation") open.set(key, index);
      if (kind === "return" && open.has(key)) {
        bars.push(this.operation(open.get(key), index));
        open.delete(key);
      }
    });
    return [...bars, ...[...open.values()].map((index) => this.operation(index, -1))];
  }

  operation(start, end) {
    const [from, to] = [this.alongOf(start), end < 0 ? this.length - 40 : this.alongOf(end)];
    const across = this.acrossOf(this.recording.places[start]);
    const [x, y] = this.point(from, across - 5);
    const [w, h] = this.point(to - from, 10);
    return svg("rect", {
      class: `lp-operation is-${end < 0 ? "open" : this.recording.events[end].outcome}`,
      x,
      y,
      width: w,
      height: h,
      rx: 5,
    });
  }

  // ---- the window: events and messages that can be seen now

  redraw() {
    this.drawn.forEach((el) => el.remove());
    this.drawn.clear();
    this.window = null;
    this.refresh();
  }

  /** Cache the scroll position, because reading it in every frame would force a layout. */
  scrolled() {
    const { scrollLeft, scrollTop } = this.view;
    [this.start, this.under] = this.vertical ? [scrollTop, scrollLeft] : [scrollLeft, scrollTop];
    this.refresh();
  }

  refresh() {
    if (!this.width) return;
    const [low, high] = [this.start, this.start + this.size];
    if (this.window && low >= this.window[0] && high <= this.window[1]) return;
    this.window = [low - 300, high + 300];
    const [first, last] = this.window;
    const wanted = new Map();
    for (const flight of this.recording.flights) {
      const { from, to } = this.ends(flight);
      if (from <= last && to >= first) wanted.set(flight.key, () => this.arrow(flight));
    }
    for (let index = 0; index < this.recording.count; index++) {
      const along = this.alongOf(index);
      if (along >= first && along <= last) wanted.set(`e${index}`, () => this.mark(index));
    }
    this.reconcile(wanted);
  }

  reconcile(wanted) {
    for (const [key, el] of this.drawn) {
      if (wanted.has(key)) continue;
      el.remove();
      this.drawn.delete(key);
    }
    for (const [key, make] of wanted) {
      if (this.drawn.has(key)) continue;
      const el = make();
      if (!el) continue;
      this.drawn.set(key, el);
      this.items.append(el);
      this.paint(el);
    }
  }

  arrow(flight) {
    const { from, to, a, b } = this.ends(flight);
    const [x1, y1] = this.point(from, a);
    const [x2, y2] = this.point(to, b);
    const turn = round((Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI);
    const loop = flight.from === flight.to;
    const bump = this.point(mix(from, to, 0.5), a - Math.min(22, this.pitch * 0.6));
    const shaft = svg("path", {
      class: "lp-shaft",
      d: loop ? `M${x1} ${y1}Q${bump[0]} ${bump[1]} ${x2} ${y2}` : `M${x1} ${y1}L${x2} ${y2}`,
    });
    const tip =
      flight.fate === "lost"
        ? svg("path", { class: "lp-fail", d: MARKS.fail, transform: `translate(${x2} ${y2})` })
        : svg("path", {
            class: "lp-tip",
            d: "M-10 -4L-2 0L-10 4Z",
            transform: `translate(${x2} ${y2}) rotate(${loop ? 60 : turn})`,
          });
    const label = this.labels.get(flight.key);
    const text = label && svg("text", { class: "lp-arrow-text", x: label[0], y: label[1] + 3 }, flight.label);
    const el = svg(
      "g",
      { class: `lp-arrow ${messageTone(flight.type)} is-${flight.fate}${flight.copy ? " is-copy" : ""}` },
      svg("title", {}, `${flight.label}${flight.copy ? ", again" : ""}${flight.why ? `, lost: ${flight.why}` : ""}`),
      shaft,
      tip,
      text,
    );
    Object.assign(el, { from: flight.send, to: flight.end });
    return el;
  }

  mark(index) {
    const { kind, fields } = this.recording.events[index];
    const { deadline } = this.stage.look;
    if (kind === "change" && Object.keys(fields).every((field) => Number(field) === deadline)) return null;
    const make = SPOTS[kind];
    const along = this.alongOf(index);
    const el = make
      ? this.spot(make, index, along)
      : kind === "fault" || kind === "violation"
        ? this.rule(kind, index, along)
        : this.dot(index, along, kind);
    if (el) Object.assign(el, { from: index, to: index });
    return el;
  }

  spot(make, index, along) {
    const shape = make === "start" && this.vertical ? MARKS.startDown : MARKS[make];
    const [x, y] = this.point(along, this.acrossOf(this.recording.places[index]));
    return svg(
      "g",
      { class: `lp-mark is-${make}${this.toneOf(index)}` },
      svg("title", {}, this.recording.run.lines[index].trim()),
      svg("path", { d: shape, transform: `translate(${x} ${y})` }),
    );
  }

  /** A change of the badge field has the colour of its new value. */
  toneOf(index) {
    const { badge, tones } = this.stage.look;
    const event = this.recording.events[index];
    const tone = event.kind === "change" ? tones?.[showValue(event.fields[badge])] : undefined;
    return tone === undefined ? "" : ` ${toneClass(tone)}`;
  }

  dot(index, along, kind) {
    if (kind === "drop") return null;
    const [x, y] = this.point(along, this.acrossOf(this.recording.places[index]));
    return svg("g", { class: "lp-mark is-dot" }, svg("circle", { cx: x, cy: y, r: 2.6 }));
  }

  /** Faults and violations are global, so they are drawn as a line across all lanes. */
  rule(kind, index, along) {
    const event = this.recording.events[index];
    const says = this.recording.run.lines[index].trim();
    if (kind === "fault") return this.line("", event.name, along, says);
    return this.line("is-broken", `${this.recording.invariants[event.invariant].name} broken`, along, says);
  }

  line(look, text, along, title = text) {
    const [x1, y1] = this.point(along, this.head - 6);
    const [x2, y2] = this.point(along, this.breadth - 6);
    // put the text before the line if it fits, otherwise after it
    const left = this.vertical || along > this.length - 140;
    const [x, y] = this.vertical
      ? this.point(along - 5, this.breadth - 6)
      : this.point(along + (left ? -5 : 5), this.breadth - 2);
    return svg(
      "g",
      { class: `lp-rule ${look}` },
      svg("title", {}, title),
      svg("path", { d: `M${x1} ${y1}L${x2} ${y2}` }),
      svg("text", { x, y, "text-anchor": left ? "end" : "start" }, text),
    );
  }

  // ---- parts that depend on the current event

  /** Selected event, its causes and effects, the current event: as classes on what is drawn. */
  paint(el) {
    const { view } = this.stage;
    if (!view) return;
    const { cone } = view;
    const inside = (set) =>
      set && (set.has(el.from) || el.from === cone.event) && (el.to < 0 || set.has(el.to) || el.to === cone.event);
    el.classList.toggle("is-past", Boolean(cone) && inside(cone.past));
    el.classList.toggle("is-future", Boolean(cone) && inside(cone.future));
    el.classList.toggle("is-self", Boolean(cone) && (el.from === cone.event || el.to === cone.event));
    el.classList.toggle("is-current", el.from === view.index || el.to === view.index);
  }

  show(view) {
    if (!this.width) return;
    if (view.cone !== this.painted) {
      this.painted = view.cone;
      this.canvas.classList.toggle("has-cone", Boolean(view.cone));
      this.drawn.forEach((el) => this.paint(el));
    } else this.repaintAround(view.index);
    this.paintedIndex = view.index;
    const hidden = view.horizon < this.recording.count;
    this.curtain.hidden = !hidden;
    if (hidden) this.move(this.curtain, this.alongOf(view.horizon) - 8);
    this.follow(view);
  }

  /** Restyle only the previous and the new current event. */
  repaintAround(index) {
    for (const at of [this.paintedIndex, index]) {
      if (at === undefined) continue;
      const keys = [`e${at}`];
      for (const flight of this.recording.fates.get(this.recording.sendOf(at)) ?? []) keys.push(flight.key);
      for (const key of keys) if (this.drawn.has(key)) this.paint(this.drawn.get(key));
    }
  }

  /**
   * Scroll the current event into view, and also its lane when paused. Scrolling is smooth while the event stays
   * visible, and jumps if the reader steps faster than that.
   */
  follow(view) {
    const { playing, calm } = this.stage.player;
    const present = this.alongOf(view.index);
    const along = this.turn(present);
    const across = playing ? undefined : this.reach(this.recording.places[view.index]);
    const seen = present >= this.start && present <= this.start + this.room * 0.96;
    if (along === undefined && across === undefined && seen) return;
    const ends = [along ?? this.heading ?? this.start, across ?? this.under]; // one scroll would stop another
    const [left, top] = this.vertical ? ends.reverse() : ends;
    this.view.scrollTo({ left, top, behavior: seen && view.near && !calm ? "smooth" : "instant" });
    if (!seen || !view.near || calm) this.scrolled();
  }

  /** Scroll by a page when the current event nears the edge, so that the diagram is usually still. */
  turn(along) {
    const start = this.heading ?? this.start;
    if (along >= start + this.room * 0.05 && along <= start + this.room * 0.82) return undefined;
    const heading = clamp(along - this.room * 0.25, 0, Math.max(0, this.length - this.room));
    return Math.abs(heading - start) < 1 ? undefined : (this.heading = heading);
  }

  /** The scroll position that reveals a lane, or undefined if it is already visible. */
  reach(node) {
    if (node < 0) return undefined;
    const across = this.acrossOf(node);
    if (across > this.under + this.head && across < this.under + this.depth - this.pitch / 2) return undefined;
    return Math.max(0, across - this.depth / 2);
  }

  draw(seconds) {
    if (this.width) this.move(this.veil, this.lead + this.pace * this.stage.timeline.alongAt(seconds));
  }

  /** For a saved picture: the lane names and the current-time marker, which are outside the drawing. */
  annotations() {
    const [x, y] = this.vertical ? [0, this.start + 18] : [this.start + 10, 4];
    const names = this.recording.run.nodes.map((name, node) =>
      svg(
        "text",
        {
          class: "lp-node-name lp-outside",
          x: this.vertical ? this.acrossOf(node) - 10 : x,
          y: this.vertical ? y : this.acrossOf(node) + y,
        },
        name,
      ),
    );
    const along = this.lead + this.pace * this.stage.timeline.alongAt(this.stage.player.seconds);
    const [x1, y1] = this.point(along, 0);
    const [x2, y2] = this.point(along, this.breadth);
    const [left, top] = this.vertical ? [0, this.start] : [this.start, 0];
    const { offsetWidth: width, offsetHeight: height } = this.names;
    const paper = svg("rect", { x: left, y: top, width, height, style: "fill:var(--lp-paper)" });
    return svg("g", {}, svg("path", { class: "lp-present", d: `M${x1} ${y1}L${x2} ${y2}` }), paper, ...names);
  }

  move(element, along) {
    element.style.transform = this.vertical ? `translateY(${round(along)}px)` : `translateX(${round(along)}px)`;
  }

  click(event) {
    const box = this.picture.getBoundingClientRect();
    const zoom = box.width / this.picture.clientWidth; // in full screen, or on a slide
    const [x, y] = [(event.clientX - box.left) / zoom, (event.clientY - box.top) / zoom];
    const [along, across] = this.vertical ? [y, x] : [x, y];
    let best = { far: 26, index: -1 };
    for (let index = 0; index < this.recording.count; index++) {
      const ahead = this.alongOf(index) - along;
      if (Math.abs(ahead) > best.far || index >= this.stage.view.horizon) continue;
      const place = this.recording.places[index];
      const far = Math.hypot(ahead, place < 0 ? 0 : this.acrossOf(place) - across) + (place < 0 ? 8 : 0);
      if (far < best.far) best = { far, index };
    }
    if (best.index < 0) return this.stage.select(null);
    this.stage.goToEvent(best.index);
    this.stage.select({ event: best.index });
  }
}
