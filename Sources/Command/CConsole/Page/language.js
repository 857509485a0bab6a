// The client of the language server: errors while typing, completion, signatures and help.

import { RequestError } from "./connection.js";
import { byId, clamp, html } from "./dom.js";
import { coloured } from "./syntax.js";

const textDocument = { uri: "untitled:editor" };
const itemKinds = { 2: "ƒ", 3: "ƒ", 5: "c", 6: "v", 7: "C", 9: "m", 10: "p", 14: "k", 21: "π", 22: "t" };
const itemsMax = 200;
const commandLine = /^\.(?:help|search|manual|tables|databases|schema)\b(?!\().*/gm;
const isName = (name) => /^[\p{L}][\p{L}\d_]*$/u.test(name);

/**
 * One line of script that declares the names of the session. The server sees it before the editor's text, so that it
 * knows the variables of earlier runs and the columns of their tables.
 */
function declarations(catalog, text) {
  if (!catalog) return "";
  const names = [...catalog.shared, ...catalog.variables.map(({ name }) => name)];
  const values = new Map(names.map((name) => [name, "0"]));
  for (const { source, columns } of catalog.groups.flatMap(({ tables }) => tables)) {
    const list = columns.filter(({ name }) => isName(name)).map(({ name }) => JSON.stringify(name));
    const types = columns.filter(({ name }) => isName(name)).map(({ type }) => type.match(/^\w+/)[0]);
    if (values.has(source) && list.length) values.set(source, `table(1:0, [${list}], [${types}])`);
  }
  const defined = new Set([...text.matchAll(/\b(?:defg?|class|const)\s+([\p{L}\d_]+)/gu)].map((match) => match[1]));
  const isNew = (name) => isName(name) && !defined.has(name);
  const functions = catalog.functions.filter((signature) => isNew(signature.split("(")[0]));
  return [
    ...[...values].filter(([name]) => isNew(name)).map(([name, value]) => `${name} = ${value};`),
    ...functions.map((signature) => `def ${signature.replace(/\[([^\]]*)\]/g, "$1=NULL")} {};`),
    catalog.database && isName(catalog.database) ? `use ${catalog.database};` : "",
  ].join(" ");
}

/** The nodes for the Markdown of the server, which has paragraphs, code blocks and code in backquotes. */
function helpNodes(markdown) {
  return markdown.split(/^```.*$/m).flatMap((part, index) => {
    if (index % 2) return [html("pre", {}, coloured(part.trim()))];
    const words = (text) => text.split("`").map((piece, at) => (at % 2 ? html("code", {}, piece) : piece));
    return part
      .split("\n\n")
      .filter((text) => text.trim())
      .map((text) => html("p", {}, words(text)));
  });
}

function showAt(popup, { x, y }) {
  popup.hidden = false;
  popup.style.left = `${clamp(x, 4, innerWidth - popup.offsetWidth - 4)}px`;
  popup.style.top = `${y + popup.offsetHeight > innerHeight ? Math.max(0, y - 20 - popup.offsetHeight) : y}px`;
}

export class Language {
  #catalog = null;
  /** The text that the server has; null before the first message of a connection. */
  #sent = null;
  #isStarted = false;
  #version = 0;
  #timers = {};
  /** The open list of completions: `{items, index, from, isChosen}`. */
  #menu = null;
  #isCompleting = false;
  /** Grows with each key and click, so that late answers open no popup. */
  #turn = 0;

  constructor(connection, editor) {
    this.connection = connection;
    this.editor = editor;
    const area = editor.area;
    area.addEventListener("input", (event) => this.#didType(event));
    area.addEventListener("keydown", (event) => this.#press(event));
    area.addEventListener("mousemove", (event) => {
      byId("hover").hidden = true;
      if (!event.buttons) this.#later("hover", 400, () => this.#hover(editor.offsetAt(event.clientX, event.clientY)));
    });
    addEventListener("resize", () => this.close());
    area.addEventListener("mouseleave", () => clearTimeout(this.#timers.hover));
    for (const name of ["blur", "mousedown", "wheel"])
      area.addEventListener(name, () => this.close(), { passive: true });
    for (const name of ["keyup", "click"])
      area.addEventListener(name, () => this.#later("hint", 120, () => this.#hint()));
  }

  start() {
    this.#isStarted = true;
  }

  /** Ends the requests until the next connection, whose server does not have the text. */
  stop() {
    this.#sent = null;
    this.#isStarted = false;
  }

  setCatalog(catalog) {
    this.#catalog = catalog;
    this.check();
  }

  /** Asks for the marks of the editor's text. */
  check() {
    this.#later("check", 0, () => this.#ask());
  }

  #later(name, milliseconds, action) {
    clearTimeout(this.#timers[name]);
    this.#timers[name] = setTimeout(action, milliseconds);
  }

  #at(offset) {
    const { line, character } = this.editor.position(offset);
    return { textDocument, position: { line: line + 1, character } };
  }

  /** Sends the text if it has changed, and then a request. Returns null without an answer for the present text. */
  async #ask(method, params) {
    if (!this.#isStarted) return null;
    const own = this.editor.text;
    // A dot command is no script, and gets no marks.
    const text = `${declarations(this.#catalog, own)}\n${own.replace(commandLine, "")}`;
    const version = ++this.#version;
    const messages = [];
    if (this.#sent === null) {
      messages.push({ id: 0, method: "initialize", params: {} });
      messages.push({ method: "textDocument/didOpen", params: { textDocument: { ...textDocument, version, text } } });
    } else if (text !== this.#sent || !method) {
      const change = { textDocument: { ...textDocument, version }, contentChanges: [{ text }] };
      messages.push({ method: "textDocument/didChange", params: change });
    }
    this.#sent = text;
    if (method) messages.push({ id: 1, method, params });
    try {
      const answers = await this.connection.request("language", { messages });
      if (own !== this.editor.text) return null;
      const published = answers.findLast((answer) => answer.method === "textDocument/publishDiagnostics");
      if (published) this.#mark(published.params.diagnostics);
      return answers.find((answer) => answer.id === 1)?.result ?? null;
    } catch (error) {
      // The header shows a lost connection.
      if (error instanceof RequestError) return null;
      throw error;
    }
  }

  #mark(diagnostics) {
    const offset = ({ line, character }) => this.editor.offset({ line: line - 1, character });
    const marks = diagnostics
      .filter(({ range }) => range.start.line > 0)
      .map(({ range, severity, message }) => ({
        from: offset(range.start),
        to: offset(range.end),
        kind: { 1: "error", 4: "hint" }[severity] ?? "warning",
        message,
      }));
    // A hint about unreachable code must not cover the errors in it.
    const covers = (hint) => marks.some(({ from, kind }) => kind !== "hint" && from >= hint.from && from < hint.to);
    // The word that is being completed is not wrong yet.
    const isOpen = ({ to }) => this.#isCompleting && to === this.editor.cursor;
    this.editor.mark(
      "language",
      marks.filter((mark) => !isOpen(mark) && !(mark.kind === "hint" && covers(mark))),
    );
    this.#later("hint", 0, () => this.#hint());
  }

  #didType(event) {
    this.#later("check", 500, () => {
      this.#isCompleting = this.#menu !== null;
      this.#ask();
    });
    const before = this.editor.text.slice(Math.max(0, this.editor.cursor - 64), this.editor.cursor);
    const isTyped = event.inputType === "insertText" && event.data?.length === 1;
    const isWanted = isTyped || (this.#menu && event.inputType === "deleteContentBackward");
    if (!isWanted || !/(?<![\p{L}\d_])\p{L}[\p{L}\d_]*(?:[\p{L}\d_]|\.|::)$|\p{L}\.\p{L}?$/u.test(before))
      return this.close();
    this.#later("complete", 40, () => this.#complete(false));
  }

  #press(event) {
    const menu = this.#menu;
    const hasControl = event.ctrlKey || event.metaKey;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const isOpen = menu || !byId("hover").hidden;
    byId("hover").hidden = true;
    if (event.isComposing) return;
    if (event.key === " " && hasControl) this.#complete(true);
    else if (event.key === "F1") this.#hover(this.editor.cursor);
    else if (event.key === "F8") this.#nextMark();
    else if (event.key === "Escape" && isOpen) this.close();
    else if (menu && step) this.#choose((menu.index + step + menu.items.length) % menu.items.length, true);
    // Enter breaks the line unless the user has asked for the list, or moved in it.
    else if (menu && !hasControl && (event.key === "Tab" || (event.key === "Enter" && menu.isChosen))) this.#accept();
    else return /^(?:Arrow|Page|Home|End|Enter|Escape)/.test(event.key) ? this.close() : undefined;
    event.preventDefault();
  }

  close() {
    this.#turn++;
    this.#menu = null;
    this.#isCompleting = false;
    for (const name of ["complete", "hover"]) clearTimeout(this.#timers[name]);
    byId("completion").hidden = byId("hover").hidden = true;
    this.editor.area.removeAttribute("aria-activedescendant");
  }

  // Completion

  async #complete(isAsked) {
    const [turn, cursor] = [this.#turn, this.editor.cursor];
    this.#isCompleting = true;
    const list = await this.#ask("textDocument/completion", this.#at(cursor));
    if (turn !== this.#turn || !list) return;
    const word = this.editor.text.slice(Math.max(0, cursor - 256), cursor).match(/[\p{L}\d_]*$/u)[0];
    const items = list.items.sort(
      (a, b) => (b.label === word) - (a.label === word) || (a.sortText < b.sortText ? -1 : 1),
    );
    if (!items.length || (!isAsked && items.length === 1 && items[0].label === word)) return this.close();
    this.#menu = { items: items.slice(0, itemsMax), from: cursor - word.length };
    const option = (item, index) => {
      const mousedown = (event) => {
        event.preventDefault();
        this.#menu.index = index;
        this.#accept();
      };
      const sign = html("i", { "aria-hidden": "true" }, itemKinds[item.kind]);
      return html("li", { role: "option", id: `completion-${index}`, mousedown }, sign, item.label);
    };
    byId("completion-list").replaceChildren(...this.#menu.items.map(option));
    byId("completion").querySelector(".help").replaceChildren();
    showAt(byId("completion"), this.editor.pointBelow(this.#menu.from));
    this.#choose(0, isAsked);
  }

  async #choose(index, isChosen) {
    const menu = Object.assign(this.#menu, { index, isChosen });
    const options = [...byId("completion-list").children];
    options.forEach((option, at) => option.setAttribute("aria-selected", at === index));
    options[index].scrollIntoView({ block: "nearest" });
    this.editor.area.setAttribute("aria-activedescendant", options[index].id);
    const item = await this.#ask("completionItem/resolve", menu.items[index]);
    if (this.#menu !== menu || menu.index !== index || !item) return;
    const heading = item.detail ? [html("pre", {}, coloured(item.detail))] : [];
    byId("completion")
      .querySelector(".help")
      .replaceChildren(...heading, ...helpNodes(item.documentation?.value ?? ""));
    showAt(byId("completion"), this.editor.pointBelow(menu.from));
  }

  #accept() {
    const { items, index, from } = this.#menu;
    this.editor.replace(from, this.editor.cursor, items[index].label);
    this.close();
  }

  // Help

  async #hover(offset) {
    if (offset === null || this.#menu) return;
    const turn = this.#turn;
    const help = await this.#ask("textDocument/hover", this.#at(offset));
    const messages = new Set(
      this.editor.marks.filter(({ from, to }) => from <= offset && offset <= to).map((mark) => mark.message),
    );
    const nodes = [
      ...[...messages].map((text) => html("p", { class: "bad" }, text)),
      ...helpNodes(help?.contents.value ?? ""),
    ];
    if (turn !== this.#turn || !nodes.length) return;
    byId("hover").replaceChildren(...nodes);
    showAt(byId("hover"), this.editor.pointBelow(offset));
  }

  #nextMark() {
    const mark = this.editor.marks.find(({ from }) => from > this.editor.cursor) ?? this.editor.marks[0];
    if (mark) this.editor.select(mark.from);
  }

  /** Writes the line below the editor: the signature of the call at the cursor, or else the nearest error. */
  async #hint() {
    const help = await this.#ask("textDocument/signatureHelp", this.#at(this.editor.cursor));
    const lineOf = (offset) => this.editor.position(offset).line;
    const { cursor } = this.editor;
    const marks = this.editor.marks.sort((a, b) => (a.kind === "hint") - (b.kind === "hint"));
    const mark = marks.find(({ from }) => lineOf(from) === lineOf(cursor)) ?? marks[0];
    if (help) {
      const { label, parameters } = help.signatures[0];
      let end = label.indexOf("(");
      const starts = parameters.map((parameter) => {
        const start = label.indexOf(parameter.label, end);
        end = start + parameter.label.length;
        return start;
      });
      const from = starts[help.activeParameter] ?? 0;
      const to = from + (parameters[help.activeParameter]?.label.length ?? 0);
      byId("hint").replaceChildren(
        html("code", {}, label.slice(0, from), html("b", {}, label.slice(from, to)), label.slice(to)),
      );
    } else if (mark) {
      const text = `Line ${lineOf(mark.from) + 1}: ${mark.message}`;
      const tone = { error: "bad", warning: "warn" }[mark.kind];
      byId("hint").replaceChildren(html("span", { class: tone, title: text }, text));
    } else {
      byId("hint").replaceChildren();
    }
  }
}
