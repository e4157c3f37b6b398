/** Runs a lab as a notebook widget. Requests go to the kernel as messages. */

import { freshId, same } from "./dom.js";
import { Lab } from "./lab.js";

const RETRY_INTERVAL = 4000; // milliseconds

/** The anywidget entry point. Returns a cleanup function. */
export function render({ model, el }) {
  el.classList.add("lesson-widget");
  const waiting = new Map(); // request ID -> its callbacks
  const onMessage = ({ id, done, reply }) => {
    if (reply) waiting.get(id)?.finish(reply);
    else waiting.get(id)?.onProgress?.({ done });
  };
  const request = (body, { onProgress } = {}) =>
    new Promise((resolve, reject) => {
      const id = freshId();
      const send = () => {
        try {
          model.send({ id, request: body });
          host.failure = "";
        } catch {
          host.failure = "The kernel has restarted or stopped. Run this cell again.";
          reject(new Error(host.failure));
          finish();
        }
      };
      // A kernel discards its queue when a cell fails.
      const retry = body.open && setInterval(send, RETRY_INTERVAL);
      const finish = (reply) => {
        clearInterval(retry);
        waiting.delete(id);
        resolve(reply);
      };
      waiting.set(id, { finish, onProgress });
      send();
    });
  const abandon = () => waiting.forEach(({ finish }) => finish({ lost: true, message: "Stopped waiting." }));

  // Keep the notebook's ipywidgets and the lab's own settings in step.
  const followWidgets = () => {
    for (const [name, value] of Object.entries(model.get("settings"))) {
      if (!same(value, lab.display.settings[name])) lab.send({ do: "setting", name, value });
    }
  };
  const onChange = () => {
    const { settings } = lab.display;
    const differs = ([name, value]) => !same(value, model.get("settings")[name]);
    if (!lab.isSettled || !Object.entries(settings).some(differs)) return;
    model.set("settings", settings);
    model.save_changes();
  };
  const host = {
    startsByItself: true,
    tick: 0.15, // seconds between requests, each of which costs a shared server time; messages move in between
    minScale: 2 / 3, // a wide lab would otherwise be taller than a small laptop's pane
    start: async (report) => report("Waiting for the kernel. If it is idle, run this cell again."),
    whenBusy: ["Python is busy. To stop it, use Interrupt Kernel.", "Stop waiting", abandon],
    restoreCode: () =>
      request({ restore: true }).then(
        () => lab.send({ do: "release" }),
        ({ message }) => lab.report(message),
      ),
    request,
    onChange,
  };
  const lab = new Lab(model.get("document"), host, el);
  model.on("msg:custom", onMessage);
  model.on("change:settings", followWidgets);
  followWidgets();
  return () => {
    model.off("msg:custom", onMessage);
    model.off("change:settings", followWidgets);
    abandon();
    lab.dispose();
  };
}
