// The live graph of `getStreamTopology()`. Rates are the differences of its counts.

import { compact, emptyView, grouped, html, poll, svg } from "./dom.js";

const box = { width: 164, height: 96, gapX: 36, gapY: 18 };
/** The space around the steps of a stream graph, and the height of its title. */
const frame = { margin: 12, title: 50 };
const samplesKept = 30;

/** Whether a node has a card. A graph is a frame, and the parts that only connect its steps are not drawn. */
const hasCard = ({ kind, graph, step }) => kind !== "graph" && (!graph || Boolean(step));

/** The pairs of cards between which rows flow, also through nodes without a card. */
function edgesOf(nodes) {
  const next = new Map(nodes.map(({ id, targets }) => [id, (targets ?? "").split("\n")]));
  for (const { id, source } of nodes) next.get(source)?.push(id);
  const cards = new Set(nodes.filter(hasCard).map(({ id }) => id));
  return [...cards].flatMap((from) => {
    const reached = new Set(next.get(from));
    for (const id of reached) if (!cards.has(id)) for (const to of next.get(id) ?? []) reached.add(to);
    return [...reached].filter((to) => to !== from && cards.has(to)).map((to) => [from, to]);
  });
}

/**
 * Gives each card a column after those of its sources, and a row beside its first source where that is free.
 * The cards of a graph have rows of their own, inside its frame. Returns the boxes of cards and frames by their ids.
 */
function layout(all, edges) {
  const nodes = all.filter(hasCard);
  const graphOf = new Map(nodes.map(({ id, graph }) => [id, graph || ""]));
  const next = new Map(nodes.map(({ id }) => [id, []]));
  for (const [from, to] of edges) next.get(from).push(to);
  const fed = new Set(edges.map(([, to]) => to));
  const starts = [...next.keys()].sort((a, b) => fed.has(a) - fed.has(b) || !next.get(a).length - !next.get(b).length);
  const places = new Map();
  const finished = [];
  const rowCounts = new Map();
  /** Without a row, the node begins a new one of its graph. */
  function visit(id, given) {
    const graph = graphOf.get(id);
    const row = given ?? rowCounts.get(graph) ?? 0;
    if (given === undefined) rowCounts.set(graph, row + 1);
    places.set(id, { column: 0, row });
    let isFirst = true;
    for (const to of next.get(id)) {
      if (places.has(to)) continue;
      const isBeside = isFirst && graphOf.get(to) === graph;
      visit(to, isBeside ? row : undefined);
      isFirst &&= !isBeside;
    }
    finished.push(id);
  }
  for (const id of starts) if (!places.has(id)) visit(id);
  // The reverse order of finishing is topological; an edge against it closes a cycle.
  const rank = new Map(finished.reverse().map((id, index) => [id, index]));
  for (const id of finished) {
    for (const to of next.get(id).filter((to) => rank.get(to) > rank.get(id))) {
      places.get(to).column = Math.max(places.get(to).column, places.get(id).column + 1);
    }
  }
  const graphs = all.filter(({ kind }) => kind === "graph");
  const margin = graphs.length ? frame.margin : 0;
  const boxes = new Map();
  let top = 0;
  for (const { id, name } of [...graphs, { name: "" }]) {
    const first = top + (id ? frame.title + margin : 0);
    const own = [...places].filter(([member]) => graphOf.get(member) === name);
    for (const [member, { column, row }] of own) {
      const [x, y] = [margin + column * (box.width + box.gapX), first + row * (box.height + box.gapY)];
      boxes.set(member, { x, y, width: box.width, height: box.height });
    }
    if (!id) break;
    const lefts = own.length ? own.map(([member]) => boxes.get(member).x) : [margin];
    const x = Math.min(...lefts) - margin;
    const width = Math.max(Math.max(...lefts) - x + box.width + margin, 3 * box.width);
    const bottom = Math.max(first - margin, ...own.map(([member]) => boxes.get(member).y + box.height + margin));
    boxes.set(id, { x, y: top, width, height: bottom - top });
    top = bottom + box.gapY;
  }
  return boxes;
}

const isUnhealthy = ({ health }) => Boolean(health) && health !== "ok";

function placed(element, { x, y, width, height }) {
  Object.assign(element.style, { left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` });
  return element;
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
    const shape = JSON.stringify([nodes.map(({ id, graph }) => [id, graph]), edges]);
    if (shape !== this.#shape) this.#build(nodes, edges);
    this.#shape = shape;
    for (const node of nodes) if (this.#cards.has(node.id)) this.#fill(this.#cards.get(node.id), node);
    for (const { from, to, line } of this.#lines)
      line.classList.toggle("flowing", (this.#rate(from) ?? 1) > 0 && (this.#rate(to) ?? 1) > 0);
    // A graph has the last error of its parts.
    const failures = nodes
      .filter(({ graph }) => !graph)
      .flatMap((node) => [node.lastError, isUnhealthy(node) && node.health].map((text) => [node.name, text]))
      .filter(([, text]) => text)
      .map(([name, text]) => `${name}: ${text}`);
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
    const drawn = nodes.filter(({ id }) => places.has(id));
    this.#cards = new Map(drawn.map((node) => [node.id, this.#card(node, places.get(node.id))]));
    const frames = drawn
      .filter(({ kind }) => kind === "graph")
      .map(({ id }) => placed(html("div", { class: "frame" }), places.get(id)));
    if (!nodes.length) {
      const text =
        "Stream tables, subscriptions, engines and CREATE STREAMs appear here, with the rows that flow through them.";
      return this.element.replaceChildren(emptyView("No streams yet", text, this.offer));
    }
    this.width = Math.max(...[...places.values()].map(({ x, width }) => x + width));
    const height = Math.max(...[...places.values()].map(({ y, height }) => y + height));
    const lines = svg(
      "svg",
      { width: this.width, height, "aria-hidden": "true" },
      this.#lines.map(({ line }) => line),
    );
    this.graph = html("div", { class: "graph" }, frames, lines, [...this.#cards.values()]);
    this.element.replaceChildren(this.graph, this.errors);
    this.#fit();
  }

  /** The graph takes the width of the view within limits; a wider one scrolls. */
  #fit() {
    if (this.graph) this.graph.style.zoom = Math.max(0.75, Math.min(1.1, (this.element.clientWidth - 48) / this.width));
  }

  #card({ kind, name, detail, rowCount }, place) {
    const scripts = {
      table: rowsScript({ name, rowCount }),
      subscription: "getStreamingStat(`subWorkers)",
      engine: "getStreamEngineStat()",
      graph: `getStreamGraphMeta(${JSON.stringify(name)})`,
      stream:
        "select stream_name, db_name, status, message, late_rows, target_db, target_table, `trigger`, `watermark`, " +
        "create_time, sql from information_schema.ins_streams",
      source: detail === "kafka" ? "kafka::getJobStat()" : "mqtt::getSubscriberStat()",
      sink:
        detail === "notify"
          ? "select stream_name, status, notify_sent, notify_queued, notify_dropped, notify_error " +
            "from information_schema.ins_streams"
          : 'select * from getStreamTopology() where kind = "sink"',
    };
    // The class `graph` is that of the whole drawing.
    const style = kind === "graph" ? "stream title" : kind;
    const card = html("button", { class: `node ${style}`, "data-name": name, click: () => this.show(scripts[kind]) });
    return placed(card, kind === "graph" ? { ...place, height: frame.title } : place);
  }

  #fill(card, node) {
    const { id, kind, name, detail, backlog, lateRows, failedRows, lastError, step, semantics, health } = node;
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
        graph: node.node ? `${detail} graph on ${node.node}` : `${detail} graph`,
        source: `${detail} source`,
        sink: `${detail} sink`,
      }[kind] ?? detail;
    const counts = [
      semantics && html("span", {}, semantics),
      health && html("span", { class: isUnhealthy(node) && "bad" }, health.split(":")[0]),
      kind === "table" && count("rows", rowCount),
      count("waiting", backlog, "warn"),
      count("late", lateRows, "warn"),
      // The card has room for the age of a checkpoint only without this count.
      (savedSeconds === null || Number(failedRows) > 0) && count("failed", failedRows, "bad"),
      savedSeconds !== null && html("span", {}, `saved ${savedSeconds} s ago`),
    ];
    card.classList.toggle("failing", Boolean(lastError) || isUnhealthy(node));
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
      html("strong", {}, step || own),
      html("span", { class: "flow" }, rate, rates && sparkline(rates)),
      html("span", { class: "counts" }, counts),
    );
  }
}
