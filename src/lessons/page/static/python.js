/**
 * Manages the page's single Python worker, which starts in the background or on the first request.
 *
 * A classic script without dependencies. It sets `globalThis.LessonPython`:
 *   size                 the initial download, in bytes (0: this copy of the book has no Python)
 *   sizeText             the same for the reader, as an upper limit: a host may compress it, and the browser caches it
 *   state                "asleep", "starting", "ready", "busy", or "failed"; an event "state" fires on each change
 *                        Labs send many requests a second, so theirs do not count as "busy".
 *   obstacle             the reason why Python cannot start here, or null
 *   startsInBackground   whether Python starts unasked: on a local server, or once the reader has used it on this site
 *   beforeLab            an async function that runs once after each start, before the first request of a lab
 *   progress             the fraction downloaded, 0 to 1, while "starting"; an event "progress" fires
 *   interruptTimeout     milliseconds to wait for an interrupted request before restarting Python
 *   start()              a promise that Python is ready
 *   request(kind, payload, {onProgress})   a promise of the answer; answers come in the order of requests
 *   load(names)          packages that do not come with the site, from Pyodide's server: only when the reader has asked
 *   interrupt()          stop the running request; a promise of whether Python had to restart and lost its state
 *   restart()            restart Python; pending requests are rejected, and an event "ended" fires
 * Promises reject with an Error whose message is for the reader; its `name` is that of Python's error, or "Stopped".
 */
(() => {
  "use strict";

  const described = document.querySelector('meta[name="lesson-python"]')?.content;
  const files = described ? JSON.parse(described) : null;
  const root = new URL(document.documentElement.dataset.content_root || "./", document.baseURI);
  const script = new URL("_static/python-worker.js", root);

  const BACKGROUND = "lessons:background"; // "on" in local storage once the reader has used Python

  class Stopped extends Error {
    name = "Stopped";
  }

  /** The reason why Python cannot start here, or null if it can. */
  function obstacle() {
    if (!files) return "This copy of the book was built without Python in the page. Its notebooks run in JupyterLab.";
    if (location.protocol === "file:")
      return (
        "A page that is opened as a file may not start Python. Open the book from a server: " +
        "“python -m http.server” in its folder is enough."
      );
    // Pyodide needs WebAssembly with exception handling, which WebAssembly.Tag belongs to.
    if (!(globalThis.Worker && globalThis.WebAssembly?.Tag && globalThis.DecompressionStream))
      return "This browser can't run Python, so use a recent Chrome, Edge, Firefox or Safari with WebAssembly turned on.";
    return null;
  }

  /** An automated browser, such as a crawler or a test, is not a reader who will want Python. */
  function isWanted() {
    const isLocal = ["localhost", "127.0.0.1", "[::1]"].includes(location.hostname);
    if (isLocal && !navigator.webdriver) return true;
    try {
      return localStorage.getItem(BACKGROUND) === "on" && !navigator.connection?.saveData;
    } catch {
      return false;
    }
  }

  function rememberUse() {
    try {
      if (!navigator.webdriver) localStorage.setItem(BACKGROUND, "on");
    } catch {
      // Without storage, the reader starts Python on each page.
    }
  }

  class Python extends EventTarget {
    size = files?.bytes ?? 0;
    sizeText = `up to ${Math.ceil(this.size / 1e6)} MB`;
    version = files?.python ?? "";
    state = "asleep";
    interruptTimeout = 2000;
    progress = 0;
    obstacle = obstacle();
    startsInBackground = !this.obstacle && isWanted();
    beforeLab = null;
    #prepared = null; // the promise of beforeLab
    #worker = null;
    #started = null; // the promise of a start in progress
    #buffer = null; // shared with the worker if the page allows shared memory
    #waiting = new Map(); // number of a request -> {resolve, reject, onProgress, quiet}
    #number = 0;

    start() {
      this.#started ??= this.#boot();
      return this.#started;
    }

    async request(kind, payload, options) {
      const message = { request: JSON.stringify({ kind, payload }) };
      if (kind === "lab") {
        await this.start();
        await (this.#prepared ??= this.beforeLab?.());
      }
      return this.#ask(message, { ...options, quiet: kind === "lab" });
    }

    load(names) {
      return this.#ask({ packages: names });
    }

    async #ask(message, { onProgress, quiet } = {}) {
      await this.start();
      const number = (this.#number += 1);
      const answer = new Promise((resolve, reject) => this.#waiting.set(number, { resolve, reject, onProgress, quiet }));
      this.#worker.postMessage({ number, ...message });
      if (!quiet) this.#become("busy");
      try {
        return await answer;
      } finally {
        this.#waiting.delete(number);
        if (this.state === "busy" && [...this.#waiting.values()].every((each) => each.quiet)) this.#become("ready");
      }
    }

    async interrupt() {
      if (this.state === "starting") return (this.#end(new Stopped("Python was not started.")), true);
      if (!this.#waiting.size) return false;
      const running = this.#waiting.keys().next().value;
      if (this.#buffer) {
        this.#buffer[0] = 2; // SIGINT
        await this.#settled(running);
        this.#buffer[0] = 0; // clear an unused interrupt, so that it does not hit the next request
        if (!this.#waiting.has(running)) return false;
      }
      await this.restart();
      return true;
    }

    restart() {
      this.#end(new Stopped("Stopped. Python will restart, so all variables are lost."));
      return this.start();
    }

    #end(reason) {
      this.#worker?.terminate();
      this.#worker = this.#started = this.#prepared = null;
      for (const { reject } of this.#waiting.values()) reject(reason);
      this.#waiting.clear();
      this.#become("asleep");
      this.dispatchEvent(new Event("ended"));
    }

    #crash(cause) {
      const hint = /call stack|recursion/i.test(cause) ? " Look for a function that calls itself without end." : "";
      this.#end(new Error(`Python has crashed (${cause}), so all variables are lost.${hint} It restarts when you run code.`));
    }

    #become(state) {
      this.state = state;
      this.dispatchEvent(new Event("state"));
    }

    #boot() {
      if (this.obstacle) return this.#fail(new Error(this.obstacle));
      this.progress = 0;
      this.#become("starting");
      this.#buffer = globalThis.crossOriginIsolated ? new Uint8Array(new SharedArrayBuffer(1)) : null;
      const worker = new Worker(script, { type: "module" });
      this.#worker = worker;
      const boot = {};
      const ready = new Promise((resolve, reject) => Object.assign(boot, { resolve, reject }));
      this.#waiting.set(0, boot);
      worker.onmessage = ({ data }) => this.#onMessage(data);
      worker.onerror = ({ message }) => {
        if (this.state === "starting") boot.reject(new Error(message || `${script} could not be loaded`));
        else this.#crash(message);
      };
      worker.postMessage({ boot: { ...files, folder: new URL(files.folder, root).href }, buffer: this.#buffer });
      return ready
        .then(
          () => {
            rememberUse();
            this.#become("ready");
          },
          (error) => {
            if (error instanceof Stopped) throw error;
            worker.terminate();
            return this.#fail(new Error(`Python could not be started: ${error.message}`));
          },
        )
        .finally(() => this.#waiting.get(0) === boot && this.#waiting.delete(0)); // or another start has begun
    }

    #fail(error) {
      this.#started = null; // the next request tries again
      this.#become("failed");
      return Promise.reject(error);
    }

    #onMessage({ loaded, ready, number = 0, update, answer, failed, crashed }) {
      const waiting = this.#waiting.get(number);
      if (loaded !== undefined) {
        this.progress = loaded;
        this.dispatchEvent(new Event("progress"));
      } else if (update) waiting?.onProgress?.(JSON.parse(update));
      else if (crashed) this.#crash(crashed);
      else if (ready) waiting?.resolve();
      else if (failed) waiting?.reject(new Error(failed));
      else settle(waiting, JSON.parse(answer));
    }

    /** Wait for a request's reply, up to a timeout. */
    async #settled(number) {
      const end = performance.now() + this.interruptTimeout;
      while (this.#waiting.has(number) && performance.now() < end) await new Promise((go) => setTimeout(go, 20));
    }
  }

  function settle(waiting, { answer, problem }) {
    if (!problem) return waiting?.resolve(answer);
    waiting?.reject(Object.assign(new Error(problem.text), { name: problem.name }));
  }

  const python = new Python();
  globalThis.LessonPython = python;

  /** A tab that nobody has looked at yet should not take the memory. A failure is reported on the first request. */
  function startWhenVisible() {
    if (document.hidden) document.addEventListener("visibilitychange", startWhenVisible, { once: true });
    else python.start().catch(() => {});
  }

  window.addEventListener("load", () => {
    if (python.startsInBackground && document.querySelector(".cell_input, .lesson-lab")) startWhenVisible();
  });
})();
