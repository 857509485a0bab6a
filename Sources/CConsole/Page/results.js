// The outputs of the last script: grids, charts, plans, texts and errors.

import { counted, download, html, svg } from "./dom.js";
import { Grid } from "./grid.js";

const shapes = new Set(["svg", "rect", "line", "path", "polyline", "polygon", "circle", "text"]);
const shapeAttributes =
  /^(?:[xy][12]?|c[xy]|[rd]|points|width|height|viewBox|transform|text-anchor|font-size|(?:fill|stroke)(?:-\w+)?)$/;
/** The parsed document is never shown: `shape` copies its shapes and texts. */
const chartPolicy = window.trustedTypes?.createPolicy("chart", { createHTML: (text) => text });

function shape(element) {
  const attributes = [...element.attributes].filter(({ name }) => shapeAttributes.test(name));
  const children = [...element.children].filter(({ localName }) => shapes.has(localName)).map(shape);
  const content = element.localName === "text" ? element.textContent : children;
  return svg(element.localName, Object.fromEntries(attributes.map(({ name, value }) => [name, value])), content);
}

function chart(text) {
  const root = new DOMParser().parseFromString(chartPolicy?.createHTML(text) ?? text, "image/svg+xml").documentElement;
  if (root.localName !== "svg") return html("p", { class: "bad" }, "The chart cannot be drawn.");
  const picture = shape(root);
  picture.setAttribute("role", "img");
  picture.setAttribute("aria-label", `Chart: ${picture.querySelector("text")?.textContent ?? ""}`);
  const save = html(
    "button",
    { class: "quiet", click: () => download("chart.svg", [text], "image/svg+xml") },
    "Save as SVG",
  );
  return html("figure", { class: "chart" }, picture, save);
}

/** The steps in the text of `explain`; null for any other text. */
function planSteps(text) {
  const [heading, ...lines] = text.trimEnd().split("\n");
  if (!/^step +rows +time +memory$/.test(heading.trimEnd())) return null;
  return lines.map((line) => {
    const [, branches, rest] = line.match(/^([│├└─ ]*)([^]*)$/);
    const [, name, rows, time, memory, note] =
      rest.match(/^(.*?) {2,}(?:(\d+) +)?([\d.]+) ms +(-?[\d.]+) MB *(.*)$/) ?? [];
    const [title, ...notes] = rest.split(/ {2,}/);
    const step = name === undefined ? { name: title, note: notes.join(" ") } : { name, rows, time, memory, note };
    return { ...step, depth: branches.length / 3, children: [] };
  });
}

function plan(steps) {
  const longest = Math.max(...steps.map(({ time }) => Number(time ?? 0)), 0.001);
  const root = { depth: -1, children: [] };
  const path = [root];
  for (const step of steps) {
    while (path.at(-1).depth >= step.depth) path.pop();
    path.at(-1).children.push(step);
    path.push(step);
  }
  function node({ name, rows, time, memory, note, children }) {
    const bar = html("i");
    bar.style.width = `${(100 * Number(time ?? 0)) / longest}%`;
    const cells = [
      html("span", { class: "name" }, html("code", {}, name), note && html("small", {}, note)),
      html("span", {}, rows && counted(Number(rows), "row")),
      html("span", {}, memory && `${memory} MB`),
      html("span", {}, time && `${time} ms`),
      html("span", { class: "meter" }, bar),
    ];
    if (!children.length) return html("li", {}, html("div", { class: "step" }, cells));
    const summary = html("summary", { class: "step" }, cells);
    return html("li", {}, html("details", { open: true }, summary, html("ul", {}, children.map(node))));
  }
  return html("ul", { class: "plan", "aria-label": "Plan" }, root.children.map(node));
}

export class Results {
  #grids = [];
  /** Whether the view still shows an earlier script. */
  #isOld = false;
  #isRefresh = false;

  constructor(connection, element) {
    this.connection = connection;
    this.element = element;
    new ResizeObserver(() => this.#fit()).observe(element);
  }

  get isSaving() {
    return this.#grids.some((grid) => grid.isSaving);
  }

  #fit() {
    if (this.element.hidden) return;
    this.element.style.setProperty("--view-height", `${this.element.clientHeight}px`);
    for (const grid of this.#grids) grid.fit(this.element.clientHeight);
  }

  /** The old outputs stay until the first new one comes. A refresh keeps the position and order of its grid. */
  begin(isRefresh) {
    this.#isOld = true;
    this.#isRefresh = isRefresh;
    this.element.classList.toggle("old", !isRefresh);
  }

  #append(node) {
    if (this.#isOld) this.element.replaceChildren();
    if (this.#isOld) this.#grids = [];
    this.#isOld = false;
    this.element.classList.remove("old");
    this.element.append(node);
    // One scroll for each frame, however many prints come.
    cancelAnimationFrame(this.scrolling);
    if (!this.#isRefresh)
      this.scrolling = requestAnimationFrame(() => (this.element.scrollTop = this.element.scrollHeight));
  }

  add(output) {
    const last = this.#isOld ? null : this.element.lastElementChild;
    if (output.kind === "grid") return this.#addGrid(output);
    if (output.kind === "chart") return this.#append(chart(output.svg));
    if (output.kind === "omitted") {
      return this.#append(html("p", { class: "warn" }, `Not shown: ${counted(output.count, "more output")}.`));
    }
    const steps = planSteps(output.text);
    if (steps) return this.#append(plan(steps));
    if (output.kind !== "print" || last?.className !== "print")
      return this.#append(html("pre", { class: output.kind }, output.text));
    last.append(`\n${output.text}`);
    this.#append(last);
  }

  #addGrid(output) {
    const old = this.#grids.at(-1);
    if (this.#isOld && this.#isRefresh && old?.element === this.element.lastElementChild && old.hasColumnsOf(output)) {
      while (old.element.previousSibling) old.element.previousSibling.remove();
      this.#isOld = false;
      this.#grids = [old];
      return old.update(output);
    }
    const grid = new Grid(this.connection, output);
    this.#append(grid.element);
    this.#grids.push(grid);
    grid.fit(this.element.clientHeight);
  }

  /** `locate` selects the error in the editor; it is null for an error that is elsewhere. */
  addError({ kind, message, rendered }, locate) {
    const title = kind === "interrupted" ? "Stopped" : `${kind[0].toUpperCase()}${kind.slice(1)} error`;
    const link = locate && html("button", { class: "quiet", click: locate }, "Show in the editor");
    const heading = html("div", {}, html("b", {}, title), link);
    this.#append(html("div", { class: "failure", role: "alert" }, heading, html("pre", {}, rendered ?? message)));
  }

  end() {
    if (this.#isOld) this.#append(html("p", { class: "done" }, "Done. The script has no output."));
  }

  get endsWithValue() {
    return this.element.lastElementChild?.matches(".grid, .chart, .text") ?? false;
  }
}
