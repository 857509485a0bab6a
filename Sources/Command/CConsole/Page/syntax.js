// Colours for the script language and for TDengine's SQL. The server adds the keywords of its lexer.

const keywords = new Set(
  `by stable stream database tags using interval sliding fill partition session state_window event_window count_window
  subtable trigger watermark show describe explain into values join on as limit slimit`.split(/\s+/),
);
const types = new Set(
  `bool char short int long float double symbol string blob date month time minute second datetime timestamp nanotime
  nanotimestamp uuid ipaddr any`
    .split(/\s+/)
    .map((word) => word.toUpperCase()),
);
const constants = /^(?:true|false|null|NULL|LINE|AREA|BAR|COLUMN|PIE|SCATTER|KLINE|VALUE|RANGE|HASH|LIST|COMPO)$/;

const pattern = new RegExp(
  [
    /(?<comment>\/\/.*|\/\*[^]*?(?:\*\/|(?![^]))|(?<=(?:^|[;,(])[ \t]*)--(?:[ \t].*)?$)/,
    /(?<string>"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?|`[\p{L}\d_.]*(?:`(?![\p{L}\d_]))?)/u,
    /(?<number>\d(?:\w|[.:](?=\d))*)/,
    /(?<word>[\p{L}_][\p{L}\d_]*(?:!(?=[({]))?)/u,
  ]
    .map((part) => part.source)
    .join("|"),
  "gmu",
);

export function addKeywords(words) {
  for (const word of words) keywords.add(word.toLowerCase());
}

function kindOfWord(word, before, after) {
  if (constants.test(word) || types.has(word)) return "constant";
  const isKeyword = before !== "." && keywords.has(word.toLowerCase());
  if (after === "(" || after === "{")
    return isKeyword && /^(?:if|for|while|def|do|try|else|catch)$/.test(word) ? "keyword" : "call";
  return isKeyword ? "keyword" : null;
}

/** The coloured parts `{from, to, kind}` of a text that overlap the offsets from `start` to `end`. */
export function tokens(text, start = 0, end = text.length) {
  const found = [];
  for (const match of text.matchAll(pattern)) {
    const [from, to] = [match.index, match.index + match[0].length];
    if (from >= end) break;
    if (to <= start) continue;
    const { comment, string, word } = match.groups;
    const kind = word ? kindOfWord(word, text[from - 1], text[to]) : comment ? "comment" : string ? "string" : "number";
    if (kind) found.push({ from, to, kind });
  }
  return found;
}

/** The nodes of a part of a text, with a span for each of the ranges, which are in ascending order. */
export function spans(text, ranges, start = 0, end = text.length) {
  const nodes = document.createDocumentFragment();
  let offset = start;
  for (const range of ranges) {
    const [from, to] = [Math.max(offset, range.from), Math.min(end, range.to)];
    if (from >= to) continue;
    const span = document.createElement("span");
    span.className = range.kind;
    span.textContent = text.slice(from, to);
    nodes.append(text.slice(offset, from), span);
    offset = to;
  }
  nodes.append(text.slice(offset, end));
  return nodes;
}

export const coloured = (text) => spans(text, tokens(text));
