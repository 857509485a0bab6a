import Synchronization
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// `--profile`: a thread that samples the statements of all tasks each millisecond, and the reports of its samples.
final class ScriptProfiler: @unchecked Sendable {
  // Unchecked: only the sampling thread writes the times, and they are read after it has ended.
  let probes = ScriptProbes(.sampling)
  private let isOver = Atomic(false)
  /// Nanoseconds by call stack, as the numbers of its points.
  private var times: [[UInt32]: Int64] = [:]

  private static let intervalNanoseconds: Int64 = 1_000_000
  /// After this many different stacks, a new one keeps only its innermost statement.
  private static let stacksMax = 100_000
  private static let rowsMax = 15
  private static let sourceWidth = 60
  /// A loop with fewer turns is not listed.
  private static let turnCountMin: Int = 1_000

  /// Samples while `body` runs. The time is that of the machine, also under `--simulate`.
  func measure<Value>(_ body: () -> Value) throws(HostError) -> Value {
    let thread = try Host.system.threads.start(name: "weir profiler", stackBytes: 1 << 20) { [self] in sample() }
    defer {
      isOver.store(true, ordering: .relaxed)
      thread.join()
    }
    return body()
  }

  private func sample() {
    let clock = Host.system.clock
    var last = clock.monotonicNanoseconds()
    while !isOver.load(ordering: .relaxed) {
      clock.sleep(nanoseconds: Self.intervalNanoseconds)
      // A sample stands for the time since the last one, which is longer on a busy machine.
      let now = clock.monotonicNanoseconds()
      for stack in probes.samples.sample() {
        let isKept = times.count < Self.stacksMax || times[stack] != nil
        times[isKept ? stack : Array(stack.suffix(1)), default: 0] += now - last
      }
      last = now
    }
  }

  private var stacks: [(points: [ProbePoint], nanoseconds: Int64)] {
    let points = Dictionary(uniqueKeysWithValues: probes.points.map { ($0.number, $0) })
    return times.map { ($0.key.compactMap { points[$0] }, $0.value) }
  }

  /// The tables of the functions and lines that took most time.
  var report: String {
    let stacks = stacks
    let total = stacks.reduce(0) { $0 + $1.nanoseconds }
    guard total > 0 else { return "Profile: no statement ran long enough to be sampled" }
    let functions = rows(of: stacks, total: total, key: { "\($0.title)  \($0.source.name)" }) {
      [$0.title, $0.source.name]
    }
    let lines = rows(of: stacks, total: total, key: \.lineKey) { point in
      [point.fileAndLine, Self.excerpt(point.source, line: point.line)]
    }
    let heading = ["self ms", "self %", "total ms"]
    let parts: [String?] = [
      "Profile: \(Self.decimal(total / 100_000)) ms in scripts, jobs and handlers",
      Self.table([heading + ["function", "file"]] + functions), Self.table([heading + ["line", "source"]] + lines),
      loopTable,
    ]
    return parts.compactMap(\.self).joined(separator: "\n\n")
  }

  /// Whether the compiled loops with most turns run as machine code; nil without such loops.
  private var loopTable: String? {
    let loops: [LoopReport] = probes.loops.filter { $0.turnCount >= Self.turnCountMin }.sorted {
      ($1.turnCount, $0.loop.source.name, $0.loop.number) < ($0.turnCount, $1.loop.source.name, $1.loop.number)
    }
    let rows: [[String]] = loops.prefix(Self.rowsMax).map { report in
      var reason: String = report.reason ?? "none"
      if let line = report.statement {
        reason = "\(line.source.name):\(line.number) \(reason): \(Self.excerpt(line.source, line: line.number))"
      }
      return ["\(report.loop.source.name):\(report.loop.number)", report.isMachineCode ? "yes" : "no", reason]
    }
    return rows.isEmpty ? nil : TextColumns.text([["loop", "machine code", "obstacle"]] + rows, width: .max)
  }

  private static func excerpt(_ source: SourceText, line: Int) -> String {
    let text: Substring = source.maskedLines(line...line)[0].drop(while: \.isWhitespace)
    return text.prefix(sourceWidth) + (text.count > sourceWidth ? "…" : "")
  }

  /// The points that have one key form a row. A recursion counts once in its total.
  private func rows(
    of stacks: [(points: [ProbePoint], nanoseconds: Int64)], total: Int64, key: (ProbePoint) -> String,
    cells: (ProbePoint) -> [String]
  ) -> [[String]] {
    var rows: [String: (point: ProbePoint, own: Int64, total: Int64)] = [:]
    var keys: [UInt32: String] = [:]
    for (points, nanoseconds) in stacks {
      var seen: Set<String> = []
      for (index, point) in points.reversed().enumerated() {
        let name = keys[point.number] ?? key(point)
        keys[point.number] = name
        guard seen.insert(name).inserted else { continue }
        let row = rows[name] ?? (point, 0, 0)
        rows[name] = (point, row.own + (index == 0 ? nanoseconds : 0), row.total + nanoseconds)
      }
    }
    let sorted = rows.sorted { ($1.value.own, $1.value.total, $0.key) < ($0.value.own, $0.value.total, $1.key) }
    return sorted.prefix(Self.rowsMax).map { _, row in
      [row.own / 100_000, row.own * 1000 / total, row.total / 100_000].map(Self.decimal) + cells(row.point)
    }
  }

  private static func decimal(_ tenths: Int64) -> String { "\(tenths / 10).\(tenths % 10)" }

  private static func table(_ rows: [[String]]) -> String {
    TextColumns.text(rows.map { $0.prefix(3).map { $0.leftPadded(to: 8) } + $0.dropFirst(3) }, width: .max)
  }

  /// One line for each call stack, with its microseconds: the input of flame graphs.
  var foldedStacks: String {
    var totals: [String: Int64] = [:]
    for (points, nanoseconds) in stacks {
      let frames = points.map { String("\($0.title) (\($0.fileAndLine))".map { $0 == ";" || $0.isNewline ? "_" : $0 }) }
      totals[frames.joined(separator: ";"), default: 0] += nanoseconds
    }
    return totals.map { "\($0.key) \($0.value / 1000)\n" }.sorted().joined()
  }
}

extension ProbePoint {
  fileprivate var title: String { function ?? Self.topLevel }
  fileprivate var fileAndLine: String { "\(source.name):\(line)" }
  /// The entries of the prompt have one name, and a file may be edited between two runs.
  fileprivate var lineKey: String { "\(fileAndLine) \(source.line(line).prefix(100))" }
}
