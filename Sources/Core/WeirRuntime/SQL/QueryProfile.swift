import WeirHost
import WeirTables

/// The profile of a query: a tree of steps in the order of their start. A repeated step is added to the first one with
/// its name.
package final class QueryProfile {
  final class Step {
    let name: String
    var runs = 0
    var rows: Int?
    var partitionCount: Int?
    var nanoseconds: Int64 = 0
    var bytes = 0
    var note = ""
    var remarks: [String] = []
    var children: [Step] = []

    init(_ name: String) { self.name = name }

    var detail: String { ([note] + remarks).filter { !$0.isEmpty }.joined(separator: "; ") }
  }

  /// The hint by which `explain` asks for text instead of JSON.
  package static var textHint: String { "explain as text" }

  let root = Step("")
  private var path: [Step]
  private let clock: any Clock

  package init(_ clock: any Clock) {
    self.clock = clock
    path = [root]
  }

  package func run<Result: ~Copyable>(_ name: String, _ body: () throws -> Result) rethrows -> Result {
    let parent = path[path.count - 1]
    let step = parent.children.first { $0.name == name } ?? Step(name)
    if step.runs == 0 { parent.children.append(step) }
    step.runs += 1
    path.append(step)
    let start = clock.monotonicNanoseconds()
    let memory = BufferPool.beginMeasuring()
    defer {
      step.nanoseconds += clock.monotonicNanoseconds() - start
      step.bytes = max(step.bytes, BufferPool.endMeasuring(memory))
      path.removeLast()
    }
    return try body()
  }

  /// The number of steps that have begun and not ended.
  package var depth: Int { path.count }

  /// Runs `body` as a part of an enclosing step.
  fileprivate func resume(_ depth: Int, _ body: () throws -> Void) rethrows {
    let inner = path
    path = Array(path.prefix(depth))
    defer { path = inner }
    try body()
  }

  /// Runs a trial, and drops the steps that it has begun when it gives nil.
  func trying<Result>(_ body: () throws -> Result?) rethrows -> Result? {
    let parent = path[path.count - 1]
    let count = parent.children.count
    let result = try body()
    if result == nil { parent.children.removeSubrange(count...) }
    return result
  }

  /// Adds to the rows that the present step gives on.
  package func add(rows: Int) {
    let step = path[path.count - 1]
    step.rows = (step.rows ?? 0) + rows
  }

  /// Records how many partitions the present step reads.
  package func note(_ text: String, partitionCount count: Int) {
    path[path.count - 1].partitionCount = count
    note(text)
  }

  /// Says how the present step does its work.
  package func note(_ text: String) { path[path.count - 1].note = text }

  /// Adds a remark on one of the expressions of the present step.
  func remark(_ text: String) {
    let step = path[path.count - 1]
    if !step.remarks.contains(text) { step.remarks.append(text) }
  }

  // MARK: Text

  /// The profile as text, one line per step: rows, time including nested steps, peak of additional memory, and notes.
  package func text() -> String {
    var lines = [["step", "rows", "time", "memory", ""]]
    for step in root.children { QueryProfile.add(step, first: "", rest: "", to: &lines) }
    let widths = (0..<4).map { column in lines.map { $0[column].count }.max() ?? 0 }
    return lines.map { line in
      var text = QueryProfile.padded(line[0], widths[0], toLeft: true)
      for column in 1..<4 { text += "  " + QueryProfile.padded(line[column], widths[column], toLeft: false) }
      text += line[4].isEmpty ? "" : "  " + line[4]
      return text
    }.joined(separator: "\n")
  }

  private static func add(_ step: Step, first: String, rest: String, to lines: inout [[String]]) {
    let times = step.runs > 1 ? " (\(step.runs) times)" : ""
    lines.append([
      first + step.name + times, step.rows.map { String($0) } ?? "", time(step.nanoseconds), memory(step.bytes),
      step.detail,
    ])
    for (index, child) in step.children.enumerated() {
      let isLast = index == step.children.count - 1
      add(child, first: rest + (isLast ? "└─ " : "├─ "), rest: rest + (isLast ? "   " : "│  "), to: &lines)
    }
  }

  private static func padded(_ text: String, _ width: Int, toLeft: Bool) -> String {
    let blanks = String(repeating: " ", count: width - text.count)
    return toLeft ? text + blanks : blanks + text
  }

  private static func time(_ nanoseconds: Int64) -> String { "\(thousandths(nanoseconds / 1_000)) ms" }

  package static func memory(_ bytes: Int) -> String { "\(thousandths(Int64(bytes) / 1_000)) MB" }

  private static func thousandths(_ value: Int64) -> String {
    let digits = String(value % 1_000)
    return "\(value / 1_000).\(String(repeating: "0", count: 3 - digits.count))\(digits)"
  }
}

extension SessionContext {
  /// Runs a step of a query, and adds it to the profile when there is one.
  package func step<Result: ~Copyable>(
    _ name: @autoclosure () -> String, _ body: () throws -> Result
  ) rethrows -> Result {
    guard let profile else { return try body() }
    return try profile.run(name(), body)
  }

  /// Runs the work that a step does with a part, which one of its inputs has handed to it.
  /// - Parameter depth: that of the profile in the step.
  package func atStep(_ depth: Int, _ body: () throws -> Void) rethrows {
    guard let profile else { return try body() }
    try profile.resume(depth, body)
  }

  /// Profiles the queries that `body` runs, and gives the profile as text or JSON.
  /// - Parameter hints: those of the query, which decide the form.
  package func profiled(hints: [String] = [QueryProfile.textHint], _ body: () throws -> Void) rethrows -> String {
    let around = profile
    let own = QueryProfile(host.clock)
    profile = own
    defer { profile = around }
    try body()
    return hints.contains(QueryProfile.textHint) ? own.text() : own.json()
  }
}
