// A table of any length. The page has only its visible rows, and fetches the pages that hold them.

import { clamp, counted, download, grouped, html, isTemporal, stored } from "./dom.js";

const rowHeight = 26;
/** Browsers limit the height of an element. Beyond this one, a pixel of the scroll bar stands for more of a row. */
const scrollHeightMax = 4_000_000;
const pagesKept = 40;
const columnLettersMax = 48;

const letters = (text) => text.length + (text.match(/[\u2e80-\ud7ff\uff00-\uff60]/g)?.length ?? 0);

export class Grid {
  #first = 0;
  #visibleCount = 0;
  #sort = null;
  #pages = new Map();
  #isFetching = false;
  #failure = "";
  /** The position that the grid itself gave the scroll bar. */
  #ownScrollTop = 0;
  #wheelRest = 0;

  constructor(connection, output) {
    this.connection = connection;
    this.body = html("tbody");
    this.head = html("tr");
    this.table = html("table", {}, html("thead", {}, this.head), this.body);
    this.track = html("div", { class: "track" }, this.table);
    this.scroller = html("div", { class: "scroller", tabindex: 0, role: "group", "aria-label": "Rows" }, this.track);
    this.scroller.addEventListener("scroll", () => this.#didScroll());
    this.scroller.addEventListener("wheel", (event) => this.#wheel(event), { passive: false });
    this.scroller.addEventListener("keydown", (event) => this.#press(event));
    this.note = html("span");
    this.saving = html("button", { class: "quiet", click: () => this.#save() }, "Save as CSV");
    const change = ({ target }) => stored.set("isoTimes", target.checked);
    this.isoTimes = html("input", { type: "checkbox", checked: stored.get("isoTimes", false), change });
    const hasTimes = output.columns.some(({ type }) => isTemporal(type));
    const option = hasTimes && html("label", { title: "Save dates as 2024-03-15" }, this.isoTimes, "ISO 8601");
    const caption = html("figcaption", {}, this.note, option, this.saving);
    this.element = html("figure", { class: "grid" }, this.scroller, caption);
    this.widths = output.columns.map(({ name, type }) => Math.max(letters(name) + 2, type.length, 4));
    this.head.append(html("th", { class: "index", "aria-label": "Row" }));
    this.head.append(...output.columns.map((column, index) => this.#heading(column, index)));
    this.update(output);
  }

  #heading({ name, type, isNumeric }, index) {
    const button = html("button", { title: `Sort by ${name}`, click: () => this.#sortBy(index) });
    button.append(html("b", {}, name), html("small", {}, type));
    return html("th", { class: isNumeric && "numeric", scope: "col" }, button);
  }

  hasColumnsOf(output) {
    return JSON.stringify(output.columns) === JSON.stringify(this.output.columns);
  }

  /** Shows another result with the same columns, at the same position and in the same order. */
  update(output) {
    this.output = output;
    this.#pages = new Map(this.#sort ? [] : [[0, output.rows]]);
    this.#failure = "";
    this.fit(this.height ?? 0);
  }

  /** Shows as many rows as fit into a height in pixels. */
  fit(height) {
    this.height = height;
    this.#visibleCount = Math.min(this.output.rowCount, Math.max(3, Math.floor((height - 124) / rowHeight)));
    this.table.setAttribute("aria-rowcount", this.output.rowCount + 1);
    this.table.style.height = `${this.#viewHeight}px`;
    this.track.style.height = `${this.#viewHeight + this.#scrollRange}px`;
    this.#moveTo(this.#first);
  }

  get #viewHeight() {
    return 40 + this.#visibleCount * rowHeight;
  }

  get #firstMax() {
    return this.output.rowCount - this.#visibleCount;
  }

  get #scrollRange() {
    return Math.min(scrollHeightMax, this.#firstMax * rowHeight);
  }

  #moveTo(row) {
    this.#first = clamp(row, 0, this.#firstMax);
    this.#draw();
    this.scroller.scrollTop = (this.#first / Math.max(1, this.#firstMax)) * this.#scrollRange;
    this.#ownScrollTop = this.scroller.scrollTop;
  }

  #didScroll() {
    if (this.scroller.scrollTop === this.#ownScrollTop) return;
    this.#ownScrollTop = this.scroller.scrollTop;
    const share = this.#ownScrollTop / Math.max(1, this.#scrollRange);
    this.#first = clamp(Math.round(share * this.#firstMax), 0, this.#firstMax);
    this.#draw();
  }

  /** The wheel moves by rows, however many a pixel of the scroll bar stands for. */
  #wheel(event) {
    const isAtEnd = this.#first === (event.deltaY < 0 ? 0 : this.#firstMax);
    if (isAtEnd || event.ctrlKey || event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY)) return;
    event.preventDefault();
    this.#wheelRest += event.deltaMode ? event.deltaY : event.deltaY / rowHeight;
    const rows = Math.trunc(this.#wheelRest);
    this.#wheelRest -= rows;
    this.#moveTo(this.#first + rows);
  }

  #press(event) {
    const page = this.#visibleCount;
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, End: Infinity, Home: -Infinity }[
      event.key
    ];
    if (!step) return;
    event.preventDefault();
    this.#moveTo(this.#first + step);
  }

  /** Goes from ascending to descending to the order of the result. */
  #sortBy(column) {
    const old = this.#sort?.column === column ? this.#sort : null;
    this.#sort = old?.isDescending ? null : { column, isDescending: old !== null };
    [...this.head.children].slice(1).forEach((heading, index) => {
      const order = this.#sort?.isDescending ? "descending" : "ascending";
      heading.setAttribute("aria-sort", this.#sort?.column === index ? order : "none");
    });
    this.#first = 0;
    this.update(this.output);
  }

  #draw() {
    const { columns, rowCount, pageRows } = this.output;
    const numbers = Array.from({ length: this.#visibleCount }, (_, index) => this.#first + index);
    const rows = numbers.map((number) => this.#pages.get(Math.floor(number / pageRows))?.[number % pageRows]);
    const missing = numbers.find((_, index) => !rows[index]);
    if (missing !== undefined) this.#fetch(Math.floor(missing / pageRows));
    const cell = (text, index) => {
      this.widths[index] = clamp(
        letters(text ?? ""),
        this.widths[index],
        Math.max(this.widths[index], columnLettersMax),
      );
      const classes = `${columns[index].isNumeric ? "numeric" : ""} ${text === null ? "null" : ""}`;
      return html("td", { class: classes, title: text?.length > columnLettersMax / 2 && text }, text);
    };
    const line = (number, index) =>
      html(
        "tr",
        { "aria-rowindex": number + 2 },
        html("td", { class: "index" }, grouped(number + 1)),
        (rows[index] ?? columns.map(() => "")).map(cell),
      );
    // The old rows stay until the new ones have come, which does not flicker.
    const isWaiting = missing !== undefined && this.body.children.length === numbers.length && !this.#failure;
    this.table.setAttribute("aria-busy", missing !== undefined && !this.#failure);
    if (!isWaiting) this.body.replaceChildren(...numbers.map(line));
    const widths = [grouped(rowCount).length, ...this.widths];
    widths.forEach((width, index) => (this.head.children[index].style.width = `calc(${width}ch + 24px)`));
    this.track.style.width = `calc(${widths.reduce((sum, width) => sum + width)}ch + ${24 * widths.length}px)`;
    this.scroller.style.height = `${this.#viewHeight}px`;
    const scrollBar = this.scroller.offsetHeight - this.scroller.clientHeight;
    this.scroller.style.height = `${this.#viewHeight + scrollBar}px`;
    this.note.className = this.#failure ? "bad" : "";
    this.note.textContent = this.#failure || `${counted(rowCount, "row")} × ${counted(columns.length, "column")}`;
  }

  /** One page at a time: those that a fast scroll has passed are never asked for. */
  async #fetch(page) {
    if (this.#isFetching || this.#failure) return;
    const [pages, { result, pageRows }] = [this.#pages, this.output];
    this.#isFetching = true;
    try {
      pages.set(page, await this.connection.request("page", { result, offset: page * pageRows, sort: this.#sort }));
      if (pages.size > Math.max(pagesKept, this.#visibleCount + 2)) pages.delete(pages.keys().next().value);
    } catch (error) {
      if (pages === this.#pages) this.#failure = error.message;
    }
    this.#isFetching = false;
    this.#draw();
  }

  get isSaving() {
    return this.saving.disabled;
  }

  async #save() {
    const [{ result, rowCount }, sort, isoTimes] = [this.output, this.#sort, this.isoTimes.checked];
    const parts = [];
    let isASCII = true;
    this.saving.disabled = true;
    try {
      let offset = 0;
      do {
        this.saving.textContent = `Saving… ${Math.floor((100 * offset) / Math.max(1, rowCount))} %`;
        const { text, end } = await this.connection.request("csv", { result, offset, sort, isoTimes });
        isASCII &&= !/[^\0-\x7f]/.test(text);
        parts.push(new Blob([text]));
        offset = end;
      } while (offset < rowCount);
      // The mark tells spreadsheets that the file is UTF-8.
      download("result.csv", isASCII ? parts : ["\ufeff", ...parts], "text/csv");
    } catch (error) {
      this.note.className = "bad";
      this.note.textContent = `Nothing was saved: ${error.message}`;
    }
    this.saving.disabled = false;
    this.saving.textContent = "Save as CSV";
  }
}
