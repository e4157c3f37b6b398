/** A recorded run, and the state of its nodes after each event. */

import { readEvents } from "./document.js";
import { range } from "./dom.js";

/** A run with precomputed absolute times, event locations, messages and causes. */
export class Recording {
  constructor(run, number) {
    this.run = run;
    this.events = readEvents(run, number);
    this.count = run.events.length;
    this.invariants = run.invariants ?? [];
    this.clients = new Set(run.clients ?? []);
    let now = 0;
    this.times = this.events.map((event) => (now += event.wait));
    this.places = this.events.map((event) => this.placeOf(event));
    this.flights = this.findFlights();
    this.fates = new Map();
    for (const flight of this.flights) {
      this.fates.set(flight.send, [...(this.fates.get(flight.send) ?? []), flight]);
    }
    this.linkNeighbours();
    this.marks = new Map((run.marks ?? []).map((mark) => [mark.event, mark.text]));
    this.flags = new Map((run.marks ?? []).map((mark) => [mark.event, mark.flag]));
    this.checkpoints = this.takeCheckpoints();
  }

  /** The node at which an event happens, or -1 for drops, faults and violations. */
  placeOf(event) {
    return event.kind === "delivery" ? this.events[event.send].to : (event.node ?? -1);
  }

  /** The index of the send of the message that event `index` sends, delivers or drops; undefined for other events. */
  sendOf(index) {
    const { kind, send } = this.events[index];
    return kind === "send" ? index : send;
  }

  /** The event by which the nodes that start in the run's first instant have all started and set their fields. */
  beginning() {
    const started = new Set();
    let beginning = 0;
    for (let index = 0; this.times[index] === this.times[0]; index++) {
      const { kind, node } = this.events[index];
      if (kind === "start" ? !started.has(node) : kind === "change" && index === beginning + 1) beginning = index;
      if (kind === "start") started.add(node);
    }
    return beginning;
  }

  /** One flight for each end of a message: a delivery, a drop, a copy, or "open" when the run ends first. */
  findFlights() {
    const flights = [];
    const ended = new Set();
    this.events.forEach(({ kind, send, reason }, index) => {
      if (kind !== "delivery" && kind !== "drop") return;
      const fate = kind === "delivery" ? "arrives" : "lost";
      flights.push(this.flight(send, index, fate, ended.has(send), reason));
      ended.add(send);
    });
    this.events.forEach((event, index) => {
      if (event.kind === "send" && !ended.has(index)) flights.push(this.flight(index, -1, "open", false, ""));
    });
    return flights.sort((a, b) => a.send - b.send);
  }

  flight(send, end, fate, copy, why) {
    const { node: from, to, type, label } = this.events[send];
    return {
      key: `${send}.${end}`,
      send,
      end,
      fate,
      copy,
      why,
      from,
      to,
      type,
      label: label ?? this.run.types[type],
    };
  }

  /** Where a flight ends along its path: midway for a lost message, or just before a receiver that is down. */
  reach(flight) {
    if (flight.fate === "arrives") return 1;
    return flight.why === "down" ? 0.88 : 0.55;
  }

  linkNeighbours() {
    this.previous = new Int32Array(this.count).fill(-1);
    this.next = new Int32Array(this.count).fill(-1);
    const last = new Map();
    this.places.forEach((place, index) => {
      if (place < 0) return;
      if (last.has(place)) {
        this.previous[index] = last.get(place);
        this.next[last.get(place)] = index;
      }
      last.set(place, index);
    });
  }

  /** Happens-before: the events that can have caused event `index`, and those it can have caused. */
  cone(index) {
    const causes = (at) => [this.previous[at], this.events[at].kind === "delivery" ? this.events[at].send : -1];
    const arrivals = (at) => (this.fates.get(at) ?? []).filter((f) => f.fate === "arrives").map((f) => f.end);
    return {
      event: index,
      past: reachable(index, causes),
      future: reachable(index, (at) => [this.next[at], ...arrivals(at)]),
    };
  }

  takeCheckpoints() {
    const state = new State(this.run.nodes.length);
    return this.events.map((_, index) => {
      state.apply(this, index);
      return index % 100 === 0 ? state.copy() : null;
    });
  }

  /** The state after event `index`, computed from the nearest checkpoint. */
  stateAt(index) {
    const start = index - (index % 100);
    const state = this.checkpoints[start].copy();
    for (let at = start + 1; at <= index; at++) state.apply(this, at);
    return state;
  }

  /** For each node, the events that set or stop its timer, with the timer's start and end in ticks. */
  timers(field) {
    const timers = this.run.nodes.map(() => ({ events: [], runs: [] }));
    const set = (node, index, run) => {
      timers[node].events.push(index);
      timers[node].runs.push(run);
    };
    this.events.forEach(({ kind, node, fields }, index) => {
      if (kind === "start") set(node, index, null);
      if (kind !== "change" || !(field in fields)) return;
      const now = this.times[index];
      const [since, until] = Array.isArray(fields[field]) ? fields[field] : [this.seconds(now), fields[field]];
      const length = (until - since) * this.run.scale;
      set(node, index, length > 0 ? { start: now, end: now + length } : null);
    });
    return timers;
  }

  seconds(ticks) {
    return ticks / this.run.scale;
  }

  clock(index) {
    return `${this.seconds(this.times[index]).toFixed(3)} s`;
  }

  /** Split a transcript line into time, node and sentence. Any other line is treated as a sentence. */
  parts(index) {
    const line = this.run.lines[index];
    const [time, node, ...rest] = line.trim().split(/\s{2,}/);
    if (!rest.length) return { time: "", node: "", text: line.trim() };
    return { time, node: node === "-" ? "" : node, text: rest.join("  ") }; // a dash means that no node is involved
  }
}

function reachable(start, neighbours) {
  const seen = new Set();
  const waiting = [start];
  while (waiting.length) {
    for (const at of neighbours(waiting.pop())) {
      if (at >= 0 && !seen.has(at)) {
        seen.add(at);
        waiting.push(at);
      }
    }
  }
  return seen;
}

export const inCone = (cone, index) => cone.event === index || cone.past.has(index) || cone.future.has(index);

/** The state of the nodes and links after an event. */
export class State {
  constructor(size) {
    this.status = new Array(size).fill("not started");
    this.values = range(size).map(() => []);
    this.changed = new Array(size).fill(null); // field -> old value, while the change is the node's latest event
    this.latest = new Array(size).fill(-1);
    this.cuts = new Set();
  }

  copy() {
    const twin = new State(0);
    twin.status = this.status.slice();
    twin.values = this.values.map((row) => row.slice());
    twin.changed = this.changed.slice();
    twin.latest = this.latest.slice();
    twin.cuts = new Set(this.cuts);
    return twin;
  }

  apply(recording, index) {
    const event = recording.events[index];
    const place = recording.places[index];
    if (place >= 0) {
      this.latest[place] = index;
      this.changed[place] = null;
    }
    if (event.kind === "start") this.status[place] = "up";
    else if (event.kind === "change") this.change(place, event.fields);
    else if (event.kind === "fault") this.suffer(event.effect ?? {});
  }

  change(node, fields) {
    const old = {};
    for (const [field, value] of Object.entries(fields)) {
      old[field] = this.values[node][field];
      this.values[node][field] = value;
    }
    this.changed[node] = old;
  }

  suffer(effect) {
    const words = { down: "down", up: "up", pause: "paused", resume: "up" };
    for (const [name, word] of Object.entries(words)) {
      for (const node of effect[name] ?? []) this.status[node] = word;
    }
    for (const [from, to] of effect.cut ?? []) this.cuts.add(`${from}>${to}`);
    for (const [from, to] of effect.heal ?? []) this.cuts.delete(`${from}>${to}`);
  }
}
