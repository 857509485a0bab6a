// The dialog that makes a table from a file: it shows the guessed types and the notices, and takes corrections.

import { RequestError } from "./connection.js";
import { Destination } from "./destination.js";
import { byId, counted, html, isTemporal } from "./dom.js";

const bytesMax = 64 << 20;
const sampleCount = 4;
const types = `BOOL INT LONG FLOAT DOUBLE DECIMAL64(2) DECIMAL64(4) SYMBOL STRING DATE MONTH TIME MINUTE SECOND DATETIME
  TIMESTAMP NANOTIME NANOTIMESTAMP UUID IPADDR`.split(/\s+/);
const delimiters = {
  "": "detect",
  ",": "comma",
  ";": "semicolon",
  "\t": "tab",
  "|": "|",
  " ": "space",
  "\\s+": "runs of spaces",
};
const headers = { "": "detect", true: "column names", false: "data" };
const patterns = ["M/d/yyyy", "d/M/yyyy", "MMM d yyyy", "d MMM yyyy", "yyyyMMdd", "M/d/yyyy H:mm", "d/M/yyyy H:mm:ss"];

const pathComment = "// To run this script, write the path at which the server can read the file.\n";

const noticeText = (text) => text.replace(/^weir: (import:\S+ )?/, "");

export class Importer {
  /** The imports that have made a variable, by its name. They keep their files, so that they can be corrected. */
  #finished = new Map();

  /**
   * `showList` opens a dialog with a title and nodes. `onTable` gets the `name` of the table, the `script` of the
   * import, the script for its `firstRows`, and `messages`.
   */
  constructor(connection, { showList, storedTables, onTable }) {
    Object.assign(this, { connection, showList, storedTables, onTable });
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
    const destination = new Destination(this.connection, file.name, this.storedTables());
    const layout = { delimiter: "" };
    // `guess` is the answer without a schema, `made` is the variable of the last import, and `adopted` has the types
    // that the schema has taken from an existing table.
    this.#open({ file, destination, layout, schema: [], guess: null, made: undefined, adopted: "" });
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
    job.sheets ??= result.answer?.sheets;
    return result;
  }

  #isShown(node) {
    return node.isConnected && byId("list").open;
  }

  /** Returns `{answer}` or `{failure}`. */
  async #send({ file, schema, layout, made }, destination = {}) {
    try {
      const members = { file: file.name, schema, ...layout, ...destination, replaces: made };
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
      const { members, plan } = job.destination;
      const result = await whileBusy(() => this.#send(job, members));
      if (!result.answer) return this.#show(job, { answer, failure: result.failure });
      if (this.#isShown(fields)) byId("list").close();
      this.#finish(job, members, plan, result.answer);
    };
    job.destination.onTypes = (types) => {
      if (isBusy || !job.guess?.isText || types.join() === job.adopted) return;
      job.adopted = types.join();
      job.schema = types.map((type, index) => {
        const format = isTemporal(type) ? job.schema[index]?.format : "";
        return { name: job.guess.table.columns[index].name, type, format };
      });
      update("Import into");
    };
    job.destination.update(answer);
    const { rowCount, columns = [] } = shown?.table ?? {};
    const fields = html(
      "fieldset",
      {},
      (shown?.isText ?? true) && layoutFields(job, update),
      shown && html("p", {}, `${counted(rowCount, "row")} × ${counted(columns.length, "column")}`),
      answer?.notices.map((text) => html("pre", { class: "notice" }, noticeText(text))),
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
      job.destination.element,
    );
    // Enter in a field of the preview applies it, and does not make the table.
    const keydown = (event) => {
      if (event.key !== "Enter" || event.target.tagName !== "INPUT" || event.target.closest(".destination")) return;
      event.preventDefault();
      event.target.blur();
    };
    this.showList(`Import ${job.file.name}`, html("form", { class: "import", submit, keydown }, fields));
    if (failure) alert.scrollIntoView({ block: "start" });
  }

  #finish(job, { variable, target }, plan, { script, table, rejects, insertedCount, notices }) {
    this.#finished.delete(job.made);
    if (!target) {
      this.#finished.set((job.made = variable), job);
      const comments = `// To correct this import, click "Import".\n${pathComment}`;
      return this.onTable({ name: variable, script: comments + script, firstRows: variable, messages: [] });
    }
    const total = table.rowCount + rejects.rowCount;
    const text = `Inserted ${counted(insertedCount, "row")} into ${target.table}.`;
    const messages = [
      ...notices.map((notice) => ({ kind: "notice", text: noticeText(notice) })),
      insertedCount < total
        ? { kind: "notice", text: `${text} The file has ${counted(total, "row")}.` }
        : { kind: "done", text },
    ];
    const comments = `// This import has run already.\n${pathComment}`;
    this.onTable({ name: target.table, script: comments + script, firstRows: plan.firstRows, messages });
  }
}

/** The options of `loadText`. A change of one that determines the columns discards the chosen types. */
function layoutFields(job, update) {
  const { layout, sheets } = job;
  const isWorkbook = sheets ? sheets.length > 0 : /\.xls.$/i.test(job.file.name);
  const field = (label, key, read, tag, attributes, options = []) => {
    const change = ({ target }) => {
      layout[key] = read(target.type === "checkbox" ? target.checked : target.value);
      if (target.type !== "checkbox") Object.assign(job, { schema: [], adopted: "" });
      update(label);
    };
    return html("label", {}, `${label} `, html(tag, { "aria-label": label, ...attributes, change }, options));
  };
  const choice = (label, key, read, texts) => {
    const option = ([value, text]) => html("option", { value, selected: value === String(layout[key] ?? "") }, text);
    return field(label, key, read, "select", {}, texts.map(option));
  };
  const flag = (label, key) =>
    field(label, key, (isOn) => isOn || undefined, "input", { type: "checkbox", checked: layout[key] === true });
  const text = (label, key, placeholder) =>
    field(label, key, String, "input", { placeholder, value: layout[key] ?? "" });
  const lines = { type: "number", min: 0, max: 1024, placeholder: "detect", value: layout.skipRows ?? "" };
  // The names are unknown until a sheet has been read.
  const sheet = sheets
    ? choice("Sheet", "sheet", String, [["", "the first"], ...sheets.map((name) => [name, name])])
    : text("Sheet", "sheet", "the first");
  return [
    html(
      "div",
      {},
      isWorkbook ? sheet : choice("Delimiter", "delimiter", String, Object.entries(delimiters)),
      field("Lines to skip", "skipRows", (value) => (value ? Number(value) : undefined), "input", lines),
      !isWorkbook && text("Encoding", "encoding", "such as gbk"),
      /\.(geo)?json/i.test(job.file.name) && text("Path of the records", "recordPath", "such as result.rows"),
    ),
    html(
      "div",
      {},
      choice("First line", "containHeader", (value) => (value ? value === "true" : undefined), Object.entries(headers)),
      !isWorkbook && flag("Pad short rows", "nullPadding"),
      !isWorkbook && flag("Keep empty rows", "keepEmptyRows"),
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
  const options = [...new Set([detected, type, ...types])].map((option) =>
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
