/** The inspector: details of the selected node or event. */

import { html, icon, plural, showValue } from "./dom.js";

/** Describes the selected node or event. */
export class Inspector {
  constructor(stage) {
    this.stage = stage;
    this.el = html("div", { role: "region", class: "lp-panel lp-inspector", "aria-label": "Inspector", hidden: true });
  }

  show(view) {
    const key = JSON.stringify([view.selection, view.selection?.event === undefined ? view.index : 0]);
    if (key === this.key) return;
    this.key = key;
    this.el.hidden = !view.selection;
    if (!view.selection) return this.el.replaceChildren();
    const { title, rows } = this.factsOf(view);
    const causes = view.cone
      ? [
          ["caused by", plural(view.cone.past.size, "event")],
          ["leads to", plural(view.cone.future.size, "event")],
        ]
      : [];
    const clear = html(
      "button",
      {
        type: "button",
        class: "lp-clear",
        "aria-label": "Clear the selection",
        onclick: () => this.stage.select(null),
      },
      icon("close"),
    );
    const facts = [...rows, ...causes].flatMap(([name, value]) => [html("dt", {}, name), html("dd", {}, value)]);
    this.el.replaceChildren(
      html("div", { class: "lp-inspector-head" }, html("strong", {}, title), clear),
      html("dl", {}, ...facts),
    );
  }

  factsOf(view) {
    const { event } = view.selection;
    return event === undefined ? this.nodeFacts(view) : this.eventFacts(event);
  }

  nodeFacts(view) {
    const { run } = this.stage.recording;
    const { node } = view.selection;
    const fields = run.fields
      .map((name, field) => [name, view.state.values[node][field]])
      .filter(([, value]) => value !== undefined);
    return {
      title: run.nodes[node],
      rows: [
        ["kind", run.kinds?.[node] ?? "node"],
        ["status", view.state.status[node]],
        ...fields.map(([name, value]) => [name, showValue(value)]),
      ],
    };
  }

  eventFacts(index) {
    const { recording } = this.stage;
    const event = recording.events[index];
    const send = recording.sendOf(index);
    if (send !== undefined) return this.messageFacts(index, send);
    const { run } = recording;
    const named =
      {
        change: () => Object.entries(event.fields).map(([field, value]) => [run.fields[field], showValue(value)]),
        note: () => Object.entries(event.facts ?? {}),
        fault: () => Object.entries(event.args ?? {}),
        return: () => [["outcome", event.outcome]],
        timer: () => [["timer", event.name]],
        violation: () => [["why", event.reason]],
      }[event.kind]?.() ?? [];
    const where = recording.places[index] >= 0 ? [["node", run.nodes[recording.places[index]]]] : [];
    return {
      title: `#${index}: ${event.kind === "fault" && event.name === "ask" ? "request" : event.kind}`,
      rows: [
        ["at", recording.clock(index)],
        ...where,
        ["says", recording.parts(index).text],
        ...named.map(([name, value]) => [name, showValue(value)]),
      ],
    };
  }

  messageFacts(index, send) {
    const { recording } = this.stage;
    const { node: from, to, type, body } = recording.events[send];
    const { run } = recording;
    const fates = recording.fates.get(send).map((flight) => {
      if (flight.end < 0) return "still in flight at the end";
      const how = flight.fate !== "arrives" ? `lost (${flight.why})` : flight.copy ? "delivered again" : "delivered";
      return `${how} at ${recording.clock(flight.end)}`;
    });
    const fields = Object.entries(body ?? {}).map(([name, value]) => [name, showValue(value)]);
    return {
      title: `${run.types[type]} message`,
      rows: [
        ["from", run.nodes[from]],
        ["to", run.nodes[to]],
        ...fields,
        ["sent", recording.clock(send)],
        ["fate", fates.join("; ")],
        ["event", `#${index}, its ${recording.events[index].kind}`],
      ],
    };
  }
}
