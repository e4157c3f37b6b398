/** The lab's picture: the drawing, the controls over it, and its animation in time. */

import { ButtonControl, ControlSet, InputControl, place } from "./controls.js";
import { clamp, html, prefersCalm, setAttribute } from "./dom.js";
import { EditorControl } from "./editor.js";
import { ShapeControl } from "./gestures.js";
import { Parking, offsetAt } from "./parking.js";

// Below these scales the text would be too small, so the lab grows taller than the window instead.
export const MIN_SCALE = 12 / 13;
const MIN_NARROW_SCALE = 0.85;
const NEAR_NODE = 0.15; // a part of a message's way
const NOTE_HEIGHT = 16; // pixels by which a picture may shrink further, for the note about an edit
const MAX_SCALE = 1.2;
const TYPES = { button: ButtonControl, editor: EditorControl, input: InputControl, shape: ShapeControl };

export class Picture {
  constructor(lab) {
    this.lab = lab;
    this.drawing = new globalThis.LessonPlayer.Drawing({ layouts: [], text: [] });
    this.controls = new ControlSet(lab, "ll-controls", TYPES);
    this.sheet = html("div", { class: "ll-sheet" }, this.drawing.picture, this.controls.el);
    const region = { class: "ll-picture", tabindex: 0, role: "group", "aria-label": "Picture" };
    this.el = html("div", region, this.sheet);
    this.pressed = null; // the shape that the pointer is holding
    this.animated = new Set();
    this.targets = [];
  }

  focus() {
    this.el.focus({ preventScroll: true });
  }

  update(display, before, glides) {
    if (display.box !== before.box) this.fit();
    if (display.primitives !== before.primitives) this.drawing.draw(display.primitives, glides && !this.pressed);
    setAttribute(this.drawing.picture, "aria-label", display.alt || "Empty");
    this.controls.update(display.controls);
    if (display.animations !== before.animations) this.resetAnimations();
  }

  /** Scale the drawing and its controls to the stage. Only one that is wider than its layout scrolls, sideways. */
  fit() {
    const { lab } = this;
    const { box, edit } = lab.display;
    const [x, y, width, height] = box;
    const legible = lab.layout === "narrow" ? MIN_NARROW_SCALE : (lab.host.minScale ?? MIN_SCALE);
    const least = Math.min(legible, this.el.clientWidth / lab.width) - (edit ? NOTE_HEIGHT / height : 0);
    lab.stage.style.setProperty("--ll-least", `${height * least}px`);
    const across = this.el.clientWidth / width;
    const fitting = Math.min(across, this.el.clientHeight / height);
    // A recording or an earlier frame may have been drawn for another width, and must not scroll sideways.
    const mayScroll = lab.isLive && lab.timeline.time === null && lab.isSettled;
    this.scale = clamp(fitting, Math.min(least, mayScroll ? 1 : across), MAX_SCALE);
    setAttribute(this.drawing.picture, "viewBox", box.join(" "));
    this.sheet.style.width = `${width * this.scale}px`;
    this.sheet.style.height = `${height * this.scale}px`;
    this.controls.el.style.transform = `scale(${this.scale}) translate(${-x}px, ${-y}px)`;
  }

  /** The position of a pointer event in the drawing's coordinates. */
  pointOf({ clientX, clientY }) {
    const origin = this.controls.el.getBoundingClientRect();
    return [(clientX - origin.left) / this.scale, (clientY - origin.top) / this.scale];
  }

  /** The inverse of `pointOf`. */
  onScreen([x, y]) {
    const origin = this.controls.el.getBoundingClientRect();
    return [origin.left + x * this.scale, origin.top + y * this.scale];
  }

  elementsOf(parts) {
    return parts.map((part) => this.drawing.drawn.get(part)?.el).filter(Boolean);
  }

  translate(parts, offset) {
    for (const element of this.elementsOf(parts)) element.style.translate = offset;
  }

  /** Outline the places where the shape that is being dragged can be dropped. */
  showTargets(drops) {
    for (const target of this.targets) target.remove();
    this.targets = drops.map(({ rect }) => {
      const target = html("div", { class: "ll-target" });
      place(target, { rect, layer: 0 });
      return target;
    });
    this.controls.el.append(...this.targets);
  }

  /** Whether the reader is aiming at something that moves. */
  get isAiming() {
    return matchMedia("(hover: hover)").matches && Boolean(this.controls.el.querySelector(".is-moving:hover"));
  }

  /** Whether the keyboard is on something that moves. Time waits, or new messages would keep Tab from getting past. */
  get isHolding() {
    return Boolean(this.controls.el.querySelector(".is-moving:focus-visible"));
  }

  resetAnimations() {
    for (const element of this.animated) {
      element.style.translate = "";
      element.classList.remove("is-moving");
    }
    this.animated.clear();
  }

  /** Put everything that is animated where it is at a virtual time. */
  animate(time, isStill) {
    const isCalm = prefersCalm();
    const { animations } = this.lab.display;
    const parking = isStill && animations.size > 0 && new Parking(this.drawing, this.lab.display);
    for (const animation of animations.values()) {
      const { start, end, move, shrink, transient } = animation;
      const part = clamp((time - start) / (end - start || 1), 0, 1);
      const wanted = isCalm ? 0.5 : part;
      const position = parking ? parking.find(animation, wanted) : wanted;
      // Messages converge at a node, so they shrink to dots there. One that has stopped keeps its label.
      const isAtNode = wanted < NEAR_NODE || (wanted > 1 - NEAR_NODE && wanted < 1);
      const isCrowded = parking ? position === undefined : isAtNode;
      const [x, y] = offsetAt(move, position ?? wanted);
      const controls = animation.controls.map((key) => this.controls.byKey.get(key).el);
      for (const control of controls) control.classList.add("is-moving");
      for (const element of [...this.elementsOf(animation.parts), ...controls]) {
        this.animated.add(element);
        if (transient) element.style.visibility = time < start || time >= end ? "hidden" : "";
        element.classList.toggle("is-crowded", isCrowded);
        if (shrink) {
          setAttribute(element, "pathLength", 1);
          element.style.strokeDasharray = `${(1 - part).toFixed(3)} 2`;
        } else element.style.translate = `${x.toFixed(1)}px ${y.toFixed(1)}px`;
      }
    }
    this.pressed?.followPointer();
  }
}
