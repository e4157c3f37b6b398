/** Fills the file system of the page's Python with the book's package, and with bytecode from earlier visits. */

const STORE = "modules";
const [SAVED, NEW] = ["/bytecode/saved", "/bytecode/new"]; // see tools/live/sitecustomize.py

/** Download the archive that tools.live.archive.packed has made, and return its files as [name, bytes]. */
export async function fetchBook(url) {
  const response = await fetch(url);
  const advice = "Reload this page, because the book may have been updated";
  if (!response.ok) throw new Error(`${url} could not be loaded (status ${response.status}). ${advice}`);
  const inflated = response.body.pipeThrough(new DecompressionStream("gzip"));
  const bytes = new Uint8Array(await new Response(inflated).arrayBuffer());
  let offset = bytes.indexOf("\n".charCodeAt(0)) + 1;
  const sizes = JSON.parse(new TextDecoder().decode(bytes.subarray(0, offset)));
  return sizes.map(([name, size]) => [name, bytes.subarray(offset, (offset += size))]);
}

/** Make [name, bytes] pairs appear as files in a folder, without copying their contents. */
export function addFiles(FS, folder, files) {
  const paths = files.map(([name]) => `${folder}/${name}`);
  for (const parent of new Set(paths.map((path) => path.slice(0, path.lastIndexOf("/"))))) FS.mkdirTree(parent);
  files.forEach(([, bytes], index) => FS.writeFile(paths[index], bytes, { canOwn: true }));
}

const resultOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/** Compiled modules in IndexedDB. If the browser refuses storage, Python compiles them on every visit. */
export class Bytecode {
  #database = null;
  #files = [];

  async read() {
    try {
      const opening = indexedDB.open("lessons-bytecode");
      opening.onupgradeneeded = () => opening.result.createObjectStore(STORE);
      this.#database = await resultOf(opening);
      this.#files = await resultOf(this.#database.transaction(STORE).objectStore(STORE).getAll());
    } catch {
      this.#database = null;
    }
  }

  install(FS) {
    addFiles(FS, SAVED, this.#files);
    FS.mkdirTree(SAVED);
  }

  /** Store the modules that Python has compiled since the last call. */
  save(FS) {
    try {
      const names = FS.readdir(NEW).filter((name) => !name.startsWith("."));
      if (!names.length || !this.#database) return;
      const transaction = this.#database.transaction(STORE, "readwrite");
      for (const name of names) {
        transaction.objectStore(STORE).put([name, FS.readFile(`${NEW}/${name}`)], name);
        FS.rename(`${NEW}/${name}`, `${SAVED}/${name}`);
      }
      transaction.commit(); // now, because a long cell would keep the store locked for other tabs
    } catch {
      this.#database = null; // for example, the reader has cleared the site's data
    }
  }
}
