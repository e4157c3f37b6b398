/** The drawer behind More: settings, other faults, the inspector, saving. */

import { button, download, html, setText } from "./dom.js";
import { Fields } from "./fields.js";

const SEED = { kind: "text", proposals: [], most: 40, help: "Determines every random choice." };
const heading = (text) => html("p", { class: "ll-title" }, text);
const row = (...children) => html("div", { class: "ll-row" }, ...children);

export class More {
  constructor(lab) {
    this.lab = lab;
    this.el = html("div", { class: "ll-more", role: "group", "aria-label": "More", hidden: true });
  }

  get isOpen() {
    return !this.el.hidden;
  }

  toggle() {
    if (this.isOpen) return this.close();
    this.lab.code.close();
    this.lab.catchUp();
    this.build();
    this.el.hidden = false;
    this.el.querySelector("button").focus({ preventScroll: true });
    this.lab.send({ do: "more" });
    this.lab.arrange();
  }

  close() {
    if (!this.isOpen) return;
    if (this.el.contains(document.activeElement)) this.lab.bar.more.focus({ preventScroll: true });
    this.el.hidden = true;
    this.lab.arrange();
  }

  /** Send a command, and then bring the drawer up to date. */
  change(command) {
    this.lab.catchUp();
    this.lab.send(command);
    this.lab.send({ do: "more" });
  }

  build() {
    const { timed } = this.lab.doc;
    this.targets = row();
    this.inspector = html("pre", { tabindex: 0 });
    this.output = html("textarea", { readonly: true, hidden: true, "aria-label": "Text to copy" });
    this.status = html("p", { role: "status" });
    this.el.replaceChildren(
      row(
        button("Hide", () => this.close()),
        button("Start again", () => this.lab.act({ do: "again" })),
        timed && button("Step", () => this.change({ do: "step" })),
      ),
      heading("Settings"),
      this.buildSettings(),
      heading("All actions"),
      this.targets,
      heading("This run"),
      this.buildSharing(),
      this.status,
      this.output,
      html("details", {}, html("summary", {}, "Inspect"), this.inspector),
    );
  }

  buildSettings() {
    const { fields, onlyFor = {} } = this.lab.doc;
    const isUsed = (name) => !onlyFor[name] || Object.values(this.lab.display.settings).includes(onlyFor[name]);
    const others = Object.entries(fields).filter(([name, { kind }]) => kind !== "choice" && isUsed(name)); // see design.js
    this.fields = new Fields({ ...Object.fromEntries(others), seed: SEED }, this.lab.display.settings);
    for (const { name, el, read } of this.fields.inputs) {
      el.addEventListener("change", () => {
        const isNumber = name === "seed" && /^-?\d+$/.test(read());
        this.change({ do: "setting", name, value: isNumber ? Number(read()) : read() });
      });
    }
    return this.fields.el;
  }

  buildSharing() {
    const exporter = (text, as) => button(text, () => this.lab.send({ do: "export", as }));
    const file = html("input", { type: "file", accept: ".json", hidden: true });
    file.addEventListener("change", async () => {
      if (file.files.length) this.lab.act({ do: "load", file: await file.files[0].text() });
    });
    return row(
      this.lab.host.hasLinks && exporter("Copy link", "link"),
      exporter("Copy as Python", "program"),
      exporter("Save", "file"),
      button("Open", () => file.click()),
      file,
    );
  }

  update({ more, exported, refused }) {
    if (!this.isOpen) return;
    if (refused) this.resetSettings();
    if (exported) this.deliver(exported);
    if (!more) return;
    this.showTargets(more);
    const sections = { Actions: more.actions, ...more.nodes, "Latest events": more.events ?? [] };
    const filled = Object.entries(sections).filter(([, lines]) => lines.length);
    setText(this.inspector, filled.map(([name, lines]) => [name, ...lines].join("\n  ")).join("\n"));
  }

  /** Show the settings that are in force, after Python has refused a change. */
  resetSettings() {
    const focused = this.fields.inputs.findIndex(({ el }) => el.contains(document.activeElement));
    this.fields.el.replaceWith(this.buildSettings());
    this.fields.inputs[focused]?.input.focus();
  }

  showTargets({ nodes = {}, messages = [] }) {
    const opener = (text, target) => button(text, () => this.lab.act({ do: "menu", ...target }, this.lab.bar.more));
    const items = messages.map(({ send, text }) => ({ text, command: { do: "menu", send } }));
    const listMessages = () => this.lab.popup.showMenu({ title: "Messages in flight", items }, this.lab.bar.more);
    this.targets.replaceChildren(
      ...Object.keys(nodes).map((node) => opener(node, { node })),
      opener(this.lab.doc.timed ? "Network" : "Choose an action", { node: "" }),
      items.length ? button("Messages", listMessages) : "",
    );
  }

  async deliver({ as, text }) {
    const caveat = this.lab.display.edit ? ", without your edit, so it may replay differently" : "";
    if (as === "file") {
      setText(this.status, `Saved${caveat}.`);
      return download(`${this.lab.doc.name.replaceAll("/", "-")}.json`, text);
    }
    this.output.value = as === "link" ? `${location.href.split("#")[0]}#lab=${text}` : text;
    this.output.hidden = false;
    this.output.select();
    try {
      await navigator.clipboard.writeText(this.output.value);
      setText(this.status, `Copied${caveat}.`);
    } catch {
      setText(this.status, `Copy this text. It describes the run${caveat}.`);
    }
  }
}
