/**
 * The entry point of lab.js, which must be loaded after player.js. It sets
 * `globalThis.LessonLab` and mounts every `.lesson-lab`. Text from Python, links and files
 * enters the page only as text.
 */

import { render } from "./notebook.js";
import { labOf, mount } from "./page.js";

globalThis.LessonLab = { render, mount, of: labOf };

// In a notebook, a stored lab has no Python behind it, and remains a still picture.
const mountAll = () => document.querySelectorAll(".lesson-lab:not(.jp-OutputArea *)").forEach(mount);
if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", mountAll);
else mountAll();
