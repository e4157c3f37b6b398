/** Saves the current picture and copies text. */

import { SVG, fill, html, svg } from "./dom.js";

/** Properties, besides its colours, that a shape needs when it leaves the page and its style sheet. */
const LOOKS = ["stroke-width", "stroke-dasharray", "stroke-linecap", "stroke-linejoin", "opacity", "visibility"];
const TEXT_LOOKS = ["font-size", "font-weight", "text-anchor"];
// The same as in portable.py.
const SANS = "IBM Plex Sans,Helvetica,Arial,Liberation Sans,DejaVu Sans,sans-serif";
const MONO = "IBM Plex Mono,Menlo,Consolas,Liberation Mono,DejaVu Sans Mono,monospace";

/** The attributes of a computed fill or stroke. Only browsers can read a mixed colour, which is `color(srgb …)`. */
function paint(name, colour, opacity = 1) {
  if (!/^(rgb|color)/.test(colour)) return { [name]: colour.replaceAll('"', "") };
  const [red, green, blue, alpha = 1] = colour.match(/[\d.]+(e-\d+)?/g).map(Number);
  const scale = colour.startsWith("color") ? 255 : 1;
  const channels = [red, green, blue].map((channel) => Math.round(channel * scale));
  return { [name]: `rgb(${channels})`, [`${name}-opacity`]: alpha * opacity };
}

/** An element's computed style, as attributes of SVG 1.1. */
function attributesOf(element, look) {
  const isText = element.matches("text, tspan");
  const names = [...LOOKS, ...(isText ? TEXT_LOOKS : []), ...(element.matches("circle") ? ["r"] : [])];
  return {
    ...Object.fromEntries(names.map((name) => [name, look.getPropertyValue(name).replaceAll("px", "")])),
    ...paint("fill", look.fill, look.fillOpacity),
    ...paint("stroke", look.stroke, look.strokeOpacity),
    ...(element.style.transform && { transform: new DOMMatrix(element.style.transform).toString() }),
    ...(isText && {
      "font-family": look.fontFamily.includes("monospace") ? MONO : SANS,
      "text-decoration": look.textDecorationLine,
    }),
  };
}

/** A copy of a drawn picture that looks the same without CSS, and so in programs that are not browsers. */
function standalone(picture) {
  const copy = picture.cloneNode(true);
  copy.removeAttribute("class");
  const copies = copy.querySelectorAll("*");
  picture.querySelectorAll("*").forEach((element, index) => {
    const look = getComputedStyle(element);
    const shape = copies[index];
    if (look.display === "none" && !element.closest("defs, title")) return shape.remove();
    shape.removeAttribute("class");
    shape.removeAttribute("style");
    fill(shape, attributesOf(element, look), []);
    if (look.whiteSpace === "pre")
      shape.setAttributeNS("http://www.w3.org/XML/1998/namespace", "xml:space", "preserve");
    if (look.paintOrder.startsWith("stroke") && !shape.childElementCount) {
      // SVG 1.1 would paint a halo on top of its text.
      shape.before(fill(shape.cloneNode(true), { fill: "none" }, []));
      shape.setAttribute("stroke", "none");
    }
  });
  return copy;
}

/** The pictures of all stages, one below the other, as the text of one SVG file. */
export function pictureText(player) {
  const sheet = svg("svg", { xmlns: SVG });
  let [top, widest] = [16, 0];
  for (const panel of player.stages.flatMap((stage) => stage.panels).filter((panel) => panel.picture && panel.width)) {
    const view = panel.view ?? panel.el;
    const extra = panel.annotations?.();
    if (extra) panel.picture.append(extra);
    const [width, height] = [
      view.clientWidth,
      panel.view ? Math.min(view.clientHeight, view.scrollHeight) : panel.height,
    ];
    const left = (view.scrollLeft ?? 0) - (panel.margin ?? 0);
    const copy = standalone(panel.picture);
    extra?.remove();
    fill(
      copy,
      {
        x: 0,
        y: top,
        width,
        height,
        viewBox: panel.drawing?.box.join(" ") ?? `${left} ${view.scrollTop ?? 0} ${width} ${height}`,
        overflow: panel.view ? "hidden" : "visible",
      },
      [],
    );
    sheet.append(copy);
    top += height + 16;
    widest = Math.max(widest, width);
  }
  const paper = getComputedStyle(player.root).backgroundColor;
  sheet.prepend(
    svg("title", {}, player.doc.title ?? player.doc.id),
    svg("rect", { width: widest, height: top, ...paint("fill", paper) }),
  );
  fill(sheet, { width: widest, height: top, viewBox: `0 0 ${widest} ${top}` }, []);
  return new XMLSerializer().serializeToString(sheet);
}

/** The transcripts of the runs that a player shows. */
export function transcriptText(player) {
  return player.stages.map(({ recording: { run } }) => `${run.label}\n${run.lines.join("\n")}\n`).join("\n");
}

export function download(name, text, type) {
  const address = URL.createObjectURL(new Blob([text], { type }));
  html("a", { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), 1000);
}

/** Copy text; pages opened from a file have no clipboard service, so fall back to a selection. */
export async function copyText(text, near) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const box = html("textarea", { class: "lp-unseen", readonly: true, "aria-hidden": "true" }, text);
    near.append(box);
    box.select();
    const done = document.execCommand("copy");
    box.remove();
    return done;
  }
}
