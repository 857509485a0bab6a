// The named scripts that the browser keeps. Each has a key of its own, and is held by at most one window. A window that
// finds its script held or changed by another one goes on with a copy, so no window overwrites the text of another.

import { stored } from "./dom.js";

const prefix = "script.";
/** A window that has crashed holds its scripts for this long. Browsers run the timers of hidden pages once a minute. */
const holdMilliseconds = 180_000;

const newId = () => crypto.getRandomValues(new Uint32Array(2)).join("-");
const thisWindow = newId();

/** The kept scripts `{id, name, text, time, isOpen, holder, heldAt}`, the oldest change first. */
export const keptScripts = () =>
  stored
    .keys(prefix)
    .map((key) => stored.get(key, null))
    .filter(Boolean)
    .sort((a, b) => a.time - b.time);

export const forget = (id) => stored.remove(prefix + id);

export const isHeldElsewhere = ({ holder, heldAt }) =>
  Boolean(holder) && holder !== thisWindow && Date.now() - heldAt < holdMilliseconds;

/** The name, with a number before its ending if a kept script has it. */
export function freeName(name, id = undefined) {
  const others = keptScripts().filter((script) => script.id !== id);
  const [, stem, ending] = name.match(/^([^]*?)(?: \d+)?(\.\w+)?$/);
  let free = name;
  for (let number = 2; others.some((script) => script.name === free); number++)
    free = `${stem} ${number}${ending ?? ""}`;
  return free;
}

/** A script that is open in this window. */
export class Script {
  /** The text as this window has last read or written it. */
  #keptText;

  /** Takes a kept script, or makes a new one from a name and a text. */
  constructor({ id = newId(), name, text, time = Date.now() }) {
    Object.assign(this, { id, name, text, time });
    this.#keptText = text;
  }

  /** Writes the script. Returns false when the browser has not kept it. */
  keep({ isOpen = true, isHeld = isOpen } = {}) {
    const kept = stored.get(prefix + this.id, null);
    if (kept && (isHeldElsewhere(kept) || kept.text !== this.#keptText)) {
      this.id = newId();
      this.name = freeName(this.name);
    }
    if (this.text !== this.#keptText) this.time = Date.now();
    if (!this.text && !isHeld) {
      forget(this.id);
      return true;
    }
    const { id, name, text, time } = this;
    const hold = isHeld ? { holder: thisWindow, heldAt: Date.now() } : {};
    if (!stored.set(prefix + id, { id, name, text, time, isOpen, ...hold })) return false;
    this.#keptText = text;
    return true;
  }
}

/** Moves the one text that release 0.3 kept into a script. */
export function adoptSingleText() {
  const text = stored.get("text", "");
  if (text && new Script({ name: freeName("untitled"), text }).keep({ isHeld: false })) stored.remove("text");
}
