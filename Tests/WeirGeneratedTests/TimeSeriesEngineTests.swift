import Testing
import Weir
import WeirHost

/// The time-series engine outputs the windows that follow from their definition, each with what a query over its rows
/// gives, whatever the batches are.
@Suite struct TimeSeriesEngineTests {
  @Test func windowsHaveWhatAQueryOverTheirRowsGives() throws {
    var random = SeededRandom(seed: Scale.seed)
    var windowCount = 0
    for round in 0..<Scale.rounds(60) {
      let trial = WindowTrial(&random)
      windowCount += try check(trial, "WEIR_TEST_SEED=\(Scale.seed), round \(round)", &random)
    }
    #expect(windowCount > Scale.rounds(300), "hardly any window was output")
  }

  private func check(_ trial: WindowTrial, _ name: String, _ random: inout SeededRandom) throws -> Int {
    let expected = trial.expected()
    let columns = WindowTrial.metricNames.indices.map { "toStdJson(out[`m\($0)]) == toStdJson(expected[`m\($0)])" }
    let session = Session(output: { _ in })
    let script =
      trial.rows.script + trial.engine + trial.rows.appending(&random) + "dropStreamEngine(`trial)\n"
      + expected.script(trial.metrics)
    try session.evaluate(script)
    let times = try session.evaluate("toStdJson(long(out.time))")?.description ?? ""
    let wanted = "[" + expected.rows.map { "\($0.time)" }.joined(separator: ",") + "]"
    guard times.replacing(" ", with: "") == wanted else {
      Issue.record("\(name): windows end at \(times), not \(wanted)\n\(script)")
      return expected.rows.count
    }
    guard !expected.rows.isEmpty else { return 0 }
    let isSame = try session.evaluate("all([\(columns.joined(separator: ", "))])")?.description
    if isSame != "true" {
      let output = try session.evaluate("out")?.description ?? ""
      let query = try session.evaluate("expected")?.description ?? ""
      Issue.record("\(name): the results differ\n\(output)\n\(query)\n\(script)")
    }
    return expected.rows.count
  }

  /// The table of the documentation, each row with the two ends of its steps.
  @Test(arguments: WindowAlignments.all)
  func firstWindowsAreAligned(_ alignment: WindowAlignments.Row) throws {
    let session = Session(output: { _ in })
    for step in [alignment.steps.lowerBound, alignment.steps.upperBound] {
      for first in alignment.firstTimes {
        let base = first / alignment.size * alignment.size
        let end = base + ((first - base) / step + 1) * step
        let type = alignment.type
        let found = try session.evaluate(
          """
          rows = table(\(type.lowercased())([\(first)l, \(end)l]) as time, 1 2 as x)
          out = table(1:0, `time`x, [\(type), INT])
          engine = createTimeSeriesEngine("aligned", \(step)l, \(step)l, <sum(x)>, rows, out, `time, roundTime=\(alignment.rounds))
          engine.append!(rows)
          dropStreamEngine("aligned")
          exec long(time) from out
          """)
        #expect(found?.description == "[\(end)]", "\(type), step \(step), from \(first)")
      }
    }
  }
}

/// One engine with random parameters, and the windows that its definition gives.
private struct WindowTrial {
  let rows: StreamRows
  private let isKeyed: Bool
  private let step: Int
  private let size: Int
  private let closesRight: Bool
  private let delay: Int
  private let fills: Bool
  private let keepsRows: Bool
  private let showsStart: Bool

  static let metricNames = [
    "sum(price)", "avg(price)", "count(price)", "max(qty)", "first(price)", "last(qty)", "wavg",
  ]

  init(_ random: inout SeededRandom) {
    step = random.element(of: [1, 3, 7, 10, 60])
    size = step * random.element(of: [1, 1, 2, 5])
    closesRight = random.below(3) == 0
    delay = random.below(3) == 0 ? random.below(step * 3) + 1 : 0
    isKeyed = random.below(4) > 0
    fills = random.below(3) == 0
    keepsRows = random.below(3) == 0
    showsStart = random.below(4) == 0
    rows = StreamRows(
      count: random.element(of: [5, 40, 120]), keys: isKeyed ? random.below(6) + 1 : 1, gap: max(step / 2, 1),
      disorder: step * 2, &random)
  }

  /// Half of the engines have a metric for which the rows themselves are needed.
  var metrics: String {
    "sum(price) as m0, avg(price) as m1, count(price) as m2, max(qty) as m3, first(price) as m4, last(qty) as m5, "
      + (keepsRows ? "med(price) as m6" : "sum(price * qty) \\ sum(qty) as m6")
  }

  var engine: String {
    let keyed = isKeyed ? ", keyColumn=`sym" : ""
    return """
      out = table(1:0, `time\(isKeyed ? "`sym" : "")`m0`m1`m2`m3`m4`m5`m6, [TIMESTAMP\(isKeyed ? ", SYMBOL" : ""), DOUBLE, DOUBLE, INT, INT, DOUBLE, INT, DOUBLE])
      engine = createTimeSeriesEngine(name="trial", windowSize=\(size), step=\(step), metrics=<[\(metrics)]>, dummyTable=rows, outputTable=out, timeColumn=`time\(keyed), closed='\(closesRight ? "right" : "left")', acceptedDelay=\(delay), fill='\(fills ? "null" : "none")', useWindowStartTime=\(showsStart), garbageSize=5)

      """
  }

  // MARK: The definition

  /// A window, and the row that closes it.
  private struct Closed {
    let row: Int
    let end: Int
    let key: Int
    let members: [Int]
  }

  func expected() -> ExpectedOutput {
    guard let first = rows.times.compactMap({ $0 }).first else { return ExpectedOutput() }
    let alignment = WindowAlignments.size(step: step)
    let origin = (first - (closesRight ? 1 : 0)) / alignment * alignment
    var closed: [Closed] = []
    for key in Set(rows.keys).sorted() { closed += windows(of: key, origin) }
    closed.sort { ($0.row, $0.end) < ($1.row, $1.end) }
    return ExpectedOutput(
      rows: closed.map { .init(time: $0.end - (showsStart ? size : 0), key: $0.key, rows: $0.members) })
  }

  private func windows(of key: Int, _ origin: Int) -> [Closed] {
    // Without a delay, rows that are late do not exist.
    var latest = Int.min
    let own = rows.times.indices.filter { row in
      guard let time = rows.times[row], rows.keys[row] == key else { return false }
      if delay == 0, time < latest { return false }
      latest = max(latest, time)
      return true
    }
    let times = own.compactMap { rows.times[$0] }
    guard let low = times.min(), let high = times.max() else { return [] }
    var windows: [Closed] = []
    let firstEnd = origin + Int((Double(low - origin) / Double(step)).rounded(.down)) * step
    for end in stride(from: firstEnd, through: high + step, by: step) {
      guard let closing = own.first(where: { isBehind(rows.times[$0], end + delay) }) else { break }
      let members = own.filter { $0 < closing && contains(rows.times[$0], end) }
      guard !members.isEmpty || (fills && !windows.isEmpty) else { continue }
      windows.append(Closed(row: closing, end: end, key: key, members: inOrder(members, origin)))
    }
    return windows
  }

  private func isBehind(_ time: Int?, _ end: Int) -> Bool {
    guard let time else { return false }
    return closesRight ? time > end : time >= end
  }

  private func contains(_ time: Int?, _ end: Int) -> Bool { !isBehind(time, end) && isBehind(time, end - size) }

  /// Step by step, and as they came in each: what `first` and `last` see of rows in disorder.
  private func inOrder(_ members: [Int], _ origin: Int) -> [Int] {
    let steps = members.map { row -> Int in
      let time = (rows.times[row] ?? 0) - (closesRight ? 1 : 0)
      return Int((Double(time - origin) / Double(step)).rounded(.down))
    }
    return zip(steps, members).sorted { $0 < $1 }.map { $0.1 }
  }
}

/// The alignment sizes of the documentation: `spec` of `createTimeSeriesEngine`.
enum WindowAlignments {
  struct Row: Sendable, CustomTestStringConvertible {
    let type: String
    let rounds: Bool
    let steps: ClosedRange<Int>
    let size: Int

    var testDescription: String { "\(type) \(rounds) \(steps)" }

    /// Far enough from the end of a day that a window fits in.
    var firstTimes: [Int] {
      switch type {
      case "MINUTE": [1, 119]
      case "SECOND": [59, 44_444]
      case "TIME": [999, 44_444_444]
      case "NANOTIMESTAMP": [1_234_567_890_123_456_789, 1_555_555_555_555_555_555]
      case "TIMESTAMP": [1_234_567_890_123, 1_555_555_555_555]
      default: [1_234_567_890, 1_555_555_555]
      }
    }
  }

  private static func rows(_ types: [String], _ rounds: [Bool], _ bounds: [(ClosedRange<Int>, Int)]) -> [Row] {
    types.flatMap { type in
      rounds.flatMap { rounds in bounds.map { Row(type: type, rounds: rounds, steps: $0.0, size: $0.1) } }
    }
  }

  private static let milliseconds: [(ClosedRange<Int>, Int)] = [
    (1...2, 2), (3...5, 5), (6...10, 10), (11...20, 20), (21...25, 25), (26...50, 50), (51...100, 100),
    (101...200, 200), (201...250, 250), (251...500, 500), (501...1000, 1000), (1001...2000, 2000), (2001...3000, 3000),
    (3001...5000, 5000), (5001...10_000, 10_000), (10_001...15_000, 15_000), (15_001...20_000, 20_000),
    (20_001...30_000, 30_000),
  ]

  static let all: [Row] =
    rows(
      ["SECOND", "DATETIME", "MINUTE"], [false, true],
      [(1...2, 2), (3...3, 3), (4...5, 5), (6...10, 10), (11...15, 15), (16...20, 20), (21...30, 30)])
    + rows(["SECOND", "DATETIME", "MINUTE"], [false], [(31...4000, 60)])
    + rows(
      ["SECOND", "DATETIME", "MINUTE"], [true],
      [
        (31...60, 60), (61...120, 120), (121...180, 180), (181...300, 300), (301...600, 600), (601...900, 900),
        (901...1200, 1200), (1201...1800, 1800), (1801...9000, 3600),
      ]) + rows(["TIME", "TIMESTAMP"], [false, true], milliseconds)
    + rows(["TIMESTAMP"], [false], [(30_001...9_000_000, 60_000)])
    + rows(
      ["TIMESTAMP"], [true],
      [
        (30_001...60_000, 60_000), (60_001...120_000, 120_000), (120_001...300_000, 300_000),
        (300_001...600_000, 600_000), (600_001...900_000, 900_000), (900_001...1_200_000, 1_200_000),
        (1_200_001...1_800_000, 1_800_000), (1_800_001...9_000_000, 3_600_000),
      ])
    + rows(
      ["NANOTIMESTAMP"], [false],
      [
        (1...2, 2), (3...5, 5), (6...10, 10), (11...20, 20), (21...25, 25), (26...50, 50), (51...100, 100),
        (101...200, 200), (201...250, 250), (251...500, 500), (501...5_000_000, 1000),
      ])
    + rows(
      ["NANOTIMESTAMP"], [true],
      [
        (1000...1_000_000, 1_000_000), (1_000_001...10_000_000, 10_000_000), (10_000_001...100_000_000, 100_000_000),
        (100_000_001...1_000_000_000, 1_000_000_000), (1_000_000_001...2_000_000_000, 2_000_000_000),
        (2_000_000_001...3_000_000_000, 3_000_000_000), (3_000_000_001...5_000_000_000, 5_000_000_000),
        (5_000_000_001...10_000_000_000, 10_000_000_000), (10_000_000_001...15_000_000_000, 15_000_000_000),
        (15_000_000_001...20_000_000_000, 20_000_000_000), (20_000_000_001...30_000_000_000, 30_000_000_000),
        (30_000_000_001...90_000_000_000, 60_000_000_000),
      ])

  /// For TIMESTAMP.
  static func size(step: Int) -> Int { milliseconds.first { $0.0.contains(step) }?.1 ?? 60_000 }
}
