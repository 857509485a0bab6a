// A result with rows, which switches between a grid and a chart.

import { Chart } from "./chart.js";
import { RequestError } from "./connection.js";
import { html } from "./dom.js";
import { Grid } from "./grid.js";

export class TableView {
  #chart = null;
  #chartArea = html("div", { hidden: true });
  #buttons;
  #measure;
  #requestCount = 0;

  /** `pane` has the members that `Chart` needs. */
  constructor(connection, output, pane) {
    Object.assign(this, { connection, pane });
    this.grid = new Grid(connection, output);
    this.#buttons = ["Grid", "Chart"].map((name, index) =>
      html("button", { "aria-pressed": String(index === 0), click: () => this.#show(index === 1) }, name),
    );
    const { measures, columns } = output;
    this.#measure = html(
      "select",
      { "aria-label": "Values of the chart", hidden: true, change: () => this.#plot() },
      measures.map((value) => html("option", { value }, columns[value].name)),
      html("option", { value: "" }, "all columns"),
    );
    this.switcher = measures.length > 0 && html("div", { class: "switch" }, this.#buttons, this.#measure);
    this.element = html("div", { class: "rows" }, this.switcher, this.grid.element, this.#chartArea);
  }

  /** Shows another result with the same columns, in the same form. */
  update(output) {
    this.grid.update(output);
    if (!this.#chartArea.hidden) this.#plot();
  }

  fit(height) {
    this.height = height;
    if (this.#chartArea.hidden) this.grid.fit(height - (this.switcher.offsetHeight ?? 0));
    else this.#chart?.fit();
  }

  async #show(isChart) {
    this.#buttons.forEach((button, index) => button.setAttribute("aria-pressed", isChart === (index === 1)));
    this.grid.element.hidden = isChart;
    this.#chartArea.hidden = !isChart;
    this.#measure.hidden = !isChart || this.grid.output.measures.length < 2;
    if (isChart) await this.#plot();
    else this.fit(this.height);
    this.element.scrollIntoView({ block: "nearest" });
  }

  async #plot() {
    const number = ++this.#requestCount;
    const measure = this.#measure.value ? Number(this.#measure.value) : undefined;
    let [chart, failure] = [null, ""];
    try {
      const members = { result: this.grid.output.result, measure, ...this.pane.chartSize };
      chart = new Chart(this.connection, await this.connection.request("plot", members), this.pane);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      failure = error.message;
    }
    if (number !== this.#requestCount) return;
    this.#chart = chart;
    this.#chartArea.replaceChildren(chart?.element ?? html("p", { class: "bad", role: "alert" }, failure));
  }
}
