// The live graph of `getStreamTopology()`. Rates are the differences of its counts.

import { compact, emptyView, grouped, html, poll, svg } from "./dom.js";

const box = { width: 164, height: 96, gapX: 36, gapY: 18 };
const samplesKept = 30;

/** The pairs of ids between which rows flow. */
function edgesOf(nodes) {
  const ids = new Set(nodes.map(({ id }) => id));
  const pairs = nodes.flatMap(({ id, source, targets }) => [
    [source, id],
    ...(targets ?? "").split("\n").map((target) => [id, target]),
  ]);
  return pairs.filter(([from, to]) => from !== to && ids.has(from) && ids.has(to));
}

/** Gives each node a column after those of its sources, and a row beside its first source where that is free. */
function layout(nodes, edges) {
  const next = new Map(nodes.map(({ id }) => [id, []]));
  for (const [from, to] of edges) next.get(from).push(to);
  const fed = new Set(edges.map(([, to]) => to));
  const starts = [...next.keys()].sort((a, b) => fed.has(a) - fed.has(b) || !next.get(a).length - !next.get(b).length);
  const places = new Map();
  const finished = [];
  let rowCount = 0;
  function visit(id, row) {
    places.set(id, { column: 0, row });
    let isFirst = true;
    for (const to of next.get(id)) {
      if (places.has(to)) continue;
      visit(to, isFirst ? row : rowCount++);
      isFirst = false;
    }
    finished.push(id);
  }
  for (const id of starts) if (!places.has(id)) visit(id, rowCount++);
  // The reverse order of finishing is topological; an edge against it closes a cycle.
  const rank = new Map(finished.reverse().map((id, index) => [id, index]));
  for (const id of finished) {
    for (const to of next.get(id).filter((to) => rank.get(to) > rank.get(id))) {
      places.get(to).column = Math.max(places.get(to).column, places.get(id).column + 1);
    }
  }
  const point = ({ column, row }) => ({ x: column * (box.width + box.gapX), y: row * (box.height + box.gapY) });
  return new Map([...places].map(([id, place]) => [id, point(place)]));
}

function edgePath(from, to) {
  const [x1, y1, x2, y2] = [from.x + box.width, from.y + box.height / 2, to.x, to.y + box.height / 2];
  const bend = x2 > x1 ? (x2 - x1) / 2 : 2 * box.gapX;
  return `M${x1} ${y1} C${x1 + bend} ${y1} ${x2 - bend} ${y2} ${x2} ${y2} m-6 -4 l6 4 l-6 4`;
}

function sparkline(rates) {
  const most = Math.max(1, ...rates) * 1.15;
  const start = samplesKept - rates.length;
  const points = rates.map((rate, index) => `${start + index},${(20 - (19 * rate) / most).toFixed(1)}`).join(" ");
  const area = rates.length > 1 && svg("polygon", { points: `${start},20 ${points} ${samplesKept - 1},20` });
  const attributes = { viewBox: `0 0 ${samplesKept - 1} 20`, preserveAspectRatio: "none", "aria-hidden": "true" };
  return svg("svg", attributes, area, svg("polyline", { points }));
}

/** The script for some rows of a table. Other users choose its name, which must not become code. */
function rowsScript({ name, rowCount }) {
  const [, database, table] = name.match(/^([\p{L}\d_]+(?:[ -][\p{L}\d_]+)*)\.([^]+)$/u) ?? [];
  // Only shared tables are counted.
  if (rowCount !== null || !database) return `tail(objByName(${JSON.stringify(name)}), 1000)`;
  return `select * from \`${database}\`.${JSON.stringify(table)} limit 1000`;
}

export class Streams {
  /** By id: `{count, time, rates}`. */
  #samples = new Map();
  /** The nodes and edges that are drawn. They stay while the graph does, so that focus and animations go on. */
  #shape = null;
  #cards = new Map();
  #lines = [];

  /** `show` runs a script; `offer` is the button of an example; `countRows` is `Catalog.count`. */
  constructor(connection, element, { isWanted, show, offer, countRows }) {
    Object.assign(this, { connection, element, show, offer, countRows });
    this.errors = html("ul", { class: "errors" });
    this.update = poll(1000, isWanted, () => this.#update());
    new ResizeObserver(() => this.#fit()).observe(element);
  }

  async #update() {
    let nodes;
    try {
      nodes = await this.connection.watch("getStreamTopology()");
    } catch (error) {
      this.#shape = null;
      return this.element.replaceChildren(emptyView("The streams cannot be read", error.message));
    }
    this.#sample(nodes);
    const edges = edgesOf(nodes);
    const shape = JSON.stringify([nodes.map(({ id }) => id), edges]);
    if (shape !== this.#shape) this.#build(nodes, edges);
    this.#shape = shape;
    for (const node of nodes) this.#fill(this.#cards.get(node.id), node);
    for (const { from, to, line } of this.#lines)
      line.classList.toggle("flowing", (this.#rate(from) ?? 1) > 0 && (this.#rate(to) ?? 1) > 0);
    const failures = nodes.filter(({ lastError }) => lastError).map(({ name, lastError }) => `${name}: ${lastError}`);
    if (failures.join("") !== this.errors.textContent)
      this.errors.replaceChildren(...failures.map((text) => html("li", {}, text)));
  }

  #sample(nodes) {
    const now = performance.now();
    const sample = (node) => {
      const { id, rowCount } = node;
      const old = this.#samples.get(id);
      const { count, time } = this.#listed(node) ?? { count: Number(rowCount), time: now };
      // After a pause of the view, or with a new node of the same name, the rates begin again.
      if (!old || count < old.count || time - old.time > 10_000) return [id, { count, time, rates: [] }];
      if (time - old.time < 500) return [id, old];
      return [
        id,
        { count, time, rates: [...old.rates, (1000 * (count - old.count)) / (time - old.time)].slice(-samplesKept) },
      ];
    };
    // The size of any other table says nothing about the rows that replace others.
    const isCounted = ({ kind, detail, rowCount }) => rowCount !== null && (kind !== "table" || /stream/i.test(detail));
    this.#samples = new Map(nodes.filter((node) => isCounted(node) || this.#listed(node)).map(sample));
  }

  /** The topology does not count the rows of time-series tables, but the catalog does. */
  #listed({ kind, name, rowCount }) {
    return kind === "table" && rowCount === null ? this.countRows(name) : undefined;
  }

  /** Rows a second; undefined for a node without counts. */
  #rate(id) {
    const rates = this.#samples.get(id)?.rates;
    return rates && (rates.at(-1) ?? 0);
  }

  #build(nodes, edges) {
    const places = layout(nodes, edges);
    this.#lines = edges.map(([from, to]) => ({
      from,
      to,
      line: svg("path", { d: edgePath(places.get(from), places.get(to)) }),
    }));
    this.#cards = new Map(nodes.map((node) => [node.id, this.#card(node, places.get(node.id))]));
    if (!nodes.length) {
      const text =
        "Stream tables, subscriptions, engines and CREATE STREAMs appear here, with the rows that flow through them.";
      return this.element.replaceChildren(emptyView("No streams yet", text, this.offer));
    }
    this.width = Math.max(...[...places.values()].map(({ x }) => x)) + box.width;
    const height = Math.max(...[...places.values()].map(({ y }) => y)) + box.height;
    const lines = svg(
      "svg",
      { width: this.width, height, "aria-hidden": "true" },
      this.#lines.map(({ line }) => line),
    );
    this.graph = html("div", { class: "graph" }, lines, [...this.#cards.values()]);
    this.element.replaceChildren(this.graph, this.errors);
    this.#fit();
  }

  /** The graph takes the width of the view within limits; a wider one scrolls. */
  #fit() {
    if (this.graph) this.graph.style.zoom = Math.max(0.75, Math.min(1.1, (this.element.clientWidth - 48) / this.width));
  }

  #card({ kind, name, detail, rowCount }, { x, y }) {
    const scripts = {
      table: rowsScript({ name, rowCount }),
      subscription: "getStreamingStat(`subWorkers)",
      engine: "getStreamEngineStat()",
      graph: `getStreamGraphMeta(${JSON.stringify(name)})`,
      stream:
        "select stream_name, db_name, status, message, late_rows, target_db, target_table, `trigger`, `watermark`, " +
        "create_time, sql from information_schema.ins_streams",
      source: "mqtt::getSubscriberStat()",
      sink:
        detail === "notify"
          ? "select stream_name, status, notify_sent, notify_queued, notify_dropped, notify_error " +
            "from information_schema.ins_streams"
          : 'select * from getStreamTopology() where kind = "sink"',
    };
    // The class `graph` is that of the whole drawing.
    const style = kind === "graph" ? "stream" : kind;
    const card = html("button", { class: `node ${style}`, "data-name": name, click: () => this.show(scripts[kind]) });
    Object.assign(card.style, { left: `${x}px`, top: `${y}px`, width: `${box.width}px`, height: `${box.height}px` });
    return card;
  }

  #fill(card, node) {
    const { id, kind, name, detail, backlog, lateRows, failedRows, lastError } = node;
    const { checkpointAge, checkpointBytes, checkpointFailures } = node;
    const savedSeconds = checkpointAge === null ? null : compact(Math.round(Number(checkpointAge) / 1000));
    const rowCount = this.#listed(node)?.count ?? node.rowCount;
    const rates = this.#samples.get(id)?.rates;
    const count = (label, value, tone) =>
      value !== null && html("span", { class: Number(value) > 0 && tone }, `${compact(value)} ${label}`);
    const rate =
      rates &&
      html(
        "span",
        { class: "rate" },
        html("b", {}, rates.length ? compact(Math.round(10 * rates.at(-1)) / 10) : "…"),
        " rows/s",
      );
    const heading =
      {
        subscription: detail === "client" ? "client" : kind,
        stream: detail === "ready" ? kind : `${detail} stream`,
        graph: `${detail} graph`,
        source: `${detail} source`,
        sink: `${detail} sink`,
      }[kind] ?? detail;
    const counts = [
      kind === "table" && count("rows", rowCount),
      count("waiting", backlog, "warn"),
      count("late", lateRows, "warn"),
      // The card has room for the age of a checkpoint only without this count.
      (savedSeconds === null || Number(failedRows) > 0) && count("failed", failedRows, "bad"),
      savedSeconds !== null && html("span", {}, `saved ${savedSeconds} s ago`),
    ];
    card.classList.toggle("failing", Boolean(lastError));
    const checkpoints =
      checkpointBytes !== null && `checkpoint of ${grouped(Number(checkpointBytes))} bytes, ${checkpointFailures} failed`;
    card.title = [name, rowCount !== null && `${grouped(Number(rowCount))} rows so far`, checkpoints, lastError]
      .filter(Boolean)
      .join("\n");
    // The table of a subscription is the node before it, and the database goes above the name.
    const [, database, own] =
      name.match(/^(?:([^./]*)\.)?orca_(?:table|graph)\.([^./]*)$/) ??
      name.match(kind === "table" || kind === "stream" ? /^(?:([^.]*)\.)?([^]*)$/ : /^()(?:[^/]*\/(?=\S))?([^]*)$/);
    card.replaceChildren(
      html("small", {}, database ? `${heading} in ${database}` : heading),
      html("strong", {}, own),
      html("span", { class: "flow" }, rate, rates && sparkline(rates)),
      html("span", { class: "counts" }, counts),
    );
  }
}
