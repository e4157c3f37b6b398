// The landing page: a Raft cluster whose leader the visitor can crash, and the arrows of the chapter map.

(() => {
  "use strict";

  /** Repeat each leader's last round of heartbeats until the visitor crashes it (see raft/study/landing.py). */
  function startCluster(place) {
    const player = globalThis.LessonPlayer.of(place.querySelector("figure"));
    if (!player) return;
    const { html, setText } = globalThis.LessonPlayer.elements;
    const { reigns, commentary } = JSON.parse(place.dataset.script);
    let current = 0;
    const isSteady = () => player.at >= reigns[current].heartbeat;
    const isLast = () => current === reigns.length - 1;

    function crashLeader() {
      if (!isSteady()) return;
      const next = isLast() ? reigns[0].heartbeat : reigns[current].end;
      player.pause();
      current = (current + 1) % reigns.length;
      player.scrub(next);
      player.start();
    }

    const crash = html("button", { type: "button", class: "landing-crash", onclick: crashLeader });
    const pause = html("button", { type: "button", class: "lp-quiet", onclick: () => player.toggle() });
    const status = html("p", { role: "status" });
    player.stageBox.before(html("div", { class: "landing-bar" }, crash, status, pause));
    place.classList.add("is-live");

    player.onchange = () => {
      const { leader, term, heartbeat, end } = reigns[current];
      if (player.at >= end - 1 && player.playing) {
        player.scrub(heartbeat);
        player.start();
        return;
      }
      const latest = commentary.findLast(([event]) => event <= player.at);
      setText(status, isSteady() ? `${leader} is the leader in term ${term}, and sends heartbeats.` : latest[1]);
      setText(crash, isLast() && isSteady() ? "Start again" : "Crash the leader");
      crash.setAttribute("aria-disabled", !isSteady()); // Not disabled, which would drop the keyboard focus.
      setText(pause, player.playing ? "Pause" : "Play");
    };
    // The player's own keys would leave the part of the recording that the visitor has reached.
    place.addEventListener("keydown", (event) => event.stopPropagation(), { capture: true });
    player.setSpeed(1.2);
    player.scrub(reigns[0].heartbeat);
    if (!matchMedia("(prefers-reduced-motion: reduce)").matches) player.start();
  }

  /** Draw a line from each prerequisite to its chapter, and emphasise those of the chapter under the pointer. */
  function startMap(map) {
    const { svg } = globalThis.LessonPlayer.elements;
    const chapters = new Map([...map.querySelectorAll("[data-chapter]")].map((link) => [link.dataset.chapter, link]));
    const edges = [...chapters.values()].flatMap((to) =>
      to.dataset.needs
        .split(" ")
        .filter((slug) => chapters.has(slug))
        .map((slug) => ({ from: chapters.get(slug), to, path: svg("path", {}) })),
    );
    map.prepend(svg("svg", { "aria-hidden": "true" }, ...edges.map((edge) => edge.path)));

    const middle = (link) => link.offsetTop + link.offsetHeight / 2;
    new ResizeObserver(() => {
      for (const { from, to, path } of edges) {
        const sameColumn = from.offsetLeft === to.offsetLeft;
        const x1 = from.offsetLeft + (sameColumn ? 0 : from.offsetWidth);
        const x2 = to.offsetLeft;
        const bend = sameColumn ? 16 : Math.max(14, (x2 - x1) / 2);
        const leaving = sameColumn ? x1 - bend : x1 + bend;
        path.setAttribute("d", `M${x1} ${middle(from)}C${leaving} ${middle(from)} ${x2 - bend} ${middle(to)} ${x2} ${middle(to)}`);
      }
    }).observe(map);

    function select(chosen) {
      const needed = edges.filter((edge) => edge.to === chosen);
      map.classList.toggle("has-selection", needed.length > 0);
      for (const edge of edges) edge.path.classList.toggle("is-needed", needed.includes(edge));
      for (const link of chapters.values())
        link.classList.toggle(
          "is-needed",
          needed.some((edge) => edge.from === link),
        );
    }
    for (const name of ["pointerover", "focusin"])
      map.addEventListener(name, (event) => select(event.target.closest("[data-chapter]")));
    for (const name of ["pointerleave", "focusout"]) map.addEventListener(name, () => select(null));
  }

  window.addEventListener("load", () => {
    document.querySelectorAll(".landing-cluster").forEach(startCluster);
    document.querySelectorAll(".chapter-map").forEach(startMap);
  });
})();
