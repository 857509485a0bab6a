// Helpers of all views. Text from the server enters the page only as text nodes and attribute values.

export const byId = (id) => document.getElementById(id);

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value !== false && value != null) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.flat(2).filter((child) => child != null && child !== false && child !== ""));
  return element;
}

/** An HTML element. An attribute whose value is a function is the listener of that event. */
export const html = (tag, attributes = {}, ...children) => fill(document.createElement(tag), attributes, children);

export const svg = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

export const clamp = (value, least, most) => Math.max(least, Math.min(most, value));
export const isTemporal = (type) => /DATE|MONTH|TIME|MINUTE|SECOND/.test(type);
export const grouped = (number) => number.toLocaleString("en-US");
export const counted = (number, noun) => `${grouped(number)} ${noun}${number === 1 ? "" : "s"}`;
export const compact = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 }).format;

/** The text of a view that has nothing to show. */
export const emptyView = (title, text, ...more) =>
  html("div", { class: "empty" }, html("h2", {}, title), html("p", {}, text), more);

export function download(name, parts, type) {
  const address = URL.createObjectURL(new Blob(parts, { type }));
  html("a", { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000);
}

/** Values in a storage of the browser. `onFailure` is called when it has no room, or keeps nothing. */
function values(storageName) {
  const attempt = (step, otherwise) => {
    try {
      return step(window[storageName]);
    } catch (error) {
      return otherwise(error);
    }
  };
  return {
    onFailure() {},
    get: (key, usual) =>
      attempt(
        (storage) => JSON.parse(storage.getItem(`weir.${key}`)) ?? usual,
        () => usual,
      ),
    keys: (prefix) =>
      attempt(Object.keys, () => [])
        .filter((key) => key.startsWith(`weir.${prefix}`))
        .map((key) => key.slice("weir.".length)),
    /** Returns whether the value is kept. */
    set(key, value) {
      const write = (storage) => {
        storage.setItem(`weir.${key}`, JSON.stringify(value));
        return true;
      };
      return attempt(write, this.onFailure) === true;
    },
    remove(key) {
      attempt((storage) => storage.removeItem(`weir.${key}`), this.onFailure);
    },
  };
}

/** Values for all windows with this address. */
export const stored = values("localStorage");
/** Values of this window, which last through a reload. */
export const storedInWindow = values("sessionStorage");

/** Calls `step` again and again while `isWanted()` and the page is visible. Returns a function for an early call. */
export function poll(milliseconds, isWanted, step) {
  let isRunning = false;
  async function tick() {
    if (isRunning || document.hidden || !isWanted()) return;
    isRunning = true;
    try {
      await step();
    } finally {
      isRunning = false;
    }
  }
  setInterval(tick, milliseconds);
  return tick;
}
