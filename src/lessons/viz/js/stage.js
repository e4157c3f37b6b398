/**
 * The panels of one run. A panel is a class with `el` and `show(view)`, which is called for each event. It may also
 * have `resize(width)`, and `draw(seconds)`, which is called for each animation frame.
 */

import { Cluster } from "./cluster.js";
import { DROP_GLOW } from "./constants.js";
import { html, icon, plural, range, setText } from "./dom.js";
import { Events } from "./events.js";
import { Inspector } from "./inspector.js";
import { Lanes } from "./lanes.js";
import { Scene } from "./scene.js";
import { Table } from "./table.js";

const PANELS = { cluster: Cluster, lanes: Lanes, table: Table, events: Events };

let stages = 0;

/** The panels of one displayed run, and their shared view of the current event. */
export class Stage {
  constructor(player, number, which, timeline) {
    this.player = player;
    this.which = which;
    this.timeline = timeline;
    this.recording = timeline.recordings[which];
    this.first = timeline.first[which];
    this.uid = `lp${(stages += 1)}`;
    this.diff = timeline.recordings.length > 1 ? (player.doc.diff?.[which] ?? -1) : -1;
    this.look = this.readLook(player.doc.look ?? {});
    this.selection = null;
    this.spans = new Map();
    this.build(timeline.recordings.length > 1 ? "AB"[which] : "");
  }

  /** The number of a watched field of this run; undefined when it has none of this name. */
  field(name) {
    const at = this.recording.run.fields.indexOf(name);
    return at < 0 ? undefined : at;
  }

  /** The look of the document, with numbers of fields in place of their names. */
  readLook({ badge, tones, captions, deadline, places }) {
    const lines = Object.entries(captions ?? {}).map(([name, words]) => [this.field(name), words]);
    return {
      badge: this.field(badge),
      tones,
      captions: lines.filter(([field]) => field !== undefined),
      deadline: this.field(deadline),
      places,
    };
  }

  /** The fields that a table shows: all but the timer that the cluster draws. */
  fieldsOfTable() {
    const { deadline } = this.layout.includes("cluster") ? this.look : {};
    return range(this.recording.run.fields.length).filter((field) => field !== deadline);
  }

  build(letter) {
    const names = this.player.doc.layout ?? Object.keys(PANELS);
    this.layout = names.filter((name) => name.scene !== undefined || name in PANELS);
    this.panels = this.layout.map((name) => (name in PANELS ? new PANELS[name](this) : new Scene(this, name.scene)));
    this.inspector = new Inspector(this);
    const side = html("div", { class: "lp-side" });
    const beside = this.besideCluster();
    const wide = beside && this.fieldsOfTable().length > 3;
    const grid = html("div", {
      class: `lp-grid ${!beside ? "is-single" : wide ? "has-wide-table" : ""}`,
    });
    for (const panel of this.panels) (panel === beside ? side : grid).append(panel.el);
    if (this.layout.includes("cluster")) side.append(this.inspector.el); // otherwise it goes below the controls
    grid.insertBefore(side, grid.firstChild?.nextSibling ?? null);
    this.lights = this.recording.invariants.map((rule, index) => this.buildLight(rule, index));
    const title =
      letter &&
      html(
        "p",
        { class: "lp-stage-title" },
        html("span", { class: "lp-letter" }, letter),
        ` ${this.recording.run.label}`,
      );
    this.head = html("div", { class: "lp-stage-head" }, title || null, this.lights.length ? this.buildLights() : null);
    this.el = html(
      "div", // reveal.js would take a section for a slide
      {
        class: "lp-stage",
        role: "region",
        "aria-label": letter ? `${letter}: ${this.recording.run.label}` : this.recording.run.label,
      },
      this.head,
      grid,
    );
  }

  /** The panel that stands beside the cluster, where there is room. */
  besideCluster() {
    return this.layout.includes("cluster") ? this.panels.find((panel) => panel instanceof Table) : undefined;
  }

  /** A one-line summary of the invariants: how many hold, and the names of the others. */
  buildLights() {
    const lights = html("div", { class: "lp-lights" }, ...this.lights.map((light) => light.el));
    if (this.lights.length === 1) return lights;
    const unfold = () => {
      const open = lights.classList.toggle("is-folded") === false;
      this.allLights.setAttribute("aria-expanded", open);
    };
    lights.classList.add("is-folded");
    this.allLights = html("button", {
      type: "button",
      class: "lp-quiet lp-all-lights",
      "aria-expanded": "false",
      onclick: unfold,
    });
    lights.prepend(this.allLights);
    return lights;
  }

  buildLight(rule) {
    const shape = html("span", { class: "lp-light-icon" }, rule.unchecked ? "?" : icon("holds"));
    const word = html("span", { class: "lp-light-word" }, rule.unchecked ? "not checked" : "holds");
    const jump =
      rule.broken === null || rule.broken === undefined
        ? null
        : html(
            "button",
            { type: "button", class: "lp-quiet", onclick: () => this.goToEvent(rule.broken) },
            `Go to #${rule.broken}, which breaks it`,
          );
    const why = html("p", { class: "lp-light-why", hidden: true }, rule.why ?? "");
    const el = html(
      "details",
      { class: rule.unchecked ? "lp-light is-unchecked" : "lp-light" },
      html("summary", {}, shape, html("span", { class: "lp-light-name" }, rule.name), word),
      html(
        "div",
        { class: "lp-light-more" },
        html("p", {}, rule.says ?? "", rule.cite ? html("cite", {}, ` ${rule.cite}`) : null),
        rule.unchecked ? html("p", {}, `It could not fail in this run, because ${rule.unchecked}.`) : null,
        why,
        jump,
      ),
    );
    return { el, rule, shape, word, why, broken: false };
  }

  showLights(index) {
    for (const light of this.lights) {
      const broken = light.rule.broken !== null && light.rule.broken !== undefined && index >= light.rule.broken;
      if (broken === light.broken) continue;
      light.broken = broken;
      light.el.classList.toggle("is-broken", broken);
      light.shape.replaceChildren(icon(broken ? "broken" : "holds"));
      light.word.textContent = broken ? "broken" : "holds";
      light.why.hidden = !broken;
    }
    const held = this.lights.filter((light) => !light.broken && !light.rule.unchecked).length;
    if (this.allLights) setText(this.allLights, `${plural(held, "invariant")} ${held === 1 ? "holds" : "hold"}`);
  }

  /** Read all widths before any panel draws, to avoid one layout per panel. */
  resize() {
    const widths = this.panels.map((panel) => Math.floor(panel.el.clientWidth));
    this.panels.forEach((panel, at) => panel.resize?.(widths[at]));
    if (widths[0] !== this.width) this.reserveHead();
    this.width = widths[0];
  }

  /** Leave room for the invariants that will break, so that the picture and the controls stay in place. */
  reserveHead() {
    if (this.head.querySelector('[open], [aria-expanded="true"]')) return;
    this.head.style.minHeight = "";
    this.showLights(Infinity);
    this.head.style.minHeight = getComputedStyle(this.head).height;
    this.showLights(this.view?.index ?? 0);
  }

  /** Seconds of playback at which a flight starts and ends. */
  span(flight) {
    let span = this.spans.get(flight.key);
    if (!span) {
      const { at } = this.timeline;
      const start = at[this.first[flight.send]];
      span = { start, end: flight.end < 0 ? at[this.timeline.count - 1] + 2 : at[this.first[flight.end]] };
      this.spans.set(flight.key, span);
    }
    return span;
  }

  /** Whether a flight can be seen between the step before `step` and the step after it. */
  isFlying(flight, step) {
    const { start, end } = this.span(flight);
    return start <= this.timeline.at[step] && end + DROP_GLOW >= this.timeline.at[Math.max(0, step - 1)];
  }

  /** Update everything that depends on the current event rather than on animation time. */
  show(step, near) {
    const index = this.timeline.steps[step][this.which];
    this.view = {
      step,
      index,
      near,
      state: this.advance(index),
      place: this.recording.places[index],
      selection: this.selection,
      cone: this.cone(),
      horizon: this.player.horizon(this),
    };
    this.showLights(index);
    this.inspector.show(this.view);
    for (const panel of this.panels) panel.show(this.view);
  }

  advance(index) {
    if (this.state && index >= this.at && index - this.at < 50) {
      while (this.at < index) this.state.apply(this.recording, (this.at += 1));
    } else this.state = this.recording.stateAt(index);
    this.at = index;
    return this.state;
  }

  /** The chosen event's causes and effects; for a node: those of the latest event on it. */
  cone() {
    if (!this.selection) return (this.chosen = null);
    const event = this.selection.event ?? this.state.latest[this.selection.node] ?? -1;
    if (event < 0) return null;
    if (this.chosen?.event !== event) this.chosen = this.recording.cone(event);
    return this.chosen;
  }

  draw(seconds) {
    for (const panel of this.panels) panel.draw?.(seconds);
  }

  select(selection) {
    this.selection = selection;
    if (selection) this.player.setInspecting(true);
    this.player.refresh();
  }

  goToEvent(index) {
    this.player.go(this.first[index]);
  }
}

/** Lay out compared runs with the same room for their invariants, so that their pictures are level. */
export function resizeStages(compared) {
  for (const stage of compared) stage.resize();
  const tallest = Math.max(...compared.map(({ head }) => parseFloat(head.style.minHeight) || 0));
  for (const { head } of compared) head.style.minHeight = `${tallest}px`;
}
