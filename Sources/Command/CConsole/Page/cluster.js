// The nodes of a cluster, their roles over time, and buttons for faults. All come from the functions that scripts have.

import { emptyView, grouped, html, poll, stored, svg } from "./dom.js";

const timelineSeconds = 60;
const roleNames = { preCandidate: "candidate" };
const roles = ["leader", "follower", "candidate", "down"];
const roleClass = (role) => (roles.includes(role) ? role : role === "learner" ? "follower" : "down");
const list = (names) => `[${names.map((name) => JSON.stringify(name))}]`;

export class Cluster {
  /** By group and node: the periods `{role, term, from, to}` that this page has seen. */
  #periods = new Map();
  #cards = new Map();
  #nodes = [];
  /** The nodes that this page has cut off. No function tells them. */
  #cut = new Set(stored.get("cut", []));
  #shape = null;

  /** `offer` is the button of an example. */
  constructor(connection, element, { isReady, offer }) {
    Object.assign(this, { connection, element, offer });
    this.timeline = html("div", { class: "timeline" });
    this.failure = html("p", { class: "bad", role: "alert" });
    // The timeline goes on behind the other views.
    this.update = poll(
      400,
      () => isReady() && (!element.hidden || this.#nodes.length > 0),
      () => this.#update(),
    );
  }

  /** Forgets the cluster of a server that may have been restarted. */
  reset() {
    this.#periods.clear();
    this.#setCut([]);
  }

  #setCut(names) {
    this.#cut = new Set(names);
    stored.set("cut", names);
  }

  async #update() {
    const servers = [];
    try {
      this.#nodes = await this.connection.watch("getSimNodes()");
      const groups = new Set(this.#nodes.flatMap(({ groups }) => groups?.match(/\d+/g) ?? []));
      for (const group of groups) {
        const rows = await this.connection.watch(`getRaftStatus(${group})`);
        servers.push(...rows.map((row) => ({ ...row, group, role: this.#role(row) })));
      }
    } catch (error) {
      return this.#showNothing(error.message);
    }
    const shape = this.#nodes.map(({ node }) => node).join();
    if (shape !== this.#shape) this.#build();
    this.#shape = shape;
    for (const node of this.#nodes)
      this.#fill(
        node,
        servers.filter((server) => server.node === node.node),
      );
    this.#record(servers);
    if (!this.element.hidden) this.#drawTimeline();
  }

  #role({ node, role }) {
    const state = this.#nodes.find((other) => other.node === node)?.state;
    return state === "paused" ? state : (roleNames[role] ?? role);
  }

  #showNothing(reason) {
    this.#nodes = [];
    if (this.#shape === reason) return;
    this.#shape = reason;
    if (!/no cluster/i.test(reason))
      return this.element.replaceChildren(emptyView("The cluster cannot be read", reason));
    this.reset();
    const text =
      "Start the server with --cluster FILE, or make one in a script. Then stop its leader, and watch the election.";
    this.element.replaceChildren(emptyView("No cluster", text, this.offer));
  }

  async #act(script, cut = [...this.#cut]) {
    this.failure.textContent = "";
    try {
      await this.connection.watch(script);
      this.#setCut(cut);
    } catch (error) {
      this.failure.textContent = error.message;
    }
    this.update();
  }

  /** Each node that is cut off is a part of its own. */
  #toggleCut(name) {
    const names = this.#nodes.map(({ node }) => node);
    const cut = names.filter((other) => this.#cut.has(other) !== (other === name));
    const parts = [...cut.map((other) => [other]), names.filter((other) => !cut.includes(other))].filter(
      (part) => part.length,
    );
    this.#act(parts.length > 1 ? `partitionNetwork((${parts.map(list)}))` : "healNetwork()", cut);
  }

  #togglePower(name) {
    const { state } = this.#nodes.find(({ node }) => node === name);
    const action = { running: "stopDataNode", paused: "resumeDataNode" }[state] ?? "startDataNode";
    this.#act(`${action}(${list([name])})`);
  }

  #build() {
    const card = ({ node }) => {
      const parts = {
        facts: html("div"),
        power: html("button", { click: () => this.#togglePower(node) }),
        link: html("button", { click: () => this.#toggleCut(node) }),
      };
      const buttons = html("div", { class: "buttons" }, parts.power, parts.link);
      return [
        node,
        { ...parts, element: html("article", { class: "server", "aria-label": node }, parts.facts, buttons) },
      ];
    };
    this.#cards = new Map(this.#nodes.map(card));
    const legend = roles.map((role) => html("span", { class: "key" }, html("i", { class: role }), role));
    const heal = html("button", { class: "quiet", click: () => this.#act("healNetwork()", []) }, "Heal the network");
    this.element.replaceChildren(
      html(
        "div",
        { class: "servers" },
        [...this.#cards.values()].map(({ element }) => element),
      ),
      this.failure,
      html("div", { class: "legend" }, html("h2", {}, "The last minute"), legend, heal),
      this.timeline,
    );
  }

  #fill({ node, site, state }, servers) {
    const { element, facts, power, link } = this.#cards.get(node);
    const figure = (label, value) => html("span", {}, `${label} `, html("b", {}, grouped(Number(value))));
    const line = ({ group, role, term, commitIndex }) =>
      html(
        "p",
        { class: "raft" },
        html("span", { class: `role ${roleClass(role)}` }, role),
        figure("term", term),
        figure("commit", commitIndex),
        html("span", {}, `group ${group}`),
      );
    const title = html(
      "h3",
      {},
      node,
      html("small", {}, this.#cut.has(node) ? "cut off" : site.replace(/:[^:]*$/, "")),
    );
    facts.replaceChildren(title, ...(servers.length ? servers.map(line) : [html("p", { class: "raft" }, state)]));
    element.classList.toggle("cut", this.#cut.has(node));
    element.classList.toggle(
      "leads",
      servers.some(({ role }) => role === "leader"),
    );
    const labels = [
      { running: "Stop", paused: "Resume" }[state] ?? "Start",
      this.#cut.has(node) ? "Reconnect" : "Cut off",
    ];
    [power, link].forEach((button, index) => {
      if (button.textContent !== labels[index]) button.textContent = labels[index];
    });
  }

  #record(servers) {
    const now = performance.now() / 1000;
    const isOneGroup = servers.every(({ group }) => group === servers[0].group);
    const extend = ({ node, group, role, term }) => {
      const label = isOneGroup ? node : `${node} · ${group}`;
      const periods = (this.#periods.get(label) ?? []).filter(({ to }) => to > now - timelineSeconds);
      // The roles during a long wait for the server are not known.
      const last = now - periods.at(-1)?.to < 5 ? periods.at(-1) : undefined;
      if (last) last.to = now;
      if (last?.role !== role || last.term !== term) periods.push({ role, term, from: now, to: now });
      return [label, periods];
    };
    this.#periods = new Map(servers.map(extend));
  }

  #drawTimeline() {
    const [left, laneHeight, now] = [92, 26, performance.now() / 1000];
    const width = Math.max(200, this.timeline.clientWidth);
    const x = (time) => left + (width - left) * Math.max(0, 1 - (now - time) / timelineSeconds);
    const bottom = this.#periods.size * laneHeight;
    const lanes = [...this.#periods].map(([label, periods], index) => {
      const y = index * laneHeight;
      const bar = ({ role, term, from, to }) => [
        svg(
          "rect",
          { class: roleClass(role), x: x(from), y, width: Math.max(1, x(to) - x(from) - 1), height: 20, rx: 3 },
          svg("title", {}, `${role}, term ${term}`),
        ),
        role === "leader" &&
          x(to) - x(from) > 56 &&
          svg("text", { class: "term", x: x(from) + 6, y: y + 14 }, `term ${term}`),
      ];
      const ground = svg("rect", { class: "ground", x: left, y, width: width - left, height: 20, rx: 3 });
      return svg("g", {}, svg("text", { x: 0, y: y + 14 }, label), ground, periods.map(bar));
    });
    const tick = (age) => {
      const anchor = age === 0 ? "end" : age === timelineSeconds ? "start" : "middle";
      return svg("text", { x: x(now - age), y: bottom + 10, "text-anchor": anchor }, age ? `−${age} s` : "now");
    };
    const attributes = {
      width,
      height: bottom + 16,
      role: "img",
      "aria-label": "The roles of the nodes in the last minute",
    };
    this.timeline.replaceChildren(svg("svg", attributes, lanes, [60, 45, 30, 15, 0].map(tick)));
  }
}
