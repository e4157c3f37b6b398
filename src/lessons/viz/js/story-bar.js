/** The player's main controls and its caption. Their sizes do not depend on the position in the run. */

import { html, icon, setText } from "./dom.js";
import { fullScreenButton } from "./presenting.js";

const button = (css, onclick, ...children) => html("button", { type: "button", class: css, onclick }, ...children);

/** Back, Next, a button for each caption, Play and Inspect. */
export class StoryBar {
  constructor(player) {
    this.player = player;
    this.back = button("lp-back", () => player.back(), "Back");
    this.next = button("lp-next", () => player.next());
    this.numbers = html("div", { class: "lp-numbers", role: "group", "aria-label": "Steps" });
    this.play = button("lp-play", () => player.toggle());
    this.inspect = button("lp-tool lp-inspect", () => player.setInspecting(!player.inspecting), "Inspect");
    this.captions = html("div", { class: "lp-captions" });
    this.progress = html("div", { class: "lp-progress" });
    const buttons = [this.back, this.next, this.numbers, this.play, this.inspect, fullScreenButton(player)];
    const row = html("div", { class: "lp-story-buttons" }, ...buttons);
    this.el = html("div", { class: "lp-story" }, this.progress, row, this.captions);
    this.setPlaying(false);
    document.addEventListener("click", ({ target }) => this.followLink(target), { signal: player.stop.signal });
  }

  /** Show the first run's flagged step, if the reader has clicked its name in the text just above this player. */
  followLink(target) {
    const { player } = this;
    const link = target.closest?.(".lesson-to-flag");
    const isBelow = (root) => link.compareDocumentPosition(root) & Node.DOCUMENT_POSITION_FOLLOWING;
    if (!link || [...document.querySelectorAll(".lp")].find(isBelow) !== player.root) return;
    player.choose(0);
    const index = player.story.stops.findIndex((stop) => stop.flag);
    if (index < 0) return;
    player.scrub(player.story.steps[index]);
    this.numbers.children[index].focus({ preventScroll: true });
    player.root.scrollIntoView({ block: "nearest" });
  }

  /** Lay all captions on top of each other, so that the longest sets the height. */
  setStory({ stops }) {
    const { player } = this;
    const letter = (which) => player.stages.length > 1 && html("span", { class: "lp-letter" }, "AB"[which]);
    const caption = ({ texts }) =>
      html("div", { class: "lp-caption" }, ...texts.map((text, which) => text && html("p", {}, letter(which), text)));
    const number = (stop, index) =>
      html(
        "button",
        {
          type: "button",
          "aria-label": `Step ${index + 1}`,
          onclick: () => player.travel(stop.step),
          ...(stop.flag && { class: "is-flagged", title: stop.flag }),
        },
        index + 1,
      );
    this.captions.replaceChildren(html("div", { class: "lp-caption" }, "The run begins."), ...stops.map(caption));
    this.numbers.replaceChildren(...stops.map(number));
    for (const part of [this.back, this.next, this.numbers, this.captions]) part.hidden = !stops.length;
  }

  show() {
    const { story, timeline, at, destination, beginning } = this.player;
    const [reached, chosen] = [story.indexAt(at), story.indexAt(destination)];
    [...this.captions.children].forEach((el, index) => el.classList.toggle("is-current", index === reached + 1));
    [...this.numbers.children].forEach((el, index) => el.setAttribute("aria-current", index === chosen && "step"));
    setText(this.next, chosen === story.stops.length - 1 ? "From the start" : "Next");
    this.back.setAttribute("aria-disabled", destination <= beginning); // "disabled" would drop the keyboard focus
    this.progress.style.scale = `${timeline.at[at] / (timeline.at.at(-1) || 1)} 1`;
  }

  setPlaying(playing) {
    this.play.replaceChildren(icon(playing ? "pause" : "play"), playing ? "Pause" : "Play");
  }
}
