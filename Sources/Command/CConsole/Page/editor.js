// The editor: a text area with invisible letters, over layers that draw the visible lines with colours and marks.
// So selection, undo, input methods and screen readers are the browser's own.

import { clamp, html } from "./dom.js";
import { spans, tokens } from "./syntax.js";

const lineHeight = 20;
const padding = { left: 8, top: 8 };
const indent = "    ";

export class Editor {
  #lineStarts = [0];
  /** Lists of `{from, to, kind, message}` by their origin: the language server, or the last run. */
  #marks = new Map();
  #ruler = document.createElement("canvas").getContext("2d");
  /** After Esc, Tab moves the focus and does not indent. */
  #releasesTab = false;

  constructor(root) {
    this.area = root.querySelector("textarea");
    this.gutter = root.querySelector(".gutter div");
    this.layers = [root.querySelector(".colours"), root.querySelector(".marks")];
    this.area.addEventListener("input", () => this.#didChange());
    this.area.addEventListener("scroll", () => this.draw());
    root.addEventListener("keydown", (event) => this.#press(event));
    new ResizeObserver(() => this.draw()).observe(this.area);
    this.#didChange();
  }

  get text() {
    return this.area.value;
  }

  get cursor() {
    return this.area.selectionEnd;
  }

  get selection() {
    return { from: this.area.selectionStart, to: this.area.selectionEnd };
  }

  /** The selection and the scroll position, for `open`. */
  get view() {
    return { ...this.selection, top: this.area.scrollTop };
  }

  /** Shows another text. Undo does not lead back to the former one. */
  open(text, view = { from: 0, to: 0, top: 0 }) {
    // Chromium keeps the steps of undo when the value is set, and drops them when the area leaves the page.
    const hadFocus = document.activeElement === this.area;
    this.area.parentNode.insertBefore(this.area, this.area.nextSibling);
    if (hadFocus) this.area.focus();
    this.area.value = text;
    this.area.setSelectionRange(view.from, view.to);
    this.area.scrollTop = view.top;
    this.#didChange();
  }

  /** The line and the column of an offset, from 0 and in UTF-16, as the language server counts. */
  position(offset) {
    const line = this.#lineStarts.findLastIndex((start) => start <= offset);
    return { line, character: offset - this.#lineStarts[line] };
  }

  lineStart(line) {
    return this.#lineStarts[Math.max(0, line)] ?? this.text.length;
  }

  lineEnd(line) {
    return line + 1 < this.#lineStarts.length ? this.#lineStarts[line + 1] - 1 : this.text.length;
  }

  line(line) {
    return this.text.slice(this.lineStart(line), this.lineEnd(line));
  }

  offset({ line, character }) {
    return Math.min(this.lineStart(line) + character, this.lineEnd(line));
  }

  /** Replaces a range as one step of undo. */
  replace(from, to, text) {
    this.area.focus();
    this.area.setSelectionRange(from, to);
    if (from === to && !text) return;
    if (document.execCommand(text ? "insertText" : "delete", false, text)) return;
    this.area.setRangeText(text, from, to, "end");
    this.area.dispatchEvent(new Event("input"));
  }

  select(from, to = from) {
    this.area.focus();
    this.area.setSelectionRange(from, to);
    const top = this.position(from).line * lineHeight;
    this.area.scrollTop = clamp(this.area.scrollTop, top + 3 * lineHeight - this.area.clientHeight, top);
  }

  mark(origin, marks) {
    // An error at the end of a line or of the text marks the letter before it.
    const visible = (mark) => {
      if (this.text.slice(mark.from, mark.to).trim()) return mark;
      const to = Math.max(1, this.text.slice(0, mark.from + 1).trimEnd().length);
      return { ...mark, from: to - 1, to };
    };
    this.#marks.set(origin, marks.map(visible));
    this.draw();
  }

  get marks() {
    return [...this.#marks.values()].flat().sort((a, b) => a.from - b.from);
  }

  // Geometry

  #width(text) {
    const style = getComputedStyle(this.area);
    this.#ruler.font = `${style.fontSize} ${style.fontFamily}`;
    const expand = (sum, part) => sum + " ".repeat(indent.length - (sum.length % indent.length)) + part;
    return this.#ruler.measureText(text.split("\t").reduce(expand)).width;
  }

  /** The point of the window below the letter at an offset. */
  pointBelow(offset) {
    const { line, character } = this.position(offset);
    const box = this.area.getBoundingClientRect();
    return {
      x: box.left + padding.left - this.area.scrollLeft + this.#width(this.line(line).slice(0, character)),
      y: box.top + padding.top - this.area.scrollTop + (line + 1) * lineHeight,
    };
  }

  /** The offset of the letter at a point of the window; null beside the text. */
  offsetAt(x, y) {
    const box = this.area.getBoundingClientRect();
    const line = Math.floor((y - box.top - padding.top + this.area.scrollTop) / lineHeight);
    const [text, left] = [this.line(line), x - box.left - padding.left + this.area.scrollLeft];
    if (line < 0 || left < 0 || left >= this.#width(text)) return null;
    let [low, high] = [0, text.length];
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (this.#width(text.slice(0, middle)) <= left) low = middle;
      else high = middle;
    }
    return this.lineStart(line) + low;
  }

  // Drawing

  #didChange() {
    this.#lineStarts = [0];
    for (const match of this.text.matchAll(/\n/g)) this.#lineStarts.push(match.index + 1);
    this.#marks.clear();
    this.draw();
  }

  draw() {
    const { scrollTop, scrollLeft, clientHeight } = this.area;
    const first = Math.max(0, Math.floor((scrollTop - padding.top) / lineHeight));
    const last = Math.min(this.#lineStarts.length, first + Math.ceil(clientHeight / lineHeight) + 2);
    const [text, start, end, marks] = [this.text, this.lineStart(first), this.lineStart(last), this.marks];
    const shift = first * lineHeight - scrollTop;
    [tokens(text, start, end), marks].forEach((ranges, index) => {
      this.layers[index].replaceChildren(spans(text, ranges, start, end));
      this.layers[index].style.transform = `translate(${-scrollLeft}px, ${shift}px)`;
    });
    const numbers = Array.from({ length: Math.max(0, last - first) }, (_, index) => {
      const line = first + index;
      const mark = marks.find(({ from }) => from >= this.lineStart(line) && from <= this.lineEnd(line));
      return html("div", { class: mark?.kind }, line + 1);
    });
    this.gutter.replaceChildren(...numbers);
    this.gutter.style.transform = `translateY(${shift}px)`;
  }

  // Keys

  #press(event) {
    const releasesTab = this.#releasesTab;
    if (event.key !== "Shift") this.#releasesTab = event.key === "Escape";
    if (event.defaultPrevented || event.isComposing || event.altKey) return;
    const hasControl = event.ctrlKey || event.metaKey;
    if (event.key === "Tab" && !hasControl && !releasesTab) this.#tab(event.shiftKey);
    else if (event.key === "Enter" && !hasControl) this.#breakLine();
    else if (event.key === "/" && hasControl) this.#toggleComments();
    else return;
    event.preventDefault();
  }

  #breakLine() {
    const { from, to } = this.selection;
    const before = this.text.slice(this.lineStart(this.position(from).line), from);
    this.replace(from, to, "\n" + before.match(/^[ \t]*/)[0] + (/\{\s*$/.test(before) ? indent : ""));
    this.select(this.cursor);
  }

  #tab(isBack) {
    const { from, to } = this.selection;
    if (from === to && !isBack) return this.replace(from, to, indent);
    this.#changeLines((lines) => lines.map((line) => (isBack ? line.replace(/^(?: {1,4}|\t)/, "") : indent + line)));
  }

  #toggleComments() {
    this.#changeLines((lines) => {
      const areComments = lines.every((line) => /^\s*(?:\/\/|$)/.test(line));
      return lines.map((line) => (areComments ? line.replace(/\/\/ ?/, "") : `// ${line}`));
    });
  }

  #changeLines(change) {
    const { from, to } = this.selection;
    const start = this.lineStart(this.position(from).line);
    const end = this.lineEnd(this.position(Math.max(from, to - 1)).line);
    const text = change(this.text.slice(start, end).split("\n")).join("\n");
    this.replace(start, end, text);
    if (from < to) this.area.setSelectionRange(start, start + text.length);
  }
}
