// The lines of the chapter map.

(() => {
  "use strict";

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
    document.querySelectorAll(".chapter-map").forEach(startMap);
  });
})();
