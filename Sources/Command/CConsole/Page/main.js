// The console: it connects the editor, the views and the server.

import { Catalog } from "./catalog.js";
import { Cluster } from "./cluster.js";
import { Connection, RequestError } from "./connection.js";
import { byId, clamp, emptyView, html, poll, stored, storedInWindow } from "./dom.js";
import { Editor } from "./editor.js";
import { examples } from "./examples.js";
import { Importer } from "./import.js";
import { Language } from "./language.js";
import { Results } from "./results.js";
import { Streams } from "./streams.js";
import { addKeywords, coloured } from "./syntax.js";
import { Tabs } from "./tabs.js";

const views = ["results", "streams", "cluster"];
const history = { entriesMax: 100, lettersMax: 1_000_000 };
const keys = [
  ["Ctrl-Enter", "Run the selection, or the statement at the cursor"],
  ["Ctrl-Shift-Enter", "Run everything"],
  ["Esc", "Cancel the running script; in the editor after a second, or with a second Esc"],
  ["Ctrl-O, Ctrl-S, Alt-N", "Open a script, save it as a file, begin a new one"],
  ["Ctrl-Space", "Complete; Tab takes the choice"],
  ["F1", "Help on the word at the cursor"],
  ["F8", "Go to the next error"],
  ["Ctrl-/", "Comment lines out, or in"],
  ["Esc, then Tab", "Leave the editor; the script goes on"],
  ["Alt-1, Alt-2, Alt-3", "Results, streams, cluster"],
  ["Alt-E, Alt-C, Alt-H", "Editor, catalog, history"],
];

const state = {
  /** Whether the server is connected, and takes requests from this user. */
  isReady: false,
  /** Whether the session has variables or functions, which end with the page. */
  hasVariables: false,
  needsLogin: false,
  /** The user and password of the last login, for the next connection. They are never stored. */
  account: null,
  /** The running script as a promise, and whether it is a refresh. */
  running: null,
  isRefreshing: false,
  lastScript: "",
  refreshTimer: 0,
  /** Waits after an Esc in the editor for a Tab; 0 when it does not wait. */
  escapeTimer: 0,
};

const connection = new Connection({ onOpen: didConnect, onClose: didDisconnect });
const editor = new Editor(byId("editor"));
const language = new Language(connection, editor);
stored.onFailure = () => setProgress("The browser cannot keep the scripts. Save them as files.");
const tabs = new Tabs(editor, { showList, onSwitch: () => language.check() });
const results = new Results(connection, byId("results"), () => setRefresh(0));
const catalog = new Catalog(connection, {
  show: (script) => run(script),
  insert: (name) => editor.replace(editor.selection.from, editor.selection.to, name),
  onLoad: (content) => {
    state.hasVariables = content.variables.length + content.functions.length > 0;
    language.setCatalog(content);
  },
});
const streams = new Streams(connection, byId("streams"), {
  isWanted: () => state.isReady && !byId("streams").hidden,
  show: (script) => run(script),
  offer: offer("streams"),
  countRows: (name) => catalog.count(name),
});
const cluster = new Cluster(connection, byId("cluster"), { isReady: () => state.isReady, offer: offer("cluster") });
new Importer(connection, {
  showList,
  storedTables: () => catalog.storedTables,
  onTable: async ({ name, script, firstRows, messages }) => {
    tabs.add(`import of ${name}`, script);
    await run(firstRows);
    for (const message of messages) results.addMessage(message);
  },
});
const refresh = byId("refresh").querySelector("select");

// The connection

function setStatus(text, tone) {
  byId("connection").textContent = text;
  byId("connection").className = tone;
}

async function didConnect() {
  try {
    const session = await connection.request("hello");
    addKeywords(session.keywords);
    editor.draw();
    if (!state.account) return begin(session);
    await logIn(state.account);
  } catch (error) {
    state.account = null;
    if (connection.isOpen) showLogin(error.message);
  }
}

async function logIn(account) {
  const session = await connection.request("login", account);
  state.account = account;
  begin(session);
}

function noteUser({ user, needsLogin }) {
  state.needsLogin = needsLogin;
  state.isReady = !needsLogin;
  if (user !== state.account?.user) state.account = null;
  byId("show-login").hidden = false;
  byId("show-login").textContent = needsLogin ? "Log in" : user;
  if (needsLogin) showLogin("");
}

function begin(session) {
  noteUser(session);
  if (session.needsLogin) return setStatus("not logged in", "");
  byId("login").close();
  byId("login").querySelector("[name=password]").value = "";
  setStatus("connected", "good");
  byId("connection").title = `Weir ${session.version}`;
  if (storedInWindow.get("hadSession", false)) setProgress("A new session: its variables are empty.");
  storedInWindow.set("hadSession", true);
  language.start();
  catalog.load();
  streams.update();
}

function didDisconnect(reason) {
  state.isReady = state.hasVariables = false;
  language.stop();
  cluster.reset();
  setStatus("reconnecting", "bad");
  if (reason && !state.needsLogin) setProgress(reason);
}

function showLogin(message) {
  byId("login").querySelector("p").textContent = message;
  if (!byId("login").open) byId("login").showModal();
}

byId("login").addEventListener("submit", (event) => {
  event.preventDefault();
  logIn(Object.fromEntries(new FormData(event.target))).catch((error) => showLogin(error.message));
});

// Running

function setProgress(text) {
  byId("progress").textContent = text;
}

const duration = (milliseconds) =>
  milliseconds < 1000 ? `${Math.round(milliseconds)} ms` : `${(milliseconds / 1000).toFixed(1)} s`;

/** The offset of a line and column of an error, which count from 1 and in Unicode scalars. */
function offsetOf(line, column) {
  return editor.lineStart(line - 1) + [...editor.line(line - 1)].slice(0, column - 1).join("").length;
}

/** Shows the errors of a run. `isInEditor` is true when the editor still has the script at the same lines. */
function showErrors(errors, isInEditor) {
  const marks = errors.map((error) => {
    const range = isInEditor && error.range;
    const mark = range && {
      from: offsetOf(range[0], range[1]),
      to: offsetOf(range[2], range[3]),
      kind: "error",
      message: error.message,
    };
    results.addError(error, mark && (() => editor.select(mark.from, mark.to)));
    return error.kind !== "interrupted" && mark;
  });
  editor.mark("run", marks.filter(Boolean));
}

/** Returns the last output; null after an error. */
async function execute(script, linesBefore, isRefresh) {
  const [start, text] = [performance.now(), editor.text];
  let last = {};
  const timer = setInterval(() => {
    setProgress(`Running for ${duration(performance.now() - start)}`);
    byId("cancel").disabled = false;
  }, 500);
  results.begin(isRefresh);
  byId("cancel").disabled = isRefresh;
  try {
    const add = (output) => {
      if (output.kind !== "notice" && output.kind !== "background") last = output;
      results.add(output);
    };
    noteUser(await connection.request("run", { script, linesBefore, ...results.chartSize }, add));
    results.end();
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    last = null;
    showErrors(error.errors, linesBefore !== undefined && text === editor.text);
  } finally {
    clearInterval(timer);
    stopEscapeTimer();
    byId("cancel").disabled = true;
  }
  setProgress(`${last ? "Took" : "Ended after"} ${duration(performance.now() - start)}`);
  return last;
}

/** Runs a script, unless one runs. `linesBefore` is given for a part of the editor's text. */
async function run(script, linesBefore = undefined) {
  setRefresh(0);
  if (state.isRefreshing) await state.running;
  if (state.running || !script.trim()) return null;
  showView("results");
  byId("refresh").hidden = true;
  editor.mark("run", []);
  setProgress("Running");
  state.running = execute(script, linesBefore, false).finally(() => (state.running = null));
  const last = await state.running;
  state.lastScript = script;
  if (last && results.endsWithValue) offerRefresh(script);
  if (state.isReady) catalog.update();
  return last;
}

function runRange(from, to) {
  const { line, character } = editor.position(from);
  const script = editor.text.slice(from, to);
  remember(script);
  // Blanks keep the columns of errors in the first line.
  return run(" ".repeat([...editor.line(line).slice(0, character)].length) + script, line);
}

/** The last statement of a script if it changes nothing; else null. */
async function repeatableEnd(script) {
  // The header shows a lost connection.
  const statements = await connection.request("statements", { text: script }).catch(() => null);
  const [line, column, , onlyReads] = statements?.at(-1) ?? [];
  if (!onlyReads) return null;
  const [first, ...rest] = script.split("\n").slice(line - 1);
  return [[...first].slice(column - 1).join(""), ...rest].join("\n");
}

async function offerRefresh(script) {
  const statement = await repeatableEnd(script);
  if (statement && script === state.lastScript && !state.running) byId("refresh").hidden = false;
}

/** Runs the selection, or the statement at the cursor. The server refuses a part that may be half a statement. */
async function runSelection() {
  if (state.running && !state.isRefreshing) return;
  const [text, { from, to }] = [editor.text, editor.selection];
  const parts = { before: text.slice(0, from), selected: text.slice(from, to), after: text.slice(to) };
  let lines;
  try {
    lines = await connection.request("choose", parts);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return refuse(error.errors, text === editor.text);
  }
  if (text !== editor.text) return;
  if (from < to) runRange(from, to);
  else if (lines) runRange(editor.lineStart(lines[0] - 1), editor.lineEnd(lines[1] - 1));
}

function refuse(errors, isInEditor) {
  setRefresh(0);
  showView("results");
  byId("refresh").hidden = true;
  results.begin(false);
  showErrors(errors, isInEditor);
  setProgress("Nothing has run");
}

const runAll = () => runRange(0, editor.text.length);

function cancel() {
  // A lost connection has cancelled the script already.
  if (state.running) connection.request("cancel").catch(() => {});
}

function stopEscapeTimer() {
  clearTimeout(state.escapeTimer);
  state.escapeTimer = 0;
}

/** In the editor, Esc may also be the start of "Esc, then Tab", so it waits for that key. */
function pressEscape(isInEditor) {
  const isSecond = state.escapeTimer !== 0;
  stopEscapeTimer();
  if (!isInEditor || isSecond) cancel();
  else if (state.running) state.escapeTimer = setTimeout(() => pressEscape(false), 1000);
}

async function fetchNotices() {
  // The header shows a lost connection.
  const messages = await connection.request("notices").catch(() => []);
  for (const message of messages) results.addMessage(message);
  if (messages.length && byId("results").hidden) byId("results-tab").classList.add("news");
}

function setRefresh(milliseconds) {
  refresh.value = milliseconds;
  clearInterval(state.refreshTimer);
  if (milliseconds > 0) state.refreshTimer = setInterval(refreshLastStatement, milliseconds);
}

async function refreshLastStatement() {
  if (state.running || !state.isReady || document.hidden || byId("results").hidden || results.isSaving) return;
  state.isRefreshing = true;
  state.running = (async () => {
    const script = await repeatableEnd(state.lastScript);
    if (!script || !(await execute(script, undefined, true))) setRefresh(0);
  })();
  await state.running.finally(() => Object.assign(state, { running: null, isRefreshing: false }));
}

// Examples and history

/** Adds a script to the history, with its passwords hidden by the server. */
async function remember(text) {
  // The header shows a lost connection.
  const script = await connection.request("mask", { text }).catch(() => "");
  if (!script.trim()) return;
  let room = history.lettersMax;
  const entries = [
    { script, time: Date.now() },
    ...stored.get("history", []).filter((entry) => entry.script !== script),
  ];
  const fits = (entry) => entry.script.length <= room && (room -= entry.script.length) >= 0;
  stored.set("history", entries.filter(fits).slice(0, history.entriesMax));
}

function load(name, script) {
  byId("list").close();
  tabs.add(name, script);
}

async function runExample({ title, script, view, refreshes }) {
  load(title, script);
  if (!(await runAll())) return;
  if (refreshes) setRefresh(1000);
  if (view) showView(view);
}

function exampleCards() {
  const card = (example) =>
    html(
      "button",
      { click: () => runExample(example) },
      html("b", {}, example.title),
      html("span", {}, example.summary),
    );
  return html("div", { class: "examples" }, examples.map(card));
}

function offer(view) {
  const example = examples.find((example) => example.view === view);
  return html("button", { class: "primary", click: () => runExample(example) }, "Run an example");
}

function showList(title, ...nodes) {
  byId("list-title").textContent = title;
  byId("list-body").replaceChildren(...nodes);
  if (!byId("list").open) byId("list").showModal();
  byId("list-body").querySelector("input, button")?.focus();
}

function showHistory() {
  const entries = stored.get("history", []);
  if (!entries.length)
    return showList("History", html("p", {}, "The scripts that you run are kept here, in this browser."));
  const item = ({ script, time }) => {
    const start = script.trim().split("\n").slice(0, 3).join("\n").slice(0, 400);
    return html(
      "button",
      { click: () => load("from the history", script) },
      html("small", {}, new Date(time).toLocaleString()),
      html("pre", {}, coloured(start)),
    );
  };
  const items = html("div", { class: "history" }, entries.map(item));
  const input = ({ target }) =>
    entries.forEach(({ script }, index) => (items.children[index].hidden = !script.includes(target.value)));
  const clear = () => {
    stored.set("history", []);
    showHistory();
  };
  const search = html("input", { type: "search", placeholder: "Search", "aria-label": "Search the history", input });
  showList(
    "History",
    html("div", { class: "filter" }, search, html("button", { class: "quiet", click: clear }, "Clear")),
    items,
  );
}

function showKeys() {
  const row = ([key, meaning]) => [html("dt", {}, html("kbd", {}, key)), html("dd", {}, meaning)];
  showList("Keys", html("dl", {}, keys.map(row)), html("p", {}, "On a Mac, ⌘ does what Ctrl does."));
}

// Views

function showView(name) {
  for (const view of views) {
    byId(view).hidden = view !== name;
    byId(`${view}-tab`).setAttribute("aria-selected", view === name);
    byId(`${view}-tab`).tabIndex = view === name ? 0 : -1;
  }
  document.body.dataset.view = name;
  if (name === "results") byId("results-tab").classList.remove("news");
  streams.update();
  cluster.update();
}

function enterView(name) {
  showView(name);
  byId(name).focus();
}

views.forEach((view, index) => {
  byId(`${view}-tab`).addEventListener("click", () => showView(view));
  byId(`${view}-tab`).addEventListener("keydown", (event) => {
    const other = views[index + { ArrowRight: 1, ArrowLeft: -1 }[event.key]];
    if (!other) return;
    showView(other);
    byId(`${other}-tab`).focus();
  });
});

function setEditorShare(percent) {
  const share = Math.round(clamp(percent, 8, 80) * 10) / 10;
  byId("editor").style.height = `${share}vh`;
  byId("splitter").setAttribute("aria-valuenow", share);
  return share;
}

byId("splitter").addEventListener("pointerdown", (event) => event.target.setPointerCapture(event.pointerId));
byId("splitter").addEventListener("pointermove", (event) => {
  if (!event.target.hasPointerCapture(event.pointerId)) return;
  const height = event.clientY - byId("editor").getBoundingClientRect().top - byId("hint").offsetHeight;
  stored.set("editorShare", setEditorShare((100 * height) / innerHeight));
});
byId("splitter").addEventListener("keydown", (event) => {
  const step = { ArrowUp: -4, ArrowDown: 4 }[event.key];
  if (step) stored.set("editorShare", setEditorShare(Number(event.target.getAttribute("aria-valuenow")) + step));
});

const shortcuts = {
  ...Object.fromEntries(views.map((view, index) => [`Digit${index + 1}`, () => enterView(view)])),
  KeyE: () => editor.area.focus(),
  KeyC: () => byId("catalog-filter").focus(),
  KeyH: showHistory,
  KeyN: () => tabs.add(),
};
const controlKeys = { o: () => tabs.showKept(), s: () => tabs.save() };

document.addEventListener("keydown", (event) => {
  if (event.defaultPrevented || document.querySelector("dialog[open]")) return;
  if (event.key === "Escape") return pressEscape(event.target === editor.area);
  if (event.key === "Tab") return stopEscapeTimer();
  const hasControl = event.ctrlKey || event.metaKey;
  if (event.key === "Enter" && hasControl) (event.shiftKey ? runAll : runSelection)();
  else if (hasControl && !event.altKey && controlKeys[event.key]) controlKeys[event.key]();
  else if (event.altKey && !event.ctrlKey && shortcuts[event.code]) shortcuts[event.code]();
  else return;
  event.preventDefault();
});

const clicks = {
  run: runSelection,
  "run-all": runAll,
  cancel,
  "show-examples": () => showList("Examples", exampleCards()),
  "show-history": showHistory,
  "show-keys": showKeys,
  "show-login": () => showLogin(""),
  "list-close": () => byId("list").close(),
};
for (const [id, action] of Object.entries(clicks)) byId(id).addEventListener("click", action);

refresh.addEventListener("change", () => setRefresh(Number(refresh.value)));
document.addEventListener("selectionchange", () => {
  byId("run").textContent = editor.selection.from < editor.selection.to ? "Run selection" : "Run statement";
});
addEventListener("beforeunload", (event) => {
  if (state.hasVariables || tabs.hasUnkeptText) event.preventDefault();
});
poll(500, () => state.isReady, fetchNotices);
poll(
  1000,
  () => state.isReady && !state.running,
  () => catalog.follow(),
);

setEditorShare(stored.get("editorShare", 28));
byId("results").append(
  emptyView("Welcome to Weir", "Write a script above, or start with one of these.", exampleCards()),
);
showView("results");
editor.area.focus();
