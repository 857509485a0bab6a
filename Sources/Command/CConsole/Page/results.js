// The outputs of the last script: grids, charts, plans, texts, notices and errors.

import { Chart } from "./chart.js";
import { counted, html } from "./dom.js";
import { TableView } from "./table.js";

/** The notices, and prints of handlers, that the view keeps. */
const messagesMax = 500;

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
  /** The tables and charts, which follow the size of the view. */
  #views = [];
  /** Whether the view still shows an earlier script. */
  #isOld = false;
  #isRefresh = false;

  /** `onZoom` is called when the user zooms into a chart. */
  constructor(connection, element, onZoom) {
    Object.assign(this, { connection, element, onZoom });
    new ResizeObserver(() => this.#fit()).observe(element);
  }

  get isSaving() {
    return this.#views.some(({ grid }) => grid?.isSaving);
  }

  /** The size in pixels at which a chart fills the view, below a line of buttons. */
  get chartSize() {
    const { offsetWidth, offsetHeight } = this.element;
    return { width: offsetWidth - 32, height: Math.min(offsetHeight - 64, offsetWidth) };
  }

  #fit() {
    if (this.element.hidden) return;
    this.element.style.setProperty("--view-height", `${this.element.clientHeight}px`);
    for (const view of this.#views) view.fit(this.element.clientHeight);
  }

  /** The old outputs stay until the first new one comes. A refresh keeps the position and order of its grid. */
  begin(isRefresh) {
    this.#isOld = true;
    this.#isRefresh = isRefresh;
    this.element.classList.toggle("old", !isRefresh);
  }

  #append(node) {
    // A notice comes only once, so a refresh leaves it there.
    const messages = this.#isOld && this.#isRefresh ? this.#messages : [];
    if (this.#isOld) this.element.replaceChildren();
    if (this.#isOld) this.#views = [];
    this.#isOld = false;
    this.element.classList.remove("old");
    this.element.append(node, ...messages);
    // One scroll for each frame, however many prints come.
    cancelAnimationFrame(this.scrolling);
    if (!this.#isRefresh)
      this.scrolling = requestAnimationFrame(() => (this.element.scrollTop = this.element.scrollHeight));
  }

  get #messages() {
    return [...this.element.querySelectorAll(":scope > .message")];
  }

  get #lastOutput() {
    return [...this.element.children].findLast((child) => !child.matches(".message"));
  }

  /** Adds a notice or the print of a handler, during a script or after it. */
  addMessage({ kind, text }) {
    const node = html("pre", { class: `message ${kind}`, role: "status" }, text.replace(/^weir: /, ""));
    if (this.#isOld && !this.#isRefresh) return this.#append(node);
    const { scrollTop, clientHeight, scrollHeight } = this.element;
    this.element.append(node);
    if (this.#messages.length > messagesMax) (this.element.querySelector(".background") ?? this.#messages[0]).remove();
    if (scrollTop + clientHeight >= scrollHeight - 2) this.element.scrollTop = this.element.scrollHeight;
  }

  add(output) {
    if (output.kind === "notice" || output.kind === "background") return this.addMessage(output);
    const last = this.#isOld ? null : this.element.lastElementChild;
    if (output.kind === "grid") return this.#addGrid(output);
    if (output.kind === "chart") return this.#addView(new Chart(this.connection, output, this));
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
    const old = this.#views.at(-1);
    if (this.#isOld && this.#isRefresh && old?.grid?.hasColumnsOf(output) && old.element === this.#lastOutput) {
      for (const node of this.element.querySelectorAll(":scope > :not(.message)"))
        if (node !== old.element) node.remove();
      this.#isOld = false;
      this.#views = [old];
      return old.update(output);
    }
    this.#addView(new TableView(this.connection, output, this));
  }

  #addView(view) {
    this.#append(view.element);
    this.#views.push(view);
    view.fit(this.element.clientHeight);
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
    return this.#lastOutput?.matches(".rows, .chart, .text") ?? false;
  }
}
