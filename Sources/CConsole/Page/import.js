// The dialog that makes a table from a file: it shows the guessed types and the notices, and takes corrections.

import { RequestError } from "./connection.js";
import { byId, counted, html } from "./dom.js";

const bytesMax = 64 << 20;
const sampleCount = 4;
const types = `BOOL INT LONG FLOAT DOUBLE DECIMAL64(2) DECIMAL64(4) SYMBOL STRING DATE MONTH TIME MINUTE SECOND DATETIME
  TIMESTAMP NANOTIME NANOTIMESTAMP UUID IPADDR`.split(/\s+/);

/** The name of a variable for the name of a file. */
function variableFor(fileName) {
  const name = fileName.split(".")[0].replace(/[^\p{L}\d_]+/gu, "_");
  return /^\p{L}/u.test(name) ? name : `t${name}`;
}

export class Importer {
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
    );
  }

  async #begin(file) {
    if (file.size > bytesMax) return this.#offer(`${file.name} is too large. Use loadText on the server.`);
    const waiting = html("p", {}, "Reading…");
    this.showList(`Import ${file.name}`, waiting);
    const job = { file, schema: [], name: html("input", { value: variableFor(file.name), required: true }) };
    const { answer, failure } = await this.#send(job);
    if (!this.#isShown(waiting)) return;
    if (failure) return this.#offer(failure);
    job.guess = answer;
    this.#show(job, answer);
  }

  #isShown(node) {
    return node.isConnected && byId("list").open;
  }

  /** Returns `{answer}` or `{failure}`. */
  async #send({ file, schema }, variable = undefined) {
    try {
      const bytes = await file.arrayBuffer();
      return { answer: await this.connection.upload("import", { file: file.name, schema, variable }, bytes) };
    } catch (error) {
      if (!(error instanceof RequestError || error instanceof DOMException)) throw error;
      return { failure: error.message };
    }
  }

  #show(job, { table, nullCounts, notices }) {
    const failure = html("p", { class: "bad", role: "alert" });
    const attempt = async (variable) => {
      fields.disabled = true;
      const result = await this.#send(job, variable);
      fields.disabled = false;
      failure.textContent = result.failure ?? "";
      return result.answer;
    };
    const change = async (event) => {
      const chosen = [...fields.querySelectorAll("select")];
      job.schema = table.columns.map(({ name }, index) => ({ name, type: chosen[index].value }));
      const answer = await attempt();
      if (!answer || !this.#isShown(fields)) return;
      this.#show(job, answer);
      byId("list-body").querySelectorAll("select")[chosen.indexOf(event.target)].focus();
    };
    const submit = async (event) => {
      event.preventDefault();
      const answer = await attempt(job.name.value.trim());
      if (!answer) return;
      if (this.#isShown(fields)) byId("list").close();
      this.onTable(job.name.value.trim(), answer.script);
    };
    const row = ({ name, type }, index) => {
      const chosen = job.schema[index]?.type ?? type;
      const options = [...new Set([job.guess.table.columns[index].type, ...types])].map((option) =>
        html("option", { selected: option === chosen }, option),
      );
      const lost = nullCounts[index] - job.guess.nullCounts[index];
      const sample = table.rows.slice(0, sampleCount).map((cells) => cells[index] ?? "null");
      return html(
        "li",
        {},
        html("b", { title: name }, name),
        html("select", { "aria-label": `Type of ${name}`, change }, options),
        html("code", {}, sample.join(", ")),
        lost > 0 && html("small", { class: "warn" }, `This type turns ${counted(lost, "value")} into null.`),
      );
    };
    const fields = html(
      "fieldset",
      {},
      html("p", {}, `${counted(table.rowCount, "row")} × ${counted(table.columns.length, "column")}`),
      notices.map((text) => html("pre", { class: "notice" }, text.replace(/^weir: /, ""))),
      html("ul", {}, table.columns.map(row)),
      failure,
      html("div", {}, html("label", {}, "Variable ", job.name), html("button", { class: "primary" }, "Make the table")),
    );
    this.showList(`Import ${job.file.name}`, html("form", { class: "import", submit }, fields));
  }
}
