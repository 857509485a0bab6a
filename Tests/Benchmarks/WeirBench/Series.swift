import Weir
import WeirHost
import WeirRuntime
import WeirSeries
import WeirSyntax
import WeirTables

/// `weir-bench series [ROWS] [WORD] [HOME]`: rows go into time-series tables that streams follow. Prints millions of
/// rows a second for each workload whose name contains WORD; the streams have written everything when the clock stops.
/// With HOME each run has a new home directory in that one, which is removed afterwards.
func benchmarkSeries(_ words: [String]) throws {
  let count = words.first.flatMap { Int($0) } ?? 2_000_000
  let wanted = words.count > 1 ? words[1] : ""
  for load in SeriesLoad.all where load.name.contains(wanted) {
    let rates = try (0..<3).map { _ in try load.rate(count, in: words.count > 2 ? words[2] : nil) }
    print("\(load.name)\t\(((rates.max() ?? 0) * 100).rounded() / 100)")
  }
}

/// Rows for child tables of one super table, and the streams over them.
private struct SeriesLoad {
  let name: String
  var tables = 1000
  var batch = 1000
  /// What comes behind `partition by tbname`; nil for no stream.
  var window: String? = "interval(1m)"
  /// Streams that read one child table each.
  var childStreams = 0
  /// Milliseconds between two rows of a table.
  var step: Int64 = 1000
  /// Every so many rows one is late, by up to a week.
  var lateEvery = 0

  static let all =
    [
      SeriesLoad(name: "no stream, batches", window: nil),
      SeriesLoad(name: "1,000 tables, batches"),
      SeriesLoad(name: "1,000 tables, singly", batch: 1),
      SeriesLoad(name: "100,000 tables, batches", tables: 100_000),
      SeriesLoad(name: "100,000 tables, singly", tables: 100_000, batch: 1),
      SeriesLoad(name: "10 streams of one table each, singly", tables: 10, batch: 1, window: nil, childStreams: 10),
      SeriesLoad(name: "1,000 streams of one table each, singly", batch: 1, window: nil, childStreams: 1000),
    ]
    + ["1m", "1h", "1d"].flatMap { length in
      [0, 100].map { lateEvery in
        SeriesLoad(
          name: "a week, \(length), \(lateEvery == 0 ? "in order" : "1 % late")", tables: 10,
          window: "interval(\(length))", step: 3000, lateEvery: lateEvery)
      }
    }

  func rate(_ count: Int, in directory: String?) throws -> Double {
    let home = directory.map { FilePath.join($0, "series-\(host.clock.wallNanoseconds())") }
    let rate = try rate(count, at: Site(on: host, settings: SiteSettings(home: home)))
    if let home { try host.disk.removeTree(home) }
    return rate
  }

  private func rate(_ count: Int, at site: Site) throws -> Double {
    let session = SessionFactory(catalog: LanguageCatalog.functions).makeSession(at: site, output: NoDisplay())
    try session.run(definitions, name: "bench")
    let family = QualifiedName(parts: [Identifier("d", span: .none), Identifier("st", span: .none)])
    let writer = try SeriesWriter(family, in: session)
    let columns = try columns(count)
    let start = host.clock.monotonicNanoseconds()
    if batch == 1 {
      try feedSingly(columns, count, writer)
    } else {
      for first in stride(from: 0, to: count, by: batch) {
        _ = try writer.append(columns.map { $0.slice(first, min(batch, count - first)) })
      }
    }
    // Streams write what they owe before this is answered.
    try session.run("show streams", name: "bench")
    let nanoseconds = host.clock.monotonicNanoseconds() - start
    if let error = session.asTask({ site.services.finish(isWanted: true) }).first { throw error }
    return Double(count) * 1000 / Double(nanoseconds)
  }

  private var definitions: String {
    var lines = ["create database d", "use d", "create stable st (ts timestamp, a int, b double) tags (g int)"]
    lines += (0..<tables).map { "create table t\($0) using st tags (\($0 % 10))" }
    if let window {
      lines.append(
        "create stream s into o as select _wstart, count(*), avg(b), max(a) from st partition by tbname \(window)")
    }
    lines += (0..<childStreams).map {
      "create stream s\($0) into o\($0) as select _wstart, count(*), avg(b), max(a) from t\($0) interval(1m)"
    }
    return lines.joined(separator: ";\n")
  }

  private func feedSingly(_ columns: [Vector], _ count: Int, _ writer: SeriesWriter) throws {
    let row = UnsafeMutablePointer<Cell>.allocate(capacity: columns.count)
    for place in columns.indices { (row + place).initialize(to: columns[place].cell(at: 0)) }
    defer {
      row.deinitialize(count: columns.count)
      row.deallocate()
    }
    for event in 0..<count {
      for place in columns.indices { row[place] = columns[place].cell(at: event) }
      if try writer.appendRow(row, count: columns.count) == nil {
        _ = try writer.append(columns.map { $0.slice(event, 1) })
      }
    }
  }

  private func columns(_ count: Int) throws -> [Vector] {
    var random = SeededRandom(seed: 1)
    let (times, names) = (try FixedVector(.timestamp, count: count), try StringVector(count: 0))
    let (integers, reals) = (try FixedVector(.int, count: count), try FixedVector(.double, count: count))
    for row in 0..<count {
      let time = 1_600_000_000_000 + Int64(row / tables) * step
      let isLate = lateEvery > 0 && row % lateEvery == 0
      times.pointer(Int64.self)[row] = isLate ? time - Int64(random.next(below: 604_800_000)) : time
      integers.pointer(Int32.self)[row] = Int32(row * 7919 % 1000)
      reals.pointer(Double.self)[row] = Double(row % 9973) * 0.01
      try names.appendText("t\(row % tables)")
    }
    return [names, times, integers, reals]
  }
}

private final class NoDisplay: OutputSink {
  func show(_ value: borrowing Cell, in session: SessionContext) {}
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}
}
