import Weir
import WeirHost
import WeirTables

/// `weir-bench streams [EVENTS]`: events for 1,000 keys go into engines, one by one and in batches. Prints the best of
/// five runs for each, in millions of events a second.
func benchmarkStreams(_ words: [String]) throws {
  let count = words.first.flatMap { Int($0) } ?? 2_000_000
  let events = try StreamEvents(count)
  let engines = [
    (
      "tumbling",
      "createTimeSeriesEngine(`e, 60000, 60000, <[sum(price), count(price), max(price)]>, dummy, out, `time, keyColumn=`sym)"
    ),
    (
      "sliding",
      "createTimeSeriesEngine(`e, 60000, 5000, <[sum(price), count(price), max(price)]>, dummy, out, `time, keyColumn=`sym)"
    ),
  ]
  for (name, call) in engines {
    print("\(name), one by one\t\(try events.rate(call) { try events.feedSingly($0) })")
    for size in [100, 1000, 10_000] {
      print("\(name), batches of \(size)\t\(try events.rate(call) { try events.feed($0, size) })")
    }
  }
}

private struct StreamEvents {
  private let count: Int
  private let columns: [Vector]

  init(_ count: Int) throws {
    self.count = count
    let times = try FixedVector(.timestamp, count: count)
    let keys = try FixedVector(.int, count: count)
    let prices = try FixedVector(.double, count: count)
    for row in 0..<count {
      times.pointer(Int64.self)[row] = Int64(row)
      keys.pointer(Int32.self)[row] = Int32(row * 7919 % 1000)
      prices.pointer(Double.self)[row] = Double(row % 9973) * 0.01
    }
    columns = [times, keys, prices]
  }

  func rate(_ engine: String, _ feed: (any RowTarget) throws -> Void) throws -> Double {
    var best = Int64.max
    for _ in 0..<5 {
      let session = Session()
      try session.evaluate(
        """
        dummy = table(1:0, `time`sym`price, [TIMESTAMP, INT, DOUBLE])
        out = table(1:0, `time`sym`s`c`m, [TIMESTAMP, INT, DOUBLE, LONG, DOUBLE])
        e = \(engine)
        """)
      guard let target = session["e"]?.cell.rowTarget else { throw WeirBenchError(text: "there is no engine") }
      let start = host.clock.monotonicNanoseconds()
      try feed(target)
      best = min(best, host.clock.monotonicNanoseconds() - start)
    }
    return (Double(count) * 100_000 / Double(best)).rounded() / 100
  }

  func feed(_ target: any RowTarget, _ size: Int) throws {
    for start in stride(from: 0, to: count, by: size) {
      try target.append(columns.map { $0.slice(start, min(size, count - start)) })
    }
  }

  func feedSingly(_ target: any RowTarget) throws {
    let row = UnsafeMutablePointer<Cell>.allocate(capacity: 3)
    for place in 0..<3 { (row + place).initialize(to: columns[place].cell(at: 0)) }
    defer {
      row.deinitialize(count: 3)
      row.deallocate()
    }
    for event in 0..<count {
      for place in 0..<3 { row[place] = columns[place].cell(at: event) }
      _ = try target.appendRow(row, count: 3)
    }
  }
}
