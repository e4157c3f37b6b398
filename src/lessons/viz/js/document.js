/** Validates and expands the JSON document that Python produces. */

const FORMAT = "lessons-player/1";

/**
 * An event is stored as [letter, ticks since the previous event, ...fields]. These are the kind and the names of the
 * fields for each letter, in the order in which lessons.trace.encode writes them.
 */
const STORED = {
  b: { kind: "start", names: ["node"] },
  s: { kind: "send", names: ["node", "to", "type", "body", "travel", "label"] },
  d: { kind: "delivery", names: ["send"] },
  x: { kind: "drop", names: ["send", "reason"] },
  t: { kind: "timer", names: ["node", "name"] },
  w: { kind: "change", names: ["node", "fields", "deltas"] },
  n: { kind: "note", names: ["node", "text", "facts"] },
  f: { kind: "fault", names: ["name", "args", "effect"] },
  i: { kind: "invocation", names: ["node", "op", "text"] },
  r: { kind: "return", names: ["node", "op", "text", "outcome"] },
  v: { kind: "violation", names: ["invariant", "reason"] },
};

/** The fields that are indexes, and what they refer to. */
const INDEXES = { node: "node", to: "node", type: "type", send: "send", invariant: "invariant" };

export function demand(condition, problem) {
  if (!condition) throw new TypeError(problem);
}

const isIndex = (value, size) => Number.isInteger(value) && value >= 0 && value < size;

/** Refuse a document that cannot be drawn, naming what is wrong. */
export function checkDocument(doc) {
  demand(doc && typeof doc === "object", "the document is not an object");
  demand(doc.format === FORMAT, `its format is ${JSON.stringify(doc.format)}, this player reads "${FORMAT}"`);
  demand(typeof doc.id === "string" && doc.id, "its id is missing");
  demand(Array.isArray(doc.runs) && doc.runs.length > 0, "it has no runs");
  doc.runs.forEach(checkRun);
  for (const [at, asked] of (doc.predict ?? []).entries()) {
    const run = doc.runs[asked.run];
    demand(run && isIndex(asked.event, run.events.length), `predict[${at}] names an event that is not there`);
    demand(isIndex(asked.answer, asked.options?.length), `predict[${at}] has no such answer`);
  }
  if (doc.pair) {
    demand(doc.pair.length === 2 && doc.pair.every((run) => isIndex(run, doc.runs.length)), "pair is not two runs");
  }
}

function checkRun(run, number) {
  demand(Array.isArray(run.nodes) && run.nodes.length > 0, `run ${number} has no nodes`);
  demand(Array.isArray(run.events) && run.events.length > 0, `run ${number} has no events`);
  demand(
    Array.isArray(run.lines) && run.lines.length === run.events.length,
    `run ${number} has ${run.events.length} events but ${run.lines?.length ?? 0} transcript lines`,
  );
}

/** The events of run `number` as objects with a `kind`, a `wait` in ticks and named fields. Refuses invalid events. */
export function readEvents(run, number) {
  const sizes = { node: run.nodes.length, type: run.types.length, invariant: (run.invariants ?? []).length };
  const events = [];
  for (const [letter, wait, ...values] of run.events) {
    const which = `event ${events.length} of run ${number}`;
    demand(STORED[letter], `${which} is of unknown kind ${JSON.stringify(letter)}`);
    demand(wait >= 0, `${which} goes back in time`);
    const { kind, names } = STORED[letter];
    const event = { kind, wait, ...Object.fromEntries(names.map((name, at) => [name, values[at]])) };
    for (const name of names.filter((each) => each in INDEXES)) {
      const [role, value] = [INDEXES[name], event[name]];
      const good =
        role === "send" ? isIndex(value, events.length) && events[value].kind === "send" : isIndex(value, sizes[role]);
      demand(good, `${which} names ${role} ${JSON.stringify(value)}, which is not there`);
    }
    events.push(event);
  }
  expandDeltas(events);
  return events;
}

/** Expand delta-encoded lists, which store a part of the previous list and the new items. */
function expandDeltas(events) {
  const known = new Map();
  events.forEach(({ kind, node, fields, deltas }, index) => {
    if (kind !== "change") return;
    const key = (field) => `${node} ${field}`;
    for (const [field, [from, kept, added]] of Object.entries(deltas ?? {})) {
      const old = known.get(key(field));
      const fits = Array.isArray(old) && isIndex(from, old.length) && isIndex(kept, old.length - from + 1);
      demand(fits && Array.isArray(added), `event ${index} adds to a list that is not there`);
      fields[field] = [...old.slice(from, from + kept), ...added];
    }
    for (const [field, value] of Object.entries(fields)) known.set(key(field), value);
  });
}
