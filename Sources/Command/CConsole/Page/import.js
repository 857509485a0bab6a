// The dialog that makes a table from a file: it shows the guessed types and the notices, and takes corrections.

import { RequestError } from "./connection.js";
import { byId, counted, html } from "./dom.js";

const bytesMax = 64 << 20;
const sampleCount = 4;
const types = `BOOL INT LONG FLOAT DOUBLE DECIMAL64(2) DECIMAL64(4) SYMBOL STRING DATE MONTH TIME MINUTE SECOND DATETIME
  TIMESTAMP NANOTIME NANOTIMESTAMP UUID IPADDR`.split(/\s+/);
const delimiters = { "": "detect", ",": "comma", ";": "semicolon", "\t": "tab", "|": "|", " ": "space" };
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
      html("p", {}, `Or drop it on the page: CSV, JSON, Parquet or Arrow, of at most ${bytesMax >> 20} MiB.`),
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
    this.#open({ file, name, delimiter: "", skipRows: 0, schema: [], guess: null, made: undefined });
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
  async #send({ file, schema, delimiter, skipRows, made }, variable = undefined) {
    try {
      const members = { file: file.name, schema, delimiter, skipRows, variable, replaces: made };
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
      (shown?.isText ?? true) && layoutFields(job, update),
      shown && html("p", {}, `${counted(rowCount, "row")} × ${counted(columns.length, "column")}`),
      answer?.notices.map((text) => html("pre", { class: "notice" }, text.replace(/^weir: /, ""))),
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

/** The delimiter and the skipped lines. They determine the columns, so a change discards the chosen types. */
function layoutFields(job, update) {
  const changing = (key, read) => ({ target }) => {
    Object.assign(job, { [key]: read(target.value), schema: [] });
    update(target.ariaLabel);
  };
  const options = Object.entries(delimiters).map(([value, text]) =>
    html("option", { value, selected: value === job.delimiter }, text),
  );
  const delimiter = html("select", { "aria-label": "Delimiter", change: changing("delimiter", String) }, options);
  const limits = { type: "number", min: 0, max: 1024, value: job.skipRows };
  const skipped = html("input", { "aria-label": "Lines to skip", ...limits, change: changing("skipRows", Number) });
  return html("div", {}, html("label", {}, "Delimiter ", delimiter), html("label", {}, "Lines to skip ", skipped));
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
