// The tabs above the editor, with the scripts of this window, and the dialogs that open and name them.

import { byId, download, html, storedInWindow } from "./dom.js";
import { adoptSingleText, forget, freeName, isHeldElsewhere, keptScripts, Script } from "./scripts.js";

const fileBytesMax = 2 << 20;

export class Tabs {
  #scripts = [];
  #current;

  /** `showList` opens a dialog with a title and nodes. `onSwitch` is called when the editor has another text. */
  constructor(editor, { showList, onSwitch }) {
    Object.assign(this, { editor, showList, onSwitch });
    this.#restore();
    editor.area.addEventListener("input", () => {
      this.#current.text = editor.text;
      this.#keep([this.#current]);
    });
    setInterval(() => this.#keep(), 30_000);
    addEventListener("pagehide", () => this.#keep(this.#scripts, { isHeld: false }));
    addEventListener("pageshow", () => this.#keep());
    byId("new-script").addEventListener("click", () => this.add());
    byId("open-script").addEventListener("click", () => this.showKept());
    byId("rename-script").addEventListener("click", () => this.#rename());
    byId("save-script").addEventListener("click", () => this.save());
  }

  /** Whether a script would be lost with the page, because the browser has not kept it. */
  get hasUnkeptText() {
    return this.#scripts.some((script) => script.text && !script.keep());
  }

  /** After a reload the window gets its own tabs again; a new window gets those that no other window holds. */
  #restore() {
    adoptSingleText();
    const [kept, own] = [keptScripts(), storedInWindow.get("tabs", null)];
    const wanted = own
      ? own.ids.flatMap((id) => kept.filter((script) => script.id === id))
      : kept.filter((script) => script.isOpen && !isHeldElsewhere(script));
    this.#scripts = wanted.map((script) => new Script(script));
    if (!wanted.length) this.add();
    else this.#select(this.#scripts.find(({ id }) => id === own?.current) ?? this.#scripts.at(-1));
  }

  #keep(scripts = this.#scripts, options = undefined) {
    for (const script of scripts) script.keep(options);
    storedInWindow.set("tabs", { ids: this.#scripts.map(({ id }) => id), current: this.#current.id });
    this.#draw();
  }

  #select(script) {
    if (script !== this.#current) {
      if (this.#current) this.#current.view = this.editor.view;
      this.#current = script;
      this.editor.open(script.text, script.view);
      this.onSwitch();
    }
    this.#keep();
    byId("scripts").querySelector("[aria-current=true]").scrollIntoView({ inline: "nearest", block: "nearest" });
    this.editor.area.focus();
  }

  /** Shows a text in a tab of its own. A tab that has this text already is used again. */
  add(name = "untitled", text = "") {
    const same = text && this.#scripts.find((script) => script.text === text);
    if (same) this.#select(same);
    else this.#open(new Script({ name: freeName(name), text }));
  }

  /** A script with a text takes the place of an empty tab. */
  #open(script) {
    const empty = script.text && this.#current?.text === "" && this.#current;
    this.#scripts.push(script);
    this.#select(script);
    if (empty) this.#close(empty);
  }

  /** The script stays in the list of "Open". */
  #close(script) {
    const question = `The browser cannot keep “${script.name}”. Close it and lose its changes?`;
    if (!script.keep({ isOpen: false }) && !confirm(question)) return;
    const index = this.#scripts.indexOf(script);
    this.#scripts.splice(index, 1);
    if (!this.#scripts.length) this.add();
    else this.#select(script === this.#current ? this.#scripts[Math.max(0, index - 1)] : this.#current);
  }

  #draw() {
    const key = JSON.stringify([this.#current.id, this.#scripts.map(({ id, name }) => [id, name])]);
    if (key === this.drawn) return;
    this.drawn = key;
    const tab = (script) => {
      const actions = { click: () => this.#select(script), dblclick: () => this.#rename() };
      const close = { "aria-label": `Close ${script.name}`, click: () => this.#close(script) };
      return html(
        "li",
        { "aria-current": String(script === this.#current) },
        html("button", { class: "quiet", title: script.name, ...actions }, script.name),
        html("button", { class: "quiet", ...close }, "×"),
      );
    };
    byId("scripts").replaceChildren(...this.#scripts.map(tab));
  }

  #rename() {
    const field = html("input", { "aria-label": "Name", value: this.#current.name, maxlength: 80, required: true });
    const submit = (event) => {
      event.preventDefault();
      this.#current.name = freeName(field.value.trim() || "untitled", this.#current.id);
      byId("list").close();
      this.#select(this.#current);
    };
    this.showList("Rename", html("form", { class: "filter", submit }, field, html("button", {}, "OK")));
    field.select();
  }

  save() {
    const { name, text } = this.#current;
    download(/\.(?:dos|sql|txt)$/i.test(name) ? name : `${name}.dos`, [text], "application/octet-stream");
  }

  async #openFile(file) {
    if (file.size > fileBytesMax) return this.showKept(`${file.name} is larger than ${fileBytesMax >> 20} MiB.`);
    let text;
    try {
      text = new TextDecoder("utf-8", { fatal: true }).decode(await file.arrayBuffer());
    } catch (error) {
      return this.showKept(`${file.name} cannot be read as UTF-8 text: ${error.message}`);
    }
    byId("list").close();
    // A text area has only line feeds.
    this.add(file.name, text.replace(/\r\n?/g, "\n"));
  }

  /** Shows the dialog of "Open". */
  showKept(failure = "") {
    const item = (kept) => {
      const own = this.#scripts.find(({ id }) => id === kept.id);
      const open = () => {
        byId("list").close();
        if (own) this.#select(own);
        else this.#open(new Script(kept));
      };
      const remove = () => {
        if (confirm(`Delete “${kept.name}” from this browser?`)) forget(kept.id);
        this.showKept();
      };
      const isElsewhere = isHeldElsewhere(kept);
      const note = own ? ", open" : isElsewhere ? ", open in another window: you get a copy" : "";
      const start = html("pre", {}, kept.text.trim().split("\n")[0].slice(0, 200));
      const time = html("small", {}, new Date(kept.time).toLocaleString() + note);
      const removal = { class: "quiet", "aria-label": `Delete ${kept.name}`, disabled: Boolean(own) || isElsewhere };
      return html(
        "li",
        {},
        html("button", { click: open }, html("b", {}, kept.name), " ", time, start),
        html("button", { ...removal, click: remove }, "Delete"),
      );
    };
    const change = ({ target }) => target.files[0] && this.#openFile(target.files[0]);
    const chooser = html("input", { type: "file", hidden: true, change });
    const items = keptScripts().filter(({ text }) => text);
    this.showList(
      "Open",
      html("div", {}, html("button", { click: () => chooser.click() }, "Choose a file…"), chooser),
      html("p", { class: failure && "bad" }, failure || "This browser keeps each script while you type."),
      html("ul", { class: "history kept" }, items.reverse().map(item)),
    );
  }
}
