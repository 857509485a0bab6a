// The list of variables and tables beside the editor.

import { byId, compact, counted, html } from "./dom.js";

const describe = ({ kind, rowCount }) => (rowCount === undefined ? kind : `${kind}, ${counted(rowCount, "row")}`);

/** A text that is equal for catalogs that differ only in the sizes of their tables. */
const withoutCounts = (content) =>
  JSON.stringify(content, (key, value) => (key === "rowCount" || (key === "size" && / x /.test(value)) ? 0 : value));

export class Catalog {
  #content = null;
  #isSlow = false;
  /** The sources of the tables whose columns are shown. */
  #opened = new Set();
  /** The sources of the super tables whose child tables are shown. */
  #unfolded = new Set();
  /** The columns and row counts that a query has found, by source. */
  #queried = new Map();
  /** By source: the elements that show a row count. */
  #counters = new Map();
  /** When the last catalog came, and the earliest time at which `follow` asks for another. */
  #time = 0;
  #nextTime = 0;

  /** `show` runs a script, `insert` types a name into the editor, and `onLoad` gets each new catalog. */
  constructor(connection, { show, insert, onLoad }) {
    Object.assign(this, { connection, show, insert, onLoad });
    byId("catalog-filter").addEventListener("input", () => this.#draw());
    byId("catalog-reload").addEventListener("click", () => this.load());
    byId("catalog").addEventListener("keydown", (event) => this.#press(event));
  }

  /** Follows a script. A catalog that takes long would hold up the next script, so only its button reads it again. */
  update() {
    if (!this.#isSlow) this.load();
    else byId("catalog-reload").classList.add("due");
  }

  /** Follows the rows that arrive. It takes at most a twentieth of the session's time. */
  async follow() {
    if (this.#content && !this.#isSlow && performance.now() >= this.#nextTime) await this.load(true);
  }

  /** The rows of the time-series table `database.table`, and the time of that count; undefined if it is not listed. */
  count(qualifiedName) {
    for (const { name, tables } of this.#content?.groups ?? []) {
      const table =
        qualifiedName.startsWith(`${name}.`) && tables.find((one) => `${name}.${one.name}` === qualifiedName);
      if (table && table.rowCount !== undefined) return { count: table.rowCount, time: this.#time };
    }
  }

  /** The tables of databases that accept rows, as `{database, table}`. */
  get storedTables() {
    return (this.#content?.groups ?? [])
      .filter(({ isDatabase }) => isDatabase)
      .flatMap(({ name: database, tables }) =>
        tables.filter(({ kind }) => !kind.startsWith("virtual")).map(({ name }) => ({ database, table: name })),
      );
  }

  async load(isFollowing = false) {
    const [start, before] = [performance.now(), withoutCounts(this.#content)];
    byId("catalog-reload").classList.remove("due");
    try {
      this.#content = await this.connection.request("catalog");
    } catch (error) {
      this.#content = null;
      return byId("catalog").replaceChildren(html("p", { class: "bad" }, error.message));
    }
    const isLarge = this.#content.groups.some(({ tables, count }) => count > tables.length);
    this.#isSlow = isLarge && performance.now() - start > 1000;
    this.#time = performance.now();
    this.#nextTime = this.#time + Math.min(20 * (this.#time - start), 60_000);
    // New buttons would lose a click that has begun.
    if (isFollowing && withoutCounts(this.#content) === before) return this.#drawCounts();
    this.#draw();
    this.onLoad(this.#content);
  }

  #drawCounts() {
    for (const table of this.#content.groups.flatMap(({ tables }) => tables)) {
      const { button, line } = this.#counters.get(table.source) ?? {};
      if (!button || table.rowCount === undefined) continue;
      button.title = line.textContent = describe(table);
      button.lastChild.textContent = compact(table.rowCount);
    }
  }

  #press(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const buttons = [...byId("catalog").querySelectorAll("button")];
    if (!step) return;
    event.preventDefault();
    buttons[buttons.indexOf(document.activeElement) + step]?.focus();
  }

  #draw() {
    if (!this.#content) return;
    const { groups, variables, functions, failures } = this.#content;
    this.#counters.clear();
    const word = byId("catalog-filter").value.toLowerCase();
    const matches = (name) => name.toLowerCase().includes(word);
    const section = (name, items, note) =>
      items.length > 0 && [html("h2", { title: name }, name), html("ul", {}, items), note];
    const sources = new Set(groups.flatMap(({ tables }) => tables.map(({ source }) => source)));
    const nodes = [
      ...groups.map(({ name, tables, count }) => {
        const found = tables.filter(
          (table) => matches(`${name}.${table.name}`) || table.columns.some((column) => matches(column.name)),
        );
        const rest = count > tables.length && html("p", {}, `and ${counted(count - tables.length, "more table")}`);
        // A child table stands alone if the filter or a privilege hides its super table.
        const names = new Set(found.map((table) => table.name));
        const children = (table) => found.filter(({ parent }) => parent === table.name);
        const roots = found.filter(({ parent }) => !names.has(parent));
        return section(
          name,
          roots.map((table) => [this.#table(table), this.#children(table, children(table), Boolean(rest))]),
          rest,
        );
      }),
      section(
        "Variables",
        variables.filter(({ name }) => !sources.has(name) && matches(name)).map((variable) => this.#variable(variable)),
      ),
      section(
        "Functions",
        functions.filter(matches).map((signature) => this.#function(signature)),
      ),
      failures.map((text) => html("p", { class: "bad" }, text)),
    ]
      .flat()
      .filter(Boolean);
    const focused = document.activeElement?.dataset?.key;
    const nothing = html("p", {}, word ? "Nothing has this name." : "Your tables and variables will be listed here.");
    byId("catalog").replaceChildren(...(nodes.length ? nodes : [nothing]));
    if (focused)
      [...byId("catalog").querySelectorAll("button")].find(({ dataset }) => dataset.key === focused)?.focus();
  }

  #entry(key, attributes, name, note) {
    return html("button", { "data-key": key, ...attributes }, html("span", {}, name), html("small", {}, note));
  }

  /** The fold with the child tables of a super table. `isPartial` is true if the catalog leaves out some tables. */
  #children({ source }, children, isPartial) {
    if (!children.length) return null;
    const isOpen = this.#unfolded.has(source);
    const click = () => {
      if (!this.#unfolded.delete(source)) this.#unfolded.add(source);
      this.#draw();
    };
    const text = `${isPartial ? "at least " : ""}${counted(children.length, "child table")}`;
    const button = this.#entry(`children ${source}`, { class: "fold", click, "aria-expanded": String(isOpen) }, text);
    const items = isOpen && children.map((child) => this.#table(child));
    return html("li", { class: "children" }, button, items && html("ul", {}, items));
  }

  #table(listed) {
    const { name, kind, source, rowCount, columns } = { ...listed, ...this.#queried.get(listed.source) };
    const isOpen = this.#opened.has(source);
    const click = () => {
      if (!this.#opened.delete(source)) this.#open(listed);
      this.#draw();
    };
    const title = describe({ kind, rowCount });
    const attributes = {
      class: /stream/i.test(kind) ? "table flowing" : /super/.test(kind) ? "table super" : "table",
      title,
      click,
      "aria-expanded": String(isOpen),
    };
    const column = (column) =>
      html(
        "li",
        {},
        this.#entry(`${source} ${column.name}`, { click: () => this.insert(column.name) }, column.name, column.type),
      );
    const button = this.#entry(source, attributes, name, rowCount === undefined ? "" : compact(rowCount));
    const line = html("li", { class: "kind" }, title);
    this.#counters.set(source, { button, line });
    return html("li", {}, button, isOpen && html("ul", {}, line, columns.map(column)));
  }

  /** Shows the first rows. The columns and the size of a wide or search table come from queries. */
  async #open({ source, firstRows, counting }) {
    this.#opened.add(source);
    const output = await this.show(firstRows);
    if (!counting || !output?.columns) return;
    try {
      const [count] = await this.connection.watch(counting);
      this.#queried.set(source, { columns: output.columns, rowCount: Number(count.n) });
      this.#draw();
    } catch (error) {
      byId("catalog").append(html("p", { class: "bad" }, error.message));
    }
  }

  #variable({ name, kind, size }) {
    const note = [kind.replace(/ (?:scalar|vector|systemObject)$/, ""), size && `[${size}]`].join("");
    return html(
      "li",
      {},
      this.#entry(name, { class: "variable", title: kind, click: () => this.show(name) }, name, note),
    );
  }

  #function(signature) {
    const click = () => this.insert(signature.split("(")[0]);
    return html("li", {}, this.#entry(signature, { class: "function", title: signature, click }, signature, ""));
  }
}
