/**
 * The page's module worker, loaded by python.js. It starts Pyodide from the site's own files, imports the book's
 * package, and handles opaque JSON requests one at a time.
 *
 * It receives {boot: {folder, pyodide, lock, packages, bytes}, buffer}, {number, request}, {number, packages} and
 * {stop: number}. It sends {loaded}, {ready}, {failed}, {number, update} and {number, answer}.
 */

let python = null;
let answer = null; // Python's request handler
const stopped = new Set(); // the numbers of cancelled requests
let queue = Promise.resolve();

/** Report download progress per file. Counting bytes within a file would defeat the compiled-code cache. */
function follow(bytes) {
  let loaded = 0;
  const watch = new PerformanceObserver((list) => {
    for (const { decodedBodySize } of list.getEntries()) loaded += decodedBodySize;
    postMessage({ loaded: Math.min(1, loaded / bytes) });
  });
  watch.observe({ type: "resource", buffered: true });
}

async function boot({ folder, pyodide, lock, packages, bytes }, buffer) {
  follow(bytes);
  const home = new URL(folder, self.location.href);
  const core = new URL(`${pyodide}/`, home).href;
  const { loadPyodide } = await import(`${core}pyodide.mjs`);
  python = await loadPyodide({
    indexURL: core,
    lockFileURL: new URL(lock, home).href,
    packageBaseUrl: home.href,
    packages,
    env: { MPLBACKEND: "agg", PYTHONHASHSEED: "0" },
    stdout: () => {},
    stderr: () => {},
  });
  if (buffer) python.setInterruptBuffer(buffer);
  answer = python.pyimport("lessons.page.browser").serve();
}

/** Load packages that the site does not serve. The lock file has their URLs and hashes. */
async function load(number, packages) {
  const troubles = [];
  await python.loadPackage(packages, { messageCallback: () => {}, errorCallback: (text) => troubles.push(text) });
  if (troubles.length) throw new Error(`${packages.join(", ")} could not be loaded: ${troubles.join("; ")}`);
  postMessage({ number, answer: JSON.stringify({ answer: packages }) });
}

/** Handle one request. Progress updates are forwarded, and each returns whether to stop. */
async function serve(number, request) {
  if (stopped.has(number)) return postMessage({ number, stopped: true });
  const sendProgress = (text) => {
    postMessage({ number, update: text });
    return new Promise((resolve) => setTimeout(() => resolve(stopped.has(number))));
  };
  postMessage({ number, answer: await answer.callPromising(request, sendProgress) });
}

self.onmessage = ({ data }) => {
  if (data.boot) {
    boot(data.boot, data.buffer).then(
      () => postMessage({ ready: true }),
      (error) => postMessage({ failed: String(error?.message ?? error) }),
    );
  } else if (data.stop) stopped.add(data.stop);
  else {
    const failed = (error) => postMessage({ number: data.number, failed: String(error?.message ?? error) });
    const task = data.packages ? () => load(data.number, data.packages) : () => serve(data.number, data.request);
    queue = queue.then(task).catch(failed);
  }
};
