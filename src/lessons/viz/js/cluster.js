/** The cluster panel: nodes on a circle. */

import { CAPTION_FONT, MOST_NAMED, NAME_FONT } from "./constants.js";
import {
  clamp,
  fill,
  hatch,
  html,
  messageTone,
  mix,
  range,
  round,
  setText,
  shorten,
  showValue,
  svg,
  textWidth,
  toneClass,
} from "./dom.js";
import { MessagePanel } from "./messages.js";

const RADIAL_FONT = "500 12px";
const BADGE_FONT = "600 12px";

/** Nodes on a circle and the messages in flight between them. */
export class Cluster extends MessagePanel {
  constructor(stage) {
    super(stage, BADGE_FONT);
    this.nodes = [];
    this.links = svg("path", { class: "lp-links" });
    this.cuts = svg("g", { class: "lp-cuts" });
    this.nodeLayer = svg("g", {});
    this.picture = svg(
      "svg",
      { class: "lp-cluster-svg", role: "img", "aria-label": "Cluster" },
      hatch(stage.uid),
      this.links,
      this.cuts,
      this.nodeLayer,
      this.flightLayer,
      this.frontLayer,
    );
    this.el = html("div", { class: "lp-panel lp-cluster" }, this.picture);
    this.badges = this.findBadges();
    this.captions = this.findCaptions();
    this.halo = this.timers ? 6 : 0; // the space for the timer ring around a node
    this.picture.addEventListener("click", (event) => this.click(event));
  }

  // ---- layout

  /** Lay the nodes out for a width in pixels: texts keep their size at every width. */
  resize(width) {
    if (!width || width === this.width) return;
    this.width = width;
    this.place();
    this.picture.setAttribute("viewBox", `0 0 ${width} ${this.height}`);
    this.picture.setAttribute("height", this.height);
    this.build();
    this.drawLinks();
    this.clearFlights();
    this.cutKey = null;
    if (this.stage.view) this.show(this.stage.view);
  }

  /** Choose positions and sizes. If labels would overlap, names are placed radially. */
  place() {
    const { nodes } = this.recording.run;
    this.names = nodes;
    const shape = nodes.length > 3 ? [200, 0.5, 320] : nodes.length === 3 ? [180, 0.42, 220] : [130, 0.3, 160];
    const fits = (size) => {
      this.spread(size, ...shape);
      return !this.collides();
    };
    this.crowded = false;
    this.crowded = nodes.length > 14 || ![1, 0.8, 0.65].some(fits);
    if (!this.crowded) return;
    this.names = nodes.map((name) => shorten(name, this.width * 0.17, RADIAL_FONT));
    this.spread(1, 280, 0.62, 400);
  }

  /** Stretch the circle until its nodes and their labels fill the picture; `size` is that of the nodes. */
  spread(size, least, shape, most) {
    const more = this.crowded ? 0 : 2 * (this.halo + this.captions.height);
    this.height = Math.round(clamp(this.width * shape, least, most) + more);
    const longest = Math.max(...this.names.map((name) => textWidth(name, this.crowded ? RADIAL_FONT : NAME_FONT)));
    const spots = this.map() ?? this.circle();
    const [marginX, top, bottom] = this.margins(longest, spots);
    const [width, height] = [this.width - 2 * marginX, this.height - top - bottom];
    const room = (Math.PI * (width + height)) / 2 / this.names.length;
    const widest = Math.min(room * (this.crowded ? 0.38 : 0.3), this.height * 0.1, this.width * 0.075);
    this.radius = clamp(widest, 6, this.crowded ? 15 : 30) * size;
    this.inside = !this.crowded && longest <= this.radius * 2 - 8;
    const [xs, ys] = [spots.map((spot) => spot.x), spots.map((spot) => spot.y)];
    const stretch = (value, all, start, length) => {
      const [low, high] = [Math.min(...all), Math.max(...all)];
      return round(start + (high - low < 1e-6 ? 0.5 : (value - low) / (high - low)) * length);
    };
    this.spots = spots.map(({ x, y, angle }) => {
      const spot = { x: stretch(x, xs, marginX, width), y: stretch(y, ys, top, height), angle };
      return { ...spot, outward: spot.y < top + height / 2 - 1 ? -1 : 1 };
    });
  }

  /** Room for labels around the circle through the nodes: on either side, above and below. */
  margins(longest, spots) {
    if (this.crowded) {
      const ring = longest + 24 + (this.badges.faulty ? 34 : 0);
      return [ring, ring, ring];
    }
    const ys = spots.map((spot) => spot.y);
    const need = (extreme) => {
      const there = range(ys.length).filter((node) => Math.abs(ys[node] - extreme) < 0.4);
      return Math.max(...there.map((node) => this.stack(node, longest)));
    };
    const least = Math.min(58, this.width * 0.17);
    const across = Math.max(least, longest / 2 + 18, this.captions.width / 2 + 4, this.badges.width / 2 + 1);
    return [across, need(Math.min(...ys)), need(Math.max(...ys))];
  }

  /** The distance from a node's centre to the far edge of its labels. */
  stack(node, longest) {
    const badge = this.badges.width && (this.badges.faulty || this.badges.nodes.has(node)) ? 22 : 0;
    const captions = this.badges.nodes.has(node) || !this.badges.nodes.size ? this.captions.height : 0;
    return 38 + badge + (longest > 52 ? 16 : 0) + this.halo + captions;
  }

  /** The maximum width of the text beside nodes, and whether faults add any. */
  findBadges() {
    const { badge } = this.stage.look;
    const words = new Set();
    const nodes = new Set();
    let faulty = false;
    for (const { kind, node, fields, effect } of this.recording.events) {
      if (kind === "change" && badge in fields) {
        words.add(showValue(fields[badge]));
        nodes.add(node);
      }
      if (kind === "fault" && (effect?.down || effect?.pause)) faulty = true;
    }
    if (faulty) words.add("paused");
    return {
      faulty,
      nodes,
      width: words.size ? Math.max(...[...words].map((word) => textWidth(word, BADGE_FONT))) + 16 : 0,
    };
  }

  /** The maximum width and total height of the lines below the badges. */
  findCaptions() {
    const { captions } = this.stage.look;
    let width = 0;
    for (const { kind, fields } of this.recording.events) {
      if (kind !== "change") continue;
      for (const [field, words] of captions) {
        if (field in fields) width = Math.max(width, textWidth(`${words} ${showValue(fields[field])}`, CAPTION_FONT));
      }
    }
    return { width, height: captions.length * 15 };
  }

  /** The lines below the badge of a node that is up. */
  captionsOf(view, node) {
    if (!["up", "paused"].includes(view.state.status[node])) return [];
    const values = view.state.values[node];
    return this.stage.look.captions
      .filter(([field]) => values[field] !== undefined && values[field] !== null)
      .map(([field, words]) => `${words} ${showValue(values[field])}`);
  }

  /** Whether the labels of two nodes would cover each other. */
  collides() {
    const boxes = this.spots.map((spot, node) => this.boxes(spot, node));
    const meet = (one, other) =>
      Math.abs(one.x - other.x) < one.half + other.half && one.top < other.bottom && other.top < one.bottom;
    return boxes.some((mine, at) =>
      boxes.slice(at + 1).some((theirs) => mine.some((one) => theirs.some((other) => meet(one, other)))),
    );
  }

  /** The area of a node and its labels. */
  boxes({ x, y, outward }, node) {
    const r = this.radius + this.halo;
    const named = this.badges.nodes.has(node);
    const badge = named || this.badges.faulty ? this.badges.width : 0;
    const captions = named || !this.badges.nodes.size ? this.captions : { width: 0, height: 0 };
    const name = this.inside ? 0 : textWidth(this.names[node], NAME_FONT);
    const high = (this.inside ? 0 : 16) + (badge ? 24 : 0) + captions.height + 2;
    const [top, bottom] = outward < 0 ? [y - r - high, y - r] : [y + r, y + r + high];
    return [
      { x, half: r + 6, top: y - r - 2, bottom: y + r + 2 },
      { x, half: Math.max(name, badge, captions.width) / 2, top, bottom },
    ];
  }

  /** The positions from the style, scaled to -1..1. There are none if one is missing or names are radial. */
  map() {
    const places = this.recording.run.nodes.map((name) => this.stage.look.places?.[name]);
    if (this.crowded || !places.every(Array.isArray)) return null;
    return places.map(([x, y]) => ({ x: 2 * x - 1, y: 2 * y - 1, angle: 0 }));
  }

  /** Spots on a circle of radius 1: servers share its top, clients its bottom; two nodes face each other. */
  circle() {
    const { nodes } = this.recording.run;
    const turn = (2 * Math.PI) / nodes.length;
    const servers = range(nodes.length).filter((node) => !this.recording.clients.has(node));
    const clients = range(nodes.length)
      .filter((node) => this.recording.clients.has(node))
      .reverse();
    const shift = clients.length ? ((servers.length - 1) * turn) / 2 : 0;
    const start = nodes.length === 2 ? Math.PI : -Math.PI / 2 - shift;
    const spots = [];
    [...servers, ...clients].forEach((node, slot) => {
      const angle = start + slot * turn;
      spots[node] = { x: Math.cos(angle), y: Math.sin(angle), angle };
    });
    return spots;
  }

  // ---- nodes

  build() {
    this.nodes = this.recording.run.nodes.map((name, node) => this.buildNode(name, node));
    this.nodeLayer.replaceChildren(...this.nodes.map((node) => node.el));
  }

  buildNode(name, node) {
    const r = this.radius;
    const body = (className, grow) =>
      this.recording.clients.has(node)
        ? svg("rect", {
            class: className,
            x: -r - grow,
            y: -r - grow,
            width: 2 * (r + grow),
            height: 2 * (r + grow),
            rx: r * 0.36 + grow,
          })
        : svg("circle", { class: className, r: r + grow });
    const timer = this.timers && this.buildTimer(r);
    const label = svg("text", this.labelPosition(node), this.names[node]);
    const letter = this.crowded && svg("text", { class: "lp-letter-in", y: 3.5 });
    const inner = !this.inside &&
      !this.crowded &&
      this.stage.look.badge === undefined && {
        value: svg("text", { class: "lp-inner", y: 3 }),
        name: svg("text", { class: "lp-inner-name", y: 16 }),
      };
    const pillBox = svg("rect", { class: "lp-pill", height: 18, rx: 9 });
    const pillText = svg("text", { class: "lp-pill-text", y: 13 });
    const away = r + 7 + this.halo + (this.inside ? 0 : 16);
    const captions = this.crowded ? [] : this.stage.look.captions.map(() => svg("text", { class: "lp-node-caption" }));
    const pill = svg(
      "g",
      { class: "lp-badge", transform: `translate(0 ${this.spots[node].outward < 0 ? -away - 18 : away})` },
      pillBox,
      pillText,
    );
    const el = svg(
      "g",
      { class: "lp-node", "data-node": node, transform: `translate(${this.spots[node].x} ${this.spots[node].y})` },
      svg("title", {}, name),
      body("lp-ring", 5 + this.halo),
      timer?.track,
      timer?.rest,
      body("lp-body", 0),
      fill(body("lp-hatch", 0), { fill: `url(#${this.stage.uid}-hatch)` }, []),
      inner?.value,
      inner?.name,
      letter,
      label,
      pill,
      ...captions,
    );
    const text = { captions, away: away + (this.badges.width ? 18 : 0) };
    return { el, name: this.names[node], label, letter, inner, pill, pillBox, pillText, text, timer, key: "" };
  }

  /** A ring that shrinks until the node's timer fires. */
  buildTimer(r) {
    const ring = { r: r + 4.5, pathLength: 1, transform: "rotate(-90)" };
    return {
      track: svg("circle", { ...ring, class: "lp-timer-track" }),
      rest: svg("circle", { ...ring, class: "lp-timer" }),
    };
  }

  /** Labels go outside the ring, away from the messages. */
  labelPosition(node) {
    const { angle, outward } = this.spots[node];
    if (this.inside) return { y: 4.5, class: "lp-node-name lp-inside" };
    const away = this.radius + this.halo;
    if (!this.crowded) return { y: outward < 0 ? -away - 8 : away + 16, class: "lp-node-name" };
    const degrees = (angle * 180) / Math.PI;
    const left = Math.cos(angle) < -0.001;
    const reach = (away + 8) * (left ? -1 : 1);
    return {
      x: reach,
      y: 4,
      class: `lp-node-name ${left ? "lp-outside-left" : "lp-outside"}`,
      transform: `rotate(${round(left ? degrees - 180 : degrees)})`,
    };
  }

  /** Faint lines between nodes that ever exchange a message; left out when they would be a grey cloud. */
  drawLinks() {
    const pairs = new Set(
      this.recording.flights.map((f) => (f.from < f.to ? `${f.from} ${f.to}` : `${f.to} ${f.from}`)),
    );
    const lines = [...pairs]
      .map((pair) => pair.split(" ").map((node) => this.spots[node]))
      .map(([a, b]) => `M${a.x} ${a.y}L${b.x} ${b.y}`);
    this.links.setAttribute("d", lines.length > 120 ? "" : lines.join(""));
  }

  show(view) {
    if (!this.width) return;
    const { badge, tones } = this.stage.look;
    this.nodes.forEach((node, index) => this.showNode(node, index, view, badge, tones));
    this.showCuts(view.state.cuts);
    this.showFlights(view);
    if (!this.stage.player.playing) this.picture.setAttribute("aria-label", this.describe(view));
  }

  showNode(node, index, view, badge, tones) {
    const status = view.state.status[index];
    const value = badge === undefined ? undefined : view.state.values[index][badge];
    const word =
      status === "not started"
        ? "" // its outline says so
        : status === "up"
          ? value === undefined || value === null
            ? ""
            : showValue(value)
          : status;
    const tone = status === "up" && value !== undefined ? (tones?.[showValue(value)] ?? 7) : -1;
    const chosen = view.selection?.node === index;
    const current = view.place === index;
    if (badge === undefined) this.showInner(node, view.state.values[index]);
    this.showCaptions(node, index, view);
    const key = [status, word, tone, chosen, current].join("|");
    if (key === node.key) return;
    node.key = key;
    node.el.setAttribute(
      "class",
      [
        "lp-node",
        `is-${status.replace(" ", "-")}`,
        tone >= 0 && toneClass(tone),
        chosen && "is-chosen",
        current && "is-current",
      ]
        .filter(Boolean)
        .join(" "),
    );
    if (this.crowded) return this.labelSmall(node, status, word, badge !== undefined);
    node.pill.setAttribute("visibility", word ? "visible" : "hidden");
    const width = textWidth(word, BADGE_FONT) + 16;
    node.pillText.textContent = word;
    node.pillBox.setAttribute("width", round(width));
    node.pillBox.setAttribute("x", round(-width / 2));
  }

  /** The lines go below the badge, or above it if the badge is above its node. */
  showCaptions({ text: { captions, away } }, index, view) {
    const lines = this.captionsOf(view, index);
    const up = this.spots[index].outward < 0;
    captions.forEach((line, at) => {
      setText(line, lines[at] ?? "");
      const y = up ? -away - 5 - 15 * (lines.length - 1 - at) : away + 14 + 15 * at;
      line.setAttribute("y", round(y));
    });
  }

  drawTimers(seconds) {
    const { view, timeline } = this.stage;
    const ticks = timeline.ticksAt(seconds);
    this.nodes.forEach(({ timer }, node) => {
      const run = this.timerOf(node, view);
      const left = run && clamp((run.end - ticks) / (run.end - run.start), 0, 1);
      const key = left === undefined ? "" : left.toFixed(3);
      if (timer.key === key) return;
      timer.key = key;
      for (const ring of [timer.track, timer.rest]) ring.setAttribute("visibility", key ? "visible" : "hidden");
      timer.rest.setAttribute("stroke-dasharray", `${key} 2`);
      timer.rest.classList.toggle("is-short", left < 0.25);
    });
  }

  /** A node without badge shows its first watched field, when the value is short. */
  showInner(node, values) {
    const field = values.findIndex((value) => value !== undefined && value !== null);
    const text = field < 0 ? "" : showValue(values[field]);
    const fits = text.length > 0 && text.length <= 4;
    if (node.letter) setText(node.letter, fits && textWidth(text, "700 9.5px") < this.radius * 1.8 ? text : "");
    if (!node.inner) return;
    setText(node.inner.value, fits ? text : "");
    setText(node.inner.name, fits ? this.recording.run.fields[field] : "");
  }

  /** A large cluster has no room for badges, so show the value's initial in the node and the status by its name. */
  labelSmall(node, status, word, hasBadge) {
    node.pill.setAttribute("visibility", "hidden");
    if (hasBadge) setText(node.letter, status === "up" ? word.slice(0, 1) : "");
    setText(node.label, status === "up" || !word ? node.name : `${node.name} ${word}`);
  }

  // ---- links that a partition has cut

  showCuts(cuts) {
    const key = [...cuts].join(" ");
    if (key === this.cutKey) return;
    this.cutKey = key;
    const drawn = [...cuts]
      .map((cut) => cut.split(">").map(Number))
      .filter(([from, to]) => from < to || !cuts.has(`${to}>${from}`));
    const many = drawn.length > 40;
    this.cuts.setAttribute("class", many ? "lp-cuts is-many" : "lp-cuts");
    this.cuts.replaceChildren(...drawn.map(([from, to]) => this.cut(from, to, cuts.has(`${to}>${from}`), many)));
  }

  /** A cut link: dashed, with two strokes across its middle; one way only: an arrow head that stops at a bar. */
  cut(from, to, both, many) {
    const [a, b] = [this.spots[from], this.spots[to]];
    const line = svg("path", { d: `M${a.x} ${a.y}L${b.x} ${b.y}`, class: "lp-cut-line" });
    if (many) return line;
    const turn = (Math.atan2(b.y - a.y, b.x - a.x) * 180) / Math.PI;
    const mark = both ? "M-6 8L-1 -8M1 8L6 -8" : "M-14 -6L-5 0L-14 6M0 -9V9";
    return svg(
      "g",
      {},
      line,
      svg("path", {
        class: "lp-cut-mark",
        d: mark,
        transform: `translate(${round(mix(a.x, b.x, 0.43))} ${round(mix(a.y, b.y, 0.43))}) rotate(${round(turn)})`,
      }),
    );
  }

  // ---- messages in flight

  shows() {
    return true;
  }

  toneOf(flight) {
    return messageTone(flight.type);
  }

  /** A message's path curves slightly to its right, to separate the two directions of a link. */
  curve(flight, width) {
    const [a, b] = [this.spots[flight.from], this.spots[flight.to]];
    if (flight.from === flight.to) {
      const [out, r] = [Math.sign(a.y - this.height / 2) || 1, this.radius];
      return [a.x - r, a.y, a.x, a.y + out * r * 5, a.x + r, a.y];
    }
    const far = Math.hypot(b.x - a.x, b.y - a.y) || 1;
    const [dx, dy] = [(b.x - a.x) / far, (b.y - a.y) / far];
    const chip = this.crowded
      ? 4
      : Math.min(width / 2 / Math.max(Math.abs(dx), 0.01), 10 / Math.max(Math.abs(dy), 0.01));
    const gap = Math.min(this.radius + 6 + chip, far * 0.42);
    const bow = Math.min(26, far * 0.09) + (flight.copy ? 20 : 0);
    return [
      a.x + dx * gap,
      a.y + dy * gap,
      (a.x + b.x) / 2 - dy * bow,
      (a.y + b.y) / 2 + dx * bow,
      b.x - dx * gap,
      b.y - dy * gap,
    ];
  }

  /** Whether a message's label fits. If it would cover a label or a node, the message is drawn as a dot. */
  hasRoom({ current }, [left, right, top, bottom], shown) {
    if (current) return true;
    if (this.order.length > MOST_NAMED) return false;
    const r = this.radius;
    return (
      shown.every((other) => other[0] > right || other[1] < left || other[2] > bottom || other[3] < top) &&
      this.spots.every(({ x, y }) => x - r > right || x + r < left || y - r > bottom || y + r < top)
    );
  }

  // ---- text alternative

  timerInWords(node, view) {
    const run = this.timers && this.timerOf(node, view);
    if (!run) return "";
    const left = this.recording.seconds(run.end - this.recording.times[view.index]);
    return `its timer fires in ${Math.max(0, left).toFixed(3)} s`;
  }

  describe(view) {
    const { nodes } = this.recording.run;
    const states = nodes.map((name, index) => {
      const value = view.state.values[index][this.stage.look.badge];
      const words = [value === undefined ? "" : showValue(value), ...this.captionsOf(view, index)];
      const told = [...words, this.timerInWords(index, view)].filter(Boolean).join(", ");
      return `${name} ${view.state.status[index]}${told ? ` (${told})` : ""}`;
    });
    const flying = this.recording.flights.filter(
      (flight) => flight.send <= view.index && (flight.end < 0 || flight.end > view.index),
    );
    const messages = flying.slice(0, 12).map((f) => `${f.label} from ${nodes[f.from]} to ${nodes[f.to]}`);
    const cuts = [...view.state.cuts].slice(0, 12).map((cut) =>
      cut
        .split(">")
        .map((node) => nodes[node])
        .join(" to "),
    );
    return (
      `Cluster after event #${view.index}: ${states.join(", ")}. ` +
      (flying.length
        ? `In flight: ${messages.join(", ")}${flying.length > 12 ? " and more" : ""}.`
        : "No message in flight.") +
      (cuts.length ? ` Cut links: ${cuts.join(", ")}.` : "")
    );
  }
}
