// A chart of the server. It shows the values under the pointer, and a drag zooms into a range of its points.

import { RequestError } from "./connection.js";
import { clamp, download, html, svg } from "./dom.js";

const shapes = new Set(["svg", "rect", "line", "path", "polyline", "polygon", "circle", "text"]);
const shapeAttributes =
  /^(?:[xy][12]?|c[xy]|[rd]|points|width|height|viewBox|transform|text-anchor|font-size|(?:fill|stroke)(?:-\w+)?)$/;
/** The parsed document is never shown: `shape` copies its shapes and texts. */
const chartPolicy = window.trustedTypes?.createPolicy("chart", { createHTML: (text) => text });
/** A shorter drag, in units of the picture, is a click. */
const dragMin = 6;

function shape(element) {
  const attributes = [...element.attributes].filter(({ name }) => shapeAttributes.test(name));
  const children = [...element.children].filter(({ localName }) => shapes.has(localName)).map(shape);
  const content = element.localName === "text" ? element.textContent : children;
  return svg(element.localName, Object.fromEntries(attributes.map(({ name, value }) => [name, value])), content);
}

export class Chart {
  element = html("figure", { class: "chart" });
  #whole;
  /** The drawing that is shown: `{svg, series, points}`. */
  #shown;
  /** The points of a zoom, as `{from, to}`; null for all. */
  #range = null;
  /** The size for which the chart was drawn, as JSON. */
  #size;
  #fitTimer = 0;
  #picture;
  #marker = svg("rect", { class: "marker", y: "4%", height: "84%" });
  #tip = html("div", { class: "tip", role: "status", hidden: true });
  /** The x at which a drag has begun; null without one. */
  #start = null;

  /** `pane` has `chartSize`, and `onZoom`, which is called before each zoom. */
  constructor(connection, output, pane) {
    Object.assign(this, { connection, pane });
    this.#whole = output;
    this.#size = JSON.stringify(pane.chartSize);
    this.#draw(output);
  }

  /** Draws the chart again once the size of the pane has settled. Until then, the picture is scaled. */
  fit() {
    clearTimeout(this.#fitTimer);
    if (this.#size !== JSON.stringify(this.pane.chartSize)) this.#fitTimer = setTimeout(() => this.#resize(), 150);
  }

  async #resize() {
    if (!this.element.offsetParent) return;
    const [size, range] = [this.pane.chartSize, this.#range];
    try {
      const whole = await this.#request(null);
      const shown = range ? await this.#request(range) : whole;
      this.#whole = whole;
      this.#size = JSON.stringify(size);
      if (range === this.#range) this.#draw(shown, range);
    } catch (error) {
      // The server has dropped the chart, so the scaled picture stays.
      if (!(error instanceof RequestError)) throw error;
    }
  }

  #request(range) {
    return this.connection.request("zoom", { result: this.#whole.result, ...range, ...this.pane.chartSize });
  }

  #draw(drawing, range = null) {
    const text = chartPolicy?.createHTML(drawing.svg) ?? drawing.svg;
    const root = new DOMParser().parseFromString(text, "image/svg+xml").documentElement;
    if (root.localName !== "svg") return this.element.append(html("p", { class: "bad" }, "The chart cannot be drawn."));
    this.#shown = drawing;
    this.#range = range;
    this.#picture = shape(root);
    this.#picture.setAttribute("role", "img");
    this.#picture.setAttribute("aria-label", `Chart: ${this.#picture.querySelector("text")?.textContent ?? ""}`);
    const button = (name, click) => html("button", { class: "quiet", click }, name);
    const caption = html(
      "figcaption",
      {},
      drawing.points.length > 2 && html("small", {}, "Drag to zoom"),
      range && button("Show all", () => this.#draw(this.#whole)),
      button("Save as SVG", () => download("chart.svg", [drawing.svg], "image/svg+xml")),
    );
    this.element.replaceChildren(caption, this.#picture, this.#tip);
    this.#hide();
    if (drawing.points.length) this.#listen(this.#picture);
  }

  #listen(picture) {
    picture.addEventListener("pointerdown", (event) => {
      if (event.button !== 0) return;
      picture.setPointerCapture(event.pointerId);
      this.#start = this.#x(event);
      this.#point(event);
    });
    picture.addEventListener("pointermove", (event) => this.#point(event));
    picture.addEventListener("pointerup", (event) => this.#zoom(event));
    picture.addEventListener("pointercancel", () => this.#hide());
    // A finger leaves at the end of each tap, whose values are to stay.
    picture.addEventListener("pointerleave", (event) => event.pointerType !== "touch" && this.#hide());
    picture.addEventListener("dblclick", () => this.#draw(this.#whole));
  }

  #x({ clientX, clientY }) {
    return new DOMPoint(clientX, clientY).matrixTransform(this.#picture.getScreenCTM().inverse()).x;
  }

  #nearest(x) {
    return this.#shown.points.reduce((best, point) => (Math.abs(point.x - x) < Math.abs(best.x - x) ? point : best));
  }

  #hide() {
    this.#start = null;
    this.#marker.remove();
    this.#tip.hidden = true;
  }

  #point(event) {
    const point = this.#nearest(this.#x(event));
    const other = this.#start === null ? point : this.#nearest(this.#start);
    this.#marker.setAttribute("x", Math.min(point.x, other.x) - 0.5);
    this.#marker.setAttribute("width", Math.abs(point.x - other.x) + 1);
    if (!this.#marker.isConnected) this.#picture.append(this.#marker);
    const row = (name, index) => [html("dt", {}, name || "value"), html("dd", {}, point.values[index] ?? "null")];
    this.#tell(event, html("b", {}, point.label), html("dl", {}, this.#shown.series.map(row)));
  }

  /** Shows the nodes beside the pointer. */
  #tell({ clientX, clientY }, ...nodes) {
    const [tip, box] = [this.#tip, this.element.getBoundingClientRect()];
    tip.replaceChildren(...nodes);
    tip.hidden = false;
    const x = clientX - box.left;
    const left = x < box.width / 2 ? x + 14 : x - 14 - tip.offsetWidth;
    tip.style.left = `${clamp(left, 0, box.width - tip.offsetWidth)}px`;
    tip.style.top = `${clamp(clientY - box.top - tip.offsetHeight - 8, 0, box.height - tip.offsetHeight)}px`;
  }

  async #zoom(event) {
    const [start, end] = [this.#start, this.#x(event)];
    this.#start = null;
    if (start === null || Math.abs(end - start) < dragMin) return;
    const [first, last] = [Math.min(start, end), Math.max(start, end)].map((x) => this.#nearest(x).index);
    if (first === last) return;
    this.pane.onZoom();
    const range = { from: first, to: last + 1 };
    try {
      this.#draw(await this.#request(range), range);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      this.#tell(event, html("span", { class: "bad" }, error.message));
    }
  }
}
