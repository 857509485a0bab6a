// The WebSocket to the server, which is opened again whenever it closes.

/** The errors of a request: `errors` has their kinds, messages and ranges. */
export class RequestError extends Error {
  constructor(errors) {
    super(errors[0].message);
    this.errors = errors;
  }
}

const lost = () => new RequestError([{ kind: "connection", message: "There is no connection to the server." }]);

export class Connection {
  #socket;
  #pending = new Map();
  #lastId = 0;
  #failures = 0;

  constructor({ onOpen, onClose }) {
    this.onOpen = onOpen;
    this.onClose = onClose;
    this.#connect();
  }

  get isOpen() {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  #connect() {
    const address = new URL("console/socket", location.href);
    address.protocol = location.protocol === "https:" ? "wss:" : "ws:";
    this.#socket = new WebSocket(address);
    this.#socket.onmessage = (event) => this.#receive(JSON.parse(event.data));
    this.#socket.onopen = () => {
      this.#failures = 0;
      this.onOpen();
    };
    this.#socket.onclose = (event) => {
      for (const { reject } of this.#pending.values()) reject(lost());
      this.#pending.clear();
      this.onClose(event.reason);
      setTimeout(() => this.#connect(), Math.min(2000, 100 * 2 ** this.#failures++));
    };
  }

  #receive(message) {
    const request = this.#pending.get(message.id);
    if (!request) return;
    if (message.output) return request.onOutput(message.output);
    this.#pending.delete(message.id);
    if (message.errors) request.reject(new RequestError(message.errors));
    else request.resolve(message.result);
  }

  /** Sends a request. `onOutput` gets the values and prints of a script before its result. */
  request(action, members = {}, onOutput = undefined) {
    return this.#send({ action, ...members }, (text) => text, onOutput);
  }

  /** Sends a request with the bytes of a file after its line. */
  upload(action, members, bytes) {
    return this.#send({ action, ...members }, (text) => new Blob([text, "\n", bytes]));
  }

  #send(request, frame, onOutput = undefined) {
    if (!this.isOpen) return Promise.reject(lost());
    const id = ++this.#lastId;
    const wellFormed = (_, value) => (typeof value === "string" ? (value.toWellFormed?.() ?? value) : value);
    this.#socket.send(frame(JSON.stringify({ id, ...request }, wellFormed)));
    return new Promise((resolve, reject) => this.#pending.set(id, { resolve, reject, onOutput }));
  }

  /** Runs a script beside the editor's session. Returns the rows of its table as objects. */
  async watch(script) {
    const value = await this.request("watch", { script });
    return Array.from({ length: value?.form === "table" ? value.rows : 0 }, (_, row) =>
      Object.fromEntries(value.columns.map((column) => [column.name, column.data[row]])),
    );
  }
}
