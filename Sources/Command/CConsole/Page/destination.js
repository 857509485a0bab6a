// The part of the import dialog that chooses a variable or a stored table, and shows the script that stores the rows.

import { RequestError } from "./connection.js";
import { html } from "./dom.js";
import { coloured } from "./syntax.js";

const notes = {
  variable: "A variable is lost when you reload the page.",
  new: "The table stays in the data directory. A new database has a partition for each month. A key is optional.",
  existing: "The rows are appended. If the table has a key, it keeps one row for each, usually the newest.",
};

/** The name of a variable or table for the name of a file. */
function nameFor(fileName) {
  const name = fileName.split(".")[0].replace(/[^\p{L}\d_]+/gu, "_");
  return /^\p{L}/u.test(name) ? name : `t${name}`;
}

export class Destination {
  element = html("section", { class: "destination" });
  /** The server's answer for a stored table: `{script, types, firstRows}`. */
  plan = null;
  /** Gets the types that an existing table has for the columns of the file, or none for another destination. */
  onTypes = () => {};
  #tables;
  /** The last preview of the file; undefined if it has failed. */
  #preview;
  #requestCount = 0;
  #choice;
  #name;
  #database = html("input", { value: "dfs://imports" });
  #partition = html("select");
  #key = html("select", { multiple: true, size: 3, title: "Ctrl-click chooses several columns, or none." });
  #fields = html("div");
  #note = html("p");
  #script = html("pre", { class: "script" });
  #button = html("button", { class: "primary" });

  /** `tables` lists the stored tables as `{database, table}`. */
  constructor(connection, fileName, tables) {
    this.connection = connection;
    this.#tables = tables;
    this.#name = html("input", { value: nameFor(fileName), required: true });
    const option = ({ database, table }, value) =>
      html("option", { value }, `${database}${database.includes("/") ? "/" : "."}${table}`);
    this.#choice = html(
      "select",
      { "aria-label": "Import into" },
      html("option", { value: "variable" }, "a variable"),
      html("option", { value: "new" }, "a new stored table"),
      tables.length > 0 && html("optgroup", { label: "Append to" }, tables.map(option)),
    );
    const choice = html("label", {}, "Import into ", this.#choice);
    this.element.append(choice, this.#fields, this.#note, this.#script, this.#button);
    this.element.addEventListener("input", ({ target }) => {
      if (target === this.#choice) this.#drawFields();
      this.#replan();
    });
    this.#drawFields();
  }

  get #kind() {
    return this.#choice.value in notes ? this.#choice.value : "existing";
  }

  get #keyColumns() {
    return [...this.#key.selectedOptions].map(({ value }) => value);
  }

  /** The members of the request that imports the file: `{variable}` or `{target}`. */
  get members() {
    const table = this.#name.value.trim();
    if (this.#kind === "variable") return { variable: table };
    if (this.#kind === "existing") return { target: this.#tables[this.#choice.value] };
    const database = this.#database.value.trim();
    const [partitionColumn, keyColumns] = [this.#partition.value, this.#keyColumns];
    return { target: { database, table, isNew: true, partitionColumn, keyColumns } };
  }

  /** Follows a new preview of the file. */
  update(preview) {
    this.#preview = preview;
    const chosen = this.#partition.value;
    const [columns, key] = [preview?.table.columns ?? [], this.#keyColumns];
    this.#key.replaceChildren(
      ...columns.map(({ name }) => html("option", { value: name, selected: key.includes(name) }, name)),
    );
    const dates = columns.filter(({ type }) => /DATE|MONTH|TIMESTAMP/.test(type));
    this.#partition.replaceChildren(
      html("option", { value: "" }, "nothing"),
      ...dates.map(({ name }) => html("option", { value: name, selected: name === chosen }, name)),
    );
    this.#replan();
  }

  #drawFields() {
    const fields = {
      variable: { Variable: this.#name },
      new: { Database: this.#database, Table: this.#name, "Partition by": this.#partition, Key: this.#key },
      existing: {},
    }[this.#kind];
    this.#fields.replaceChildren(...Object.entries(fields).map(([text, field]) => html("label", {}, text, field)));
    this.#button.textContent = this.#kind === "existing" ? "Append the rows" : "Make the table";
  }

  /** The button is disabled until the script of the present fields is shown. */
  async #replan() {
    const [number, preview, { target }] = [++this.#requestCount, this.#preview, this.members];
    const columns = preview?.table.columns.map(({ name }) => name);
    let [plan, failure] = [null, ""];
    this.#button.disabled = true;
    try {
      plan = await (preview && target && this.connection.request("planImport", { target, columns }));
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      failure = error.message;
    }
    if (number !== this.#requestCount) return;
    this.plan = plan;
    this.#note.className = failure ? "bad" : "";
    this.#note.textContent = failure || notes[this.#kind];
    this.#script.hidden = !plan;
    this.#script.replaceChildren(html("span", {}, plan && coloured(preview.script + plan.script)));
    this.#button.disabled = !preview || failure !== "";
    if (!failure && (preview || !target)) this.onTypes(plan?.types ?? []);
  }
}
