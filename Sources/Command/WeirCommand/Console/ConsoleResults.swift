import Synchronization
import WeirAnalytics
import WeirBuiltins
import WeirEditor
import WeirHost
import WeirRuntime
import WeirTables

/// The output of a page's session. It sends values and prints while a script runs, and keeps charts and the values with
/// rows until the next script.
final class ConsoleResults: OutputSink, Sendable {
  private struct State {
    /// Sends an output to the page; nil between scripts.
    var send: (@Sendable (JSONValue) -> Void)?
    var results: [Int: ConsoleResult] = [:]
    var charts: [Int: Chart] = [:]
    var lastID = 0
    /// The size at which the charts of a script are first drawn.
    var layout: ChartLayout = .standard
    var valueCount = 0
    var printCount = 0
    var printedBytes = 0
    var omittedCount = 0
  }

  private let state = Mutex(State())

  private static let gone = KernelError.value("this result is gone; run its script again")

  // The limits of one script.
  private static let valuesMax = 200
  private static let printsMax = 2000
  private static let printedBytesMax = 1 << 20
  private static let textBytesMax = 256 << 10

  /// The output for a notice, or for the print of a handler.
  static func output(_ message: NoticeChannel.Message) -> JSONValue {
    ["kind": .string(message.isPrint ? "background" : "notice"), "text": .string(message.text)]
  }

  /// Drops the results of the last script, and runs the next one. Its last outputs are the waiting notices.
  func collect(
    with notices: NoticeChannel, layout: ChartLayout, sendingTo send: @escaping @Sendable (JSONValue) -> Void,
    _ body: () throws -> Void
  ) rethrows {
    state.withLock { $0 = State(send: send, lastID: $0.lastID, layout: layout) }
    defer {
      for message in notices.take() { send(Self.output(message)) }
      let omittedCount = state.withLock { state in
        state.send = nil
        return state.omittedCount
      }
      if omittedCount > 0 { send(["kind": "omitted", "count": .whole(omittedCount)]) }
    }
    try body()
  }

  /// Drops the results. Engines that the session has made keep its output after its end.
  func clear() { state.withLock { ($0.results, $0.charts) = ([:], [:]) } }

  /// - Throws: `.value` for a result of an earlier script.
  func result(_ id: Int?) throws -> ConsoleResult {
    guard let id, let result = state.withLock({ $0.results[id] }) else { throw Self.gone }
    return result
  }

  /// Draws the rows of a result, and keeps the chart under the result's id.
  func plot(_ id: Int?, measure: Int?, layout: ChartLayout) throws -> JSONValue {
    guard let id else { throw Self.gone }
    let content: Chart = try result(id).chart.chart(of: measure)
    state.withLock { $0.charts[id] = content }
    return try chart(id, range: nil, layout: layout)
  }

  /// Draws a chart.
  /// - Parameter range: its points; nil for all.
  /// - Throws: `.value` for a chart of an earlier script.
  func chart(_ id: Int?, range: Range<Int>?, layout: ChartLayout) throws -> JSONValue {
    guard let id, let chart = state.withLock({ $0.charts[id] }) else { throw Self.gone }
    var layout: ChartLayout = layout
    // The lines of a result's keys may have their values at different times.
    layout.bridgesGaps = state.withLock { $0.results[id] != nil }
    let drawing = try ChartDrawing(chart, range: range, layout: layout)
    let points = drawing.points.map { point -> JSONValue in
      let values = point.values.map { $0.map(JSONValue.string) ?? .null }
      return [
        "index": .whole(point.index), "x": .number(NumberText.fixed(point.x, digits: 2)),
        "label": .string(point.label.cut(toBytes: 100)), "values": .array(values),
      ]
    }
    return [
      "kind": "chart", "result": .whole(id), "svg": .string(drawing.svg), "points": .array(points),
      "series": .array(drawing.seriesNames.map(JSONValue.string)),
    ]
  }

  func show(_ value: borrowing Cell, in session: SessionContext) throws {
    let turn = state.withLock { state -> (send: @Sendable (JSONValue) -> Void, id: Int)? in
      state.valueCount += 1
      state.lastID += 1
      guard let send = state.send, state.valueCount <= Self.valuesMax else {
        state.omittedCount += 1
        return nil
      }
      return (send, state.lastID)
    }
    guard let (send, id) = turn else { return }
    if let content = value.chartContent {
      state.withLock { $0.charts[id] = content }
      return send(try chart(id, range: nil, layout: state.withLock { $0.layout }))
    }
    guard let result = try ConsoleResult(value) else {
      let text = try ConsoleDisplay.text(value, options: DisplayOptions(columnsWidth: 200))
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
    guard let send else { return session.printInBackground(text) }
    if hasRoom { send(["kind": "print", "text": .string(shown)]) }
  }
}

/// The output of the session that watches streams and nodes: it keeps the last value as JSON.
final class WatchOutput: OutputSink, Sendable {
  private let last = Mutex<String?>(nil)

  func show(_ value: borrowing Cell, in session: SessionContext) throws {
    let text = try JSONDisplay.value(value)
    last.withLock { $0 = text }
  }

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}

  func takeLast() -> String? { last.withLock { $0.take() } }
}
