// The dialog that makes a table from a file: it shows the guessed types and the notices, and takes corrections.

import { RequestError } from "./connection.js";
import { byId, counted, html } from "./dom.js";

const bytesMax = 64 << 20;
const sampleCount = 4;
const types = `BOOL INT LONG FLOAT DOUBLE DECIMAL64(2) DECIMAL64(4) SYMBOL STRING DATE MONTH TIME MINUTE SECOND DATETIME
  TIMESTAMP NANOTIME NANOTIMESTAMP UUID IPADDR`.split(/\s+/);
const delimiters = { "": "detect", ",": "comma", ";": "semicolon", "\t": "tab", "|": "|", " ": "space" };
const headers = { "": "detect", true: "column names", false: "data" };
const patterns = ["M/d/yyyy", "d/M/yyyy", "MMM d yyyy", "d MMM yyyy", "yyyyMMdd", "M/d/yyyy H:mm", "d/M/yyyy H:mm:ss"];

const isTemporal = (type) => /DATE|MONTH|TIME|MINUTE|SECOND/.test(type);

/** The name of a variable for the name of a file. */
function variableFor(fileName) {
  const name = fileName.split(".")[0].replace(/[^\p{L}\d_]+/gu, "_");
  return /^\p{L}/u.test(name) ? name : `t${name}`;
}

export class Importer {
  /** The imports that have made a table, by its name. They keep their files, so that they can be corrected. */
  #finished = new Map();

  /** `showList` opens a dialog with a title and nodes. `onTable` gets the name of the new variable and its script. */
  constructor(connection, { showList, onTable }) {
    Object.assign(this, { connection, showList, onTable });
    byId("show-import").addEventListener("click", () => this.#offer());
    const hasFiles = (event) => event.dataTransfer.types.includes("Files");
    addEventListener("dragover", (event) => hasFiles(event) && event.preventDefault());
    addEventListener("drop", (event) => {
      if (!hasFiles(event)) return;
      event.preventDefault();
      const { files } = event.dataTransfer;
      if (files.length === 1) this.#begin(files[0]);
      else this.#offer("Drop one file at a time.");
    });
  }

  #offer(failure = "") {
    const change = ({ target }) => target.files[0] && this.#begin(target.files[0]);
    const chooser = html("input", { type: "file", hidden: true, change });
    this.showList(
      "Import a file",
      html("div", {}, html("button", { click: () => chooser.click() }, "Choose a file…"), chooser),
      html("p", {}, `Or drop it on the page: CSV, Excel, JSON, Parquet or Arrow, of at most ${bytesMax >> 20} MiB.`),
      html("p", { class: "bad", role: "alert" }, failure),
      ...[...this.#finished].map(([name, job]) =>
        html("p", {}, html("button", { click: () => this.#open(job) }, `Correct ${name}, from ${job.file.name}`)),
      ),
    );
  }

  #begin(file) {
    if (file.size > bytesMax) return this.#offer(`${file.name} is too large. Use loadText on the server.`);
    const name = html("input", { value: variableFor(file.name), required: true });
    // `guess` is the answer without a schema, and `made` is the variable of the last import.
    this.#open({ file, name, layout: { delimiter: "", skipRows: 0 }, schema: [], guess: null, made: undefined });
  }

  async #open(job) {
    const waiting = html("p", {}, "Reading…");
    this.showList(`Import ${job.file.name}`, waiting);
    const result = await this.#preview(job);
    if (this.#isShown(waiting)) this.#show(job, result);
  }

  async #preview(job) {
    const result = await this.#send(job);
    if (!job.schema.length) job.guess = result.answer;
    return result;
  }

  #isShown(node) {
    return node.isConnected && byId("list").open;
  }

  /** Returns `{answer}` or `{failure}`. */
  async #send({ file, schema, layout, made }, variable = undefined) {
    try {
      const members = { file: file.name, schema, ...layout, variable, replaces: made };
      return { answer: await this.connection.upload("import", members, await file.arrayBuffer()) };
    } catch (error) {
      if (!(error instanceof RequestError || error instanceof DOMException)) throw error;
      return { failure: error.message };
    }
  }

  /** After a failure the dialog keeps its fields, with the detected values, so that the user can correct them. */
  #show(job, { answer, failure = "" }) {
    const shown = answer ?? job.guess;
    const alert = html("p", { class: "bad", role: "alert" }, failure);
    let isBusy = false;
    const whileBusy = async (request) => {
      fields.disabled = isBusy = true;
      const result = await request();
      fields.disabled = isBusy = false;
      return result;
    };
    /** Reads the file with the changed fields. The focus goes to the field with `label`. */
    const update = async (label) => {
      const result = await whileBusy(() => this.#preview(job));
      if (!this.#isShown(fields)) return;
      this.#show(job, result);
      [...byId("list-body").querySelectorAll("[aria-label]")].find((field) => field.ariaLabel === label)?.focus();
    };
    const submit = async (event) => {
      event.preventDefault();
      if (isBusy) return;
      const name = job.name.value.trim();
      const result = await whileBusy(() => this.#send(job, name));
      alert.textContent = result.failure ?? "";
      if (!result.answer) return;
      this.#finished.delete(job.made);
      this.#finished.set((job.made = name), job);
      if (this.#isShown(fields)) byId("list").close();
      this.onTable(name, result.answer.script);
    };
    const { rowCount, columns = [] } = shown?.table ?? {};
    const fields = html(
      "fieldset",
      {},
      (shown?.isText ?? true) && layoutFields(job, shown?.isWorkbook ?? /\.xls.$/i.test(job.file.name), update),
      shown && html("p", {}, `${counted(rowCount, "row")} × ${counted(columns.length, "column")}`),
      answer?.notices.map((text) => html("pre", { class: "notice" }, text.replace(/^weir: (import:\S+ )?/, ""))),
      answer?.rejects.rowCount > 0 && rejectsNote(answer.rejects),
      html(
        "ul",
        {},
        columns.map((_, index) => columnFields(job, shown, index, update)),
      ),
      html(
        "datalist",
        { id: "date-patterns" },
        patterns.map((value) => html("option", { value })),
      ),
      alert,
      html(
        "div",
        {},
        html("label", {}, "Variable ", job.name),
        html("button", { class: "primary", disabled: !answer }, "Make the table"),
      ),
    );
    // Enter in a field of the preview applies it, and does not make the table.
    const keydown = (event) => {
      if (event.key !== "Enter" || event.target.tagName !== "INPUT" || event.target === job.name) return;
      event.preventDefault();
      event.target.blur();
    };
    this.showList(`Import ${job.file.name}`, html("form", { class: "import", submit, keydown }, fields));
  }
}

/** The options of `loadText`. A change of one that determines the columns discards the chosen types. */
function layoutFields(job, isWorkbook, update) {
  const { layout } = job;
  const field = (label, key, read, tag, attributes, options = []) => {
    const change = ({ target }) => {
      layout[key] = read(target.type === "checkbox" ? target.checked : target.value);
      if (target.type !== "checkbox") job.schema = [];
      update(label);
    };
    return html("label", {}, `${label} `, html(tag, { "aria-label": label, ...attributes, change }, options));
  };
  const choice = (label, key, read, texts) => {
    const option = ([value, text]) => html("option", { value, selected: value === String(layout[key] ?? "") }, text);
    return field(label, key, read, "select", {}, Object.entries(texts).map(option));
  };
  const flag = (label, key) =>
    field(label, key, (isOn) => isOn || undefined, "input", { type: "checkbox", checked: layout[key] === true });
  return [
    html(
      "div",
      {},
      isWorkbook
        ? field("Sheet", "sheet", String, "input", { placeholder: "the first", value: layout.sheet ?? "" })
        : choice("Delimiter", "delimiter", String, delimiters),
      field("Lines to skip", "skipRows", Number, "input", { type: "number", min: 0, max: 1024, value: layout.skipRows }),
    ),
    html(
      "div",
      {},
      choice("First line", "containHeader", (value) => (value ? value === "true" : undefined), headers),
      !isWorkbook && flag("Pad short rows", "nullPadding"),
      flag("Skip bad rows", "rejects"),
    ),
  ];
}

/** The number of skipped rows, and the reasons of the first ones. */
function rejectsNote({ rowCount, rows }) {
  const reasons = rows.slice(0, sampleCount).map(([line, , reason]) => `line ${line}: ${reason}`);
  return html("pre", { class: "notice" }, [`${counted(rowCount, "row")} skipped`, ...reasons].join("\n"));
}

/** The type of a column, its date pattern, and its first values. */
function columnFields(job, { table, nullCounts, isText }, index, update) {
  const { name, type: detected } = job.guess.table.columns[index];
  const { type = detected, format = "" } = job.schema[index] ?? {};
  const formatLabel = `Date pattern of ${name}`;
  const choose = (choice, label) => {
    if (!job.schema.length) job.schema = job.guess.table.columns.map(({ name, type }) => ({ name, type }));
    job.schema[index] = { name, ...choice };
    update(label);
  };
  const changeType = ({ target }) =>
    choose({ type: target.value, format: isTemporal(target.value) ? format : "" }, target.ariaLabel);
  const changeFormat = ({ target }) => choose({ type, format: target.value.trim() }, formatLabel);
  const options = [...new Set([detected, ...types])].map((option) =>
    html("option", { selected: option === type }, option),
  );
  const pattern = { list: "date-patterns", placeholder: "such as M/d/yyyy", value: format, change: changeFormat };
  const lost = nullCounts[index] - job.guess.nullCounts[index];
  const sample = table.rows.slice(0, sampleCount).map((cells) => cells[index] ?? "null");
  return html(
    "li",
    {},
    html("b", { title: name }, name),
    html("select", { "aria-label": `Type of ${name}`, change: changeType }, options),
    html("code", {}, sample.join(", ")),
    isText &&
      isTemporal(type) &&
      html("label", {}, "Date pattern ", html("input", { "aria-label": formatLabel, ...pattern })),
    lost > 0 && html("small", { class: "warn" }, `This type turns ${counted(lost, "value")} into null.`),
  );
}
