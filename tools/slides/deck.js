// Starts reveal.js, scales each exhibit to its slide, and makes the captions of a player the slide's steps.
(() => {
  "use strict";

  const { LessonPlayer, Reveal, RevealNotes } = globalThis;
  const MAX_SCALE = 2;
  const TALL_SCALE = 1.25; // a drawing that would be smaller may also take the height of the title
  const CAPTION_WIDTH = 600; // the least, below an animation
  const WIDTHS = [780, 950, 1150]; // at which text may be wrapped
  const PICTURE_WIDTH = 720; // in the book
  const SIDEBARS = [230, 190, 150, 0]; // widths for a player's captions; with 0, they go below its picture
  const ADDRESS_SETTING =
    /^(print-pdf|showNotes|notes|receiver|progress|history|controls|transition|backgroundTransition|autoSlide|scrollActivationWidth|postMessageEvents)(=[\w-]*)?$/;
  const STEPS = '[aria-label="Steps"] > [aria-label^="Step "]';
  const IS_PRINTED = new URLSearchParams(location.search).has("print-pdf");
  const IS_PREVIEW = new URLSearchParams(location.search).has("receiver"); // in the presenter view
  const stopsOf = new Map(); // slide -> the run and the caption of each of its steps
  const fitted = new Map(); // exhibit -> the sizes for which its layout was chosen

  const playerOf = (slide) => LessonPlayer.of(slide.querySelector("figure[data-lesson]"));

  /** Give a player's picture only the width that it uses, and let the names of invariants wrap. */
  function trim(player) {
    const panels = [...player.querySelectorAll(".lp-panel")].filter((panel) => panel.offsetHeight);
    const used = Math.max(...panels.map((panel) => 1.2 * (panel.dataset.width ?? PICTURE_WIDTH)));
    const width = player.matches(".is-pair") ? PICTURE_WIDTH : Math.min(PICTURE_WIDTH, Math.ceil(used));
    player.closest(".exhibit").style.setProperty("--picture", `${width}px`);
    for (const name of player.querySelectorAll(".lp-light-name:not(:has(wbr))")) {
      const words = name.textContent.split(/(?=[A-Z][a-z])|(?<=_)/);
      name.replaceChildren(...words.flatMap((word) => [word, document.createElement("wbr")]));
    }
  }

  /** Put the points and a player's captions below the exhibit or beside it, whichever leaves it larger. */
  function fit(exhibit) {
    if (!exhibit.offsetHeight) return;
    const room = exhibit.parentElement;
    const player = exhibit.querySelector(".lp");
    if (player) trim(player);
    const state = () =>
      [exhibit.offsetWidth, exhibit.offsetHeight, room.clientWidth, room.clientHeight, playerOf(room)?.mode].join();
    if (fitted.get(exhibit) === state()) return;
    const drawing = exhibit.querySelector(":scope > :only-child lesson-drawing svg");
    const least = exhibit.querySelector(".ld-stepper") ? CAPTION_WIDTH : 0;
    const drawn = drawing && Math.max(least, drawing.width.baseVal.value);
    if (drawn) exhibit.style.setProperty("--picture", `${drawn}px`);
    const scaleWith = ([place, textWidth]) => {
      room.closest(".page").dataset.layout = place;
      exhibit.style.setProperty("--text", `${textWidth}px`);
      player?.classList.toggle("has-sidebar", textWidth > 0);
      if (room.nextElementSibling?.offsetHeight > room.parentElement.offsetHeight) return 0;
      const width = drawn || exhibit.offsetWidth;
      const most = place === "tall" ? TALL_SCALE : MAX_SCALE;
      return Math.min(most, room.clientWidth / width, room.clientHeight / exhibit.offsetHeight);
    };
    const sidebars = !IS_PRINTED && room.parentElement.querySelector(".points.visible") ? [0] : SIDEBARS;
    const widths = player ? sidebars : drawing ? WIDTHS.slice(0, 1) : WIDTHS;
    const places = ["below", "beside", ...(drawing ? ["tall"] : [])];
    const layouts = places.flatMap((place) => widths.map((width) => [place, width]));
    const scales = layouts.map(scaleWith);
    exhibit.style.scale = scaleWith(layouts[scales.indexOf(Math.max(...scales))]);
    fitted.set(exhibit, state());
  }

  /** The choices in a player's menu, without the two halves of a comparison. */
  function runsOf({ runs, pair }) {
    return [...(pair ? ["ab"] : []), ...[...runs.keys()].filter((run) => !pair?.includes(run))];
  }

  /** Show a caption of a slide's player or animation. */
  function showStop(slide, [run, caption], jumps) {
    const player = playerOf(slide);
    const changesRun = player && player.mode !== run;
    if (changesRun) player.choose(run);
    const button = slide.querySelectorAll(STEPS)[caption];
    if (!button || (!changesRun && button.getAttribute("aria-current") === "step")) return;
    if (player && (jumps || changesRun)) player.scrub(player.story.steps[caption]);
    else button.click();
  }

  /** Fragments, unlike clicks, are also driven by a remote control and by the presenter view. */
  function addFragments(slide) {
    const player = playerOf(slide);
    const stops = (player ? runsOf(player.doc) : [0]).flatMap((run) => {
      showStop(slide, [run]);
      return Array.from({ length: slide.querySelectorAll(STEPS).length || 1 }, (_, caption) => [run, caption]);
    });
    stopsOf.set(slide, stops);
    showStop(slide, stops[0], true);
    if (player) slide.querySelector(".points")?.classList.add("fragment");
    slide.insertAdjacentHTML("afterbegin", '<span class="fragment"></span>'.repeat(stops.length - 1));
  }

  /** On paper, each run of a player gets a page, with its last frame and the captions that lead to it. */
  function addPages(slide) {
    const player = playerOf(slide);
    const [first, ...others] = player ? runsOf(player.doc) : [0];
    const showEnd = (page, run) => {
      showStop(page, [run]);
      showStop(page, [run, page.querySelectorAll(STEPS).length - 1], true);
      // A comparison repeats one side's caption while the other side's changes.
      const captions = [...page.querySelectorAll(".is-pair .lp-caption:not(:last-child) > p")];
      const repeats = (text) => [...text.parentElement.nextElementSibling.children].some((it) => it.isEqualNode(text));
      captions.filter(repeats).forEach((text) => text.remove());
    };
    for (const run of others.reverse()) {
      const page = slide.cloneNode(true);
      page.querySelectorAll(".lp, .points").forEach((part) => part.remove());
      slide.after(page);
      const figure = page.querySelector("figure[data-lesson]");
      delete figure.dataset.lessonState;
      LessonPlayer.mount(figure);
      showEnd(page, run);
    }
    showEnd(slide, first);
  }

  /** On the site, the step after a lab's picture is the lab itself. Elsewhere, say where it is. */
  function announceLab(picture) {
    const { html } = LessonPlayer.elements;
    const isLive = picture.closest(".reveal").dataset.chapter && location.protocol !== "file:" && !IS_PRINTED;
    const text = isLive ? "The next step opens this lab." : `Run this lab in the book's chapter “${document.title}”.`;
    picture.append(html("p", {}, text));
    const status = IS_PREVIEW ? "The lab is open in the audience's window." : "Loading the lab…";
    if (isLive) picture.closest(".page").append(html("div", { class: "live fragment" }, html("p", {}, status)));
  }

  /** Load the chapter's page, which has the lab's code and Python, and hide all but the lab. */
  function loadLab(place) {
    const { html } = LessonPlayer.elements;
    const frame = html("iframe", { title: "Lab", src: place.closest(".reveal").dataset.chapter });
    frame.addEventListener("load", () => {
      const lab = frame.contentDocument?.getElementById(place.parentElement.querySelector("[data-lab]").dataset.lab);
      if (!lab) {
        place.firstChild.textContent = "The lab could not be loaded. Open it in the book.";
        return frame.remove();
      }
      lab.classList.add("is-on-slide");
      lab.closest("details")?.setAttribute("open", "");
      frame.contentDocument.documentElement.dataset.theme = "light";
      const onload = () => frame.classList.add("is-ready");
      frame.contentDocument.head.append(html("link", { rel: "stylesheet", href: new URL("lab.css", location), onload }));
      frame.contentWindow.addEventListener("keydown", obeyRemote, { capture: true });
    });
    place.append(frame);
  }

  /** The keys of a remote control turn the slides, even while a lab has the focus. */
  function obeyRemote(event) {
    const move = { PageDown: Reveal.next, PageUp: Reveal.prev }[event.key];
    if (!move || event.ctrlKey || event.altKey || event.metaKey) return;
    event.preventDefault();
    event.stopPropagation();
    document.activeElement.blur();
    window.focus();
    move();
  }

  function showStep({ type }) {
    const slide = Reveal.getCurrentSlide();
    const stops = stopsOf.get(slide);
    // The claim and its points are about the first run.
    const recap = slide.querySelector(".points.visible") && stops.findLast(([run]) => run === stops[0][0]);
    const stop = recap ?? stops[slide.querySelectorAll(":scope > .fragment.visible").length];
    showStop(slide, stop, !type.startsWith("fragment"));
    const point = slide.querySelectorAll(".point.visible").length;
    for (const line of slide.querySelectorAll("[data-points]"))
      line.classList.toggle("is-marked", line.getAttribute("data-points").split(",").includes(String(point)));
    slide.querySelectorAll(".exhibit").forEach(fit);
    if (!IS_PREVIEW) slide.querySelectorAll(".live:not(:has(iframe))").forEach(loadLab);
  }

  // reveal.js obeys messages from any site, and some of them insert markup. The presenter view needs
  // these messages, so they cannot be turned off.
  const ignoreOtherSites = (event) => event.origin !== window.origin && event.stopImmediatePropagation();
  window.addEventListener("message", ignoreOtherSites, { capture: true });

  // It also takes any setting from the address, such as a "url" for the presenter view to load, which can be a script.
  // Keep only those that printing and the presenter view need, and only with plain words as their values.
  const settings = location.search.slice(1).split("&");
  const allowed = settings.filter((setting) => ADDRESS_SETTING.test(setting));
  if (location.search && allowed.length < settings.length) history.replaceState(null, "", `?${allowed.join("&")}${location.hash}`);

  document.addEventListener("DOMContentLoaded", () => {
    document.querySelectorAll(".slides > section").forEach(IS_PRINTED ? addPages : addFragments);
    document.querySelectorAll("[data-lab]").forEach(announceLab);
    for (const quiz of document.querySelectorAll("[data-answer]"))
      quiz.querySelector(".lesson-options").children[quiz.dataset.answer].classList.add("is-right");
    const sizes = new ResizeObserver((entries) => entries.forEach(({ target }) => requestAnimationFrame(() => fit(target))));
    document.querySelectorAll(".exhibit").forEach((exhibit) => sizes.observe(exhibit));
    // A control that was clicked must not keep the keys that turn the slides.
    document.addEventListener("click", ({ detail }) => {
      if (detail && !document.activeElement.matches("select")) setTimeout(() => document.activeElement.blur());
    });
    Reveal.initialize({
      width: 1280,
      height: 720,
      margin: 0,
      maxScale: 4,
      center: false,
      controls: false,
      hash: true,
      slideNumber: "c/t",
      transition: "none",
      pdfSeparateFragments: false,
      scrollActivationWidth: null,
      keyboardCondition: (event) => !event.defaultPrevented,
      plugins: [RevealNotes],
    });
    // A preview loads the slide's first step, and would take the audience back there by reporting it.
    if (Reveal.getConfig().postMessageEvents) {
      Reveal.configure({ postMessageEvents: false });
      Reveal.on("ready", () => Reveal.configure({ postMessageEvents: true }));
    }
    const fitAll = () => document.querySelectorAll(".exhibit").forEach(fit);
    if (IS_PRINTED) return Reveal.on("pdf-ready", () => document.fonts.ready.then(fitAll));
    for (const event of ["ready", "slidechanged", "fragmentshown", "fragmenthidden"]) Reveal.on(event, showStep);
  });
})();
