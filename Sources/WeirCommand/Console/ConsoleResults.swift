import Synchronization
import WeirBuiltins
import WeirEditor
import WeirRuntime
import WeirTables

/// The output of a page's session. It sends values and prints while a script runs, and keeps the values with rows until
/// the next script.
final class ConsoleResults: OutputSink, Sendable {
  private struct State {
    /// Sends an output to the page; nil between scripts.
    var send: (@Sendable (EditorJSON) -> Void)?
    var results: [Int: ConsoleResult] = [:]
    var lastID = 0
    var valueCount = 0
    var printCount = 0
    var printedBytes = 0
    var omittedCount = 0
  }

  private let state = Mutex(State())
  private let notify: @Sendable (String) -> Void

  // The limits of one script.
  private static let valuesMax = 200
  private static let printsMax = 2000
  private static let printedBytesMax = 1 << 20
  private static let textBytesMax = 256 << 10

  /// - Parameter notify: gets the prints of engines that work between scripts.
  init(notify: @escaping @Sendable (String) -> Void) { self.notify = notify }

  /// Drops the results of the last script, and runs the next one.
  func collect(sendingTo send: @escaping @Sendable (EditorJSON) -> Void, _ body: () throws -> Void) rethrows {
    state.withLock { $0 = State(send: send, lastID: $0.lastID) }
    defer {
      let omittedCount = state.withLock { state in
        state.send = nil
        return state.omittedCount
      }
      if omittedCount > 0 { send(["kind": "omitted", "count": .number(omittedCount)]) }
    }
    try body()
  }

  /// Drops the results. Engines that the session has made keep its output after its end.
  func clear() { state.withLock { $0.results = [:] } }

  /// - Throws: `.value` for a result of an earlier script.
  func result(_ id: Int?) throws -> ConsoleResult {
    guard let id, let result = state.withLock({ $0.results[id] }) else {
      throw KernelError.value("this result is gone; run its script again")
    }
    return result
  }

  func show(_ value: borrowing Cell, in session: SessionContext) throws {
    let turn = state.withLock { state -> (send: @Sendable (EditorJSON) -> Void, id: Int)? in
      state.valueCount += 1
      state.lastID += 1
      guard let send = state.send, state.valueCount <= Self.valuesMax else {
        state.omittedCount += 1
        return nil
      }
      return (send, state.lastID)
    }
    guard let (send, id) = turn else { return }
    if let svg = value.chartSVG { return send(["kind": "chart", "svg": .string(svg)]) }
    guard let result = try ConsoleResult(value) else {
      let text = ConsoleDisplay.text(value, options: DisplayOptions(columnsWidth: 200))
      return send(["kind": "text", "text": .string(text.cut(toBytes: Self.textBytesMax))])
    }
    state.withLock { $0.results[id] = result }
    send(try result.description(id: id))
  }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
    let shown = text.cut(toBytes: Self.textBytesMax)
    let (send, hasRoom) = state.withLock { state in
      state.printCount += 1
      state.printedBytes += shown.utf8.count
      let hasRoom = state.printCount <= Self.printsMax && state.printedBytes <= Self.printedBytesMax
      if !hasRoom { state.omittedCount += 1 }
      return (state.send, hasRoom)
    }
    guard let send else { return notify(text) }
    if hasRoom { send(["kind": "print", "text": .string(shown)]) }
  }
}

/// The output of the session that watches streams and nodes: it keeps the last value as JSON.
final class WatchOutput: OutputSink, Sendable {
  private let last = Mutex<String?>(nil)

  func show(_ value: borrowing Cell, in session: SessionContext) {
    let text = JSONDisplay.value(value)
    last.withLock { $0 = text }
  }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}

  func takeLast() -> EditorJSON { last.withLock { $0.take() }.map(EditorJSON.raw) ?? .null }
}
