/**
 * The page's module worker, loaded by python.js. It starts Pyodide from the site's own files, imports the book's
 * package, and handles opaque JSON requests one at a time.
 *
 * It receives {boot: {folder, pyodide, lock, book, wheels, sizes, bytes}, buffer}, {number, request}
 * and {number, packages}. It sends {loaded}, {ready}, {failed}, {crashed}, {number, update}
 * and {number, answer}.
 */

import { Bytecode, addFiles, fetchBook } from "./python-files.js";

const bytecode = new Bytecode();
let python = null;
let answer = null; // Python's request handler
let queue = Promise.resolve();

/** Report the progress of the download. Pyodide has no hook for that, so this wraps the worker's `fetch`. */
function follow(sizes, bytes) {
  const arrived = {};
  const note = (url, count) => {
    const name = url.split("/").at(-1);
    if (!(name in sizes)) return;
    arrived[name] = Math.max(arrived[name] ?? 0, Math.min(count, sizes[name]));
    postMessage({ loaded: Object.values(arrived).reduce((sum, each) => sum + each) / bytes });
  };
  const countBytes = async ({ url, body }) => {
    const reader = body.getReader();
    let count = 0;
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      count += part.value.length;
      note(url, count);
    }
  };
  const original = self.fetch.bind(self);
  self.fetch = async (...request) => {
    const response = await original(...request);
    // Count a copy, because browsers cache compiled WebAssembly only for a response that they have made themselves.
    countBytes(response.clone()).catch(() => {}); // the caller gets the same error
    return response;
  };
  // Imported scripts bypass `fetch`, so they count once they are complete.
  const watch = new PerformanceObserver((list) => list.getEntries().forEach(({ name }) => note(name, Infinity)));
  watch.observe({ type: "resource", buffered: true });
}

async function boot({ folder, pyodide, lock, book, wheels, sizes, bytes }, buffer) {
  follow(sizes, bytes);
  const home = new URL(folder, self.location.href);
  const core = new URL(`${pyodide}/`, home).href;
  const files = fetchBook(new URL(book, home));
  files.catch(() => {}); // reported below
  const saved = bytecode.read();
  const { loadPyodide } = await import(`${core}pyodide.js`);
  const loading = loadPyodide({
    indexURL: core,
    lockFileURL: new URL(lock, home).href,
    packageBaseUrl: home.href,
    async fsInit(FS, { sitePackages }) {
      await saved;
      bytecode.install(FS);
      addFiles(FS, sitePackages, await files.catch(() => []));
    },
    env: { MPLBACKEND: "agg", PYTHONHASHSEED: "0" },
    stdout: () => {},
    stderr: () => {},
  });
  [python] = await Promise.all([loading, files]);
  // After a fatal error, such as an overflow of the browser's stack, the running request may never settle.
  python._api.on_fatal = (error) => postMessage({ crashed: String(error?.message || error) });
  if (buffer) python.setInterruptBuffer(buffer);
  answer = python.pyimport("lessons.page.browser").serve(python.toPy(wheels), (name) => download(name, home));
  bytecode.save(python.FS);
}

/** Download a wheel and return its path, or "" on failure. This is synchronous, because an import cannot wait. */
function download(name, home) {
  const request = new XMLHttpRequest();
  request.open("GET", new URL(name, home), false);
  request.responseType = "arraybuffer";
  try {
    request.send();
  } catch {
    return "";
  }
  if (request.status !== 200) return "";
  addFiles(python.FS, "/wheels", [[name, new Uint8Array(request.response)]]);
  return `/wheels/${name}`;
}

/** Load packages that the site does not serve. The lock file has their URLs and hashes. */
async function load(number, packages) {
  const troubles = [];
  await python.loadPackage(packages, { messageCallback: () => {}, errorCallback: (text) => troubles.push(text) });
  if (troubles.length) throw new Error(`${packages.join(", ")} could not be loaded: ${troubles.join("; ")}`);
  postMessage({ number, answer: JSON.stringify({ answer: packages }) });
}

/** Handle one request, and forward its progress updates. */
async function serve(number, request) {
  const sendProgress = (update) => postMessage({ number, update });
  postMessage({ number, answer: await answer(request, sendProgress) });
  bytecode.save(python.FS);
}

self.onmessage = ({ data }) => {
  if (data.boot) {
    boot(data.boot, data.buffer).then(
      () => postMessage({ ready: true }),
      (error) => postMessage({ failed: String(error?.message ?? error) }),
    );
  } else {
    const failed = (error) => postMessage({ number: data.number, failed: String(error?.message ?? error) });
    const task = data.packages ? () => load(data.number, data.packages) : () => serve(data.number, data.request);
    queue = queue.then(task).catch(failed);
  }
};
