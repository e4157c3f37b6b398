/* Styles the book's outputs, follows its links, and saves still pictures in place of widgets. Loaded by `make lab` and
   by JupyterLite. JupyterLab takes this file as it is, without a build step. */
(() => {
  "use strict";

  const BOOK_LINK = /(?:\.\.|\/files)\/book\/([\w/]+)\.md[^#]*(#.+)?$/;
  const PROJECT_LINK = /src\/lessons\/(projects\/\w+)\/README/;
  const WIDGET = "application/vnd.jupyter.widget-view+json";
  const OUTPUT = '.jp-RenderedHTML:has(> [class^="lesson-"])';
  // JupyterLite has only the notebooks, but it is part of the site, which has the other pages and the style sheet.
  const isLite = /\/lite\/\w+\/(index\.html)?$/.test(location.pathname);
  const words = (text) => text.toLowerCase().replace(/[^a-z0-9]+/g, " ");

  /** By default, JupyterLab would open the glossary or the bibliography at its first line. */
  async function openEntry(app, page, term) {
    await app.commands.execute("docmanager:open", {
      path: `book/${page}.md`,
      factory: "Markdown Preview",
      options: { mode: "split-right" },
    });
    // An entry is a paragraph with the term or key on its first line. The preview is rendered asynchronously.
    for (let tries = 0; term && tries < 50; tries++) {
      const entries = [...document.querySelectorAll(".jp-MarkdownViewer p")];
      const entry = entries.find((it) => it.textContent.split("\n").some((line) => words(line) === words(term)));
      if (entry) return entry.scrollIntoView();
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }

  function follow(app, event) {
    const href = event.target.closest?.(".jp-Notebook a")?.getAttribute("href") ?? "";
    const [link, page, anchor = ""] = BOOK_LINK.exec(href.replace(PROJECT_LINK, "book/$1")) ?? [];
    if (!link || (!isLite && !["glossary", "bibliography"].includes(page))) return;
    event.preventDefault();
    event.stopPropagation();
    if (isLite) window.open(`../../book/${page}.html${anchor}`);
    else openEntry(app, page, anchor.replace(/#(term|cite)-/, ""));
  }

  /** jupyterlab-myst drops the title of a link, which in a citation names the work. */
  function restoreTitle(app, event) {
    const link = event.target.closest?.(".jp-MarkdownCell a:not([title])");
    if (!link) return;
    const cells = [...app.shell.widgets("main")].flatMap((panel) => panel.content?.widgets ?? []);
    const source = cells.find((cell) => cell.node.contains(link))?.model?.sharedModel.getSource() ?? "";
    for (const [, label, title] of source.matchAll(/\[([^[\]]+)\]\(\S+\s+"([^"]+)"\)/g))
      if (words(label) === words(link.textContent)) link.title = title;
  }

  /** Give the book's HTML outputs the style that its widgets have. */
  async function addStyle(app) {
    const { baseUrl } = app.serviceManager.serverSettings;
    const response = await fetch(`${isLite ? "../../_static" : `${baseUrl}files/src/lessons/viz/static`}/results.css`);
    // jupyterlab-myst removes the triangle from every folded part.
    const triangles = ".jp-RenderedHTML details > summary { list-style: revert; cursor: pointer; }";
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(triangles + (response.ok ? await response.text() : "").replaceAll(".lesson-live", OUTPUT));
    document.adoptedStyleSheets.push(sheet);
  }

  /** A widget ends with its kernel, but a reopened notebook would still prefer it to the HTML that is stored beside it. */
  function dropWidgets(notebook) {
    const bundles = notebook.cells.flatMap((cell) => cell.outputs ?? []).map((output) => output.data ?? {});
    for (const bundle of bundles) if (bundle["text/html"]) delete bundle[WIDGET];
    if (!bundles.some((bundle) => bundle[WIDGET])) delete notebook.metadata.widgets;
  }

  /** Keep a chapter's kernel details and execution counts as they are in the file, so that a diff shows only work. */
  function keepBookkeeping(notebook, stored) {
    const { kernelspec, language_info: language } = stored.metadata;
    if (!language || language.version) return; // not one of the book's notebooks, which name no version
    notebook.metadata.language_info = language;
    if (notebook.metadata.kernelspec?.name === kernelspec?.name) notebook.metadata.kernelspec = kernelspec;
    const counts = new Map(stored.cells.map((cell) => [cell.id, cell.execution_count]));
    for (const cell of notebook.cells) {
      for (const part of [cell, ...(cell.outputs ?? [])]) part.execution_count &&= counts.get(cell.id) ?? part.execution_count;
    }
  }

  /** Tidy the saved copy of a notebook. This is not a hook of the server, because JupyterLite has none. */
  function tidyOnSave(contents) {
    const save = contents.save.bind(contents);
    contents.save = async (path, model) => {
      if (model?.type !== "notebook" || !model.content?.cells) return save(path, model);
      const content = structuredClone(model.content);
      dropWidgets(content);
      const stored = await contents.get(path, { type: "notebook", content: true }).catch(() => null); // it may be new
      if (stored?.content?.cells) keepBookkeeping(content, stored.content);
      return save(path, { ...model, content });
    };
  }

  function activate(app) {
    tidyOnSave(app.serviceManager.contents);
    addStyle(app);
    document.addEventListener("click", (event) => follow(app, event), { capture: true });
    for (const type of ["mouseover", "focusin"]) document.addEventListener(type, (event) => restoreTitle(app, event));
  }

  const plugin = { id: "lessons-book:notebooks", autoStart: true, activate };
  (globalThis._JUPYTERLAB ??= {})["lessons-book"] = {
    init: () => {},
    get: async () => () => ({ __esModule: true, default: plugin }),
  };
})();
