/** Show me: a pointer that visits the controls which a reader would use. */

import { same, sleep, svg } from "./dom.js";
import { centreOf, pointAt } from "./gestures.js";

const TRAVEL_TIME = 950; // milliseconds, including a moment to read the step

/** Whether a control's command, completed by the reader's input, gives `wanted`. */
function leadsTo(command, wanted, argument = "") {
  if (!command) return false;
  return Object.entries(command).every(([name, value]) => {
    if (name === "args") return same(value, wanted.args?.slice(0, value.length));
    return name === argument || same(value, wanted[name]);
  });
}

const gives = (command, wanted) => leadsTo(command, wanted) && leadsTo(wanted, command);

function middleOf(element) {
  const { left, top, width, height } = element.getBoundingClientRect();
  return [left + width / 2, top + height / 2];
}

export class Demo {
  constructor(lab) {
    this.lab = lab;
    this.text = "";
    const arrow = svg("path", { d: "M0 0v21l6-5 4 9 4-2-4-9h7Z" });
    this.el = svg("svg", { class: "ll-pointer", "aria-hidden": "true" }, svg("circle", { r: 15 }), arrow);
  }

  update({ showing, step }) {
    this.el.classList.toggle("is-shown", showing);
    if (this.step && !step) this.lab.popup.close(); // Step has overtaken the pointer
    if (!step) this.step = null;
    else if (step !== this.step) this.perform(step);
  }

  async perform(step) {
    this.step = step;
    this.text = step.text;
    this.lab.popup.close();
    this.lab.showNotice(); // its button may be the next control
    for (const [x, y] of this.route(step.command)) {
      const frame = this.lab.root.getBoundingClientRect();
      this.el.style.left = `${x - frame.left}px`;
      this.el.style.top = `${y - frame.top}px`;
      do await sleep(TRAVEL_TIME);
      while (this.lab.isPaused && this.step === step);
      if (this.step !== step) return;
    }
    this.lab.popup.close();
    this.lab.send({ do: "show_next" });
  }

  /** Yield the points to visit for a command, and open any menu on the way. */
  *route(command) {
    const { bar, picture, popup } = this.lab;
    const owner = picture.controls.byKey.get(command.node ?? command.client ?? `message ${command.send}`);
    const { how, el, spec, item, point } = this.gestureFor(command) ?? { el: owner?.el ?? bar.more };
    if (how !== "track") yield middleOf(el);
    if (point) yield point;
    if (how === "menu") {
      popup.showMenu(spec.menu, el);
      yield middleOf(popup.el.querySelectorAll("button")[item]);
    }
  }

  /** Find the control that gives a command, and how to use it. A `point` is in the window. */
  gestureFor(command) {
    const { bar, picture } = this.lab;
    if (command.do === "play")
      return { how: "click", el: this.lab.display.atViolation ? this.lab.notice.button : bar.pause };
    const sets = [bar.buttons, bar.sliders, picture.controls];
    for (const { spec, el } of sets.flatMap((set) => [...set.byKey.values()])) {
      const item = spec.menu?.items.findIndex((each) => gives(each.command, command));
      const drop = spec.drops?.find((each) => gives(each.command, command));
      const takesInput = !["button", "shape"].includes(spec.type);
      if (spec.track && leadsTo(spec.drag ?? spec.command, command)) {
        const position = command.args.slice(-spec.track.position.length);
        return { how: spec.drag ? "drag" : "track", el, spec, point: picture.onScreen(pointAt(spec, position)) };
      }
      if (drop) return { how: "drag", el, spec, point: picture.onScreen(centreOf(drop.rect)) };
      if (takesInput && leadsTo(spec.command, command, spec.argument)) return { how: spec.type, el, spec };
      if (gives(spec.command, command)) return { how: "click", el, spec };
      if (item >= 0) return { how: "menu", el, spec, item };
    }
    return null;
  }
}
