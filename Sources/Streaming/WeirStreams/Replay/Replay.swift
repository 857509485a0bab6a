import WeirHost
import WeirRuntime
import WeirTables

/// Puts recorded rows into tables as if they came now.
struct Replay {
  enum Pace {
    case fastest
    /// Rows in each second.
    case rows(Int)
    /// As many rows in each second as it takes to replay the recorded time so many times as fast.
    case evenly(speed: Int)
    /// Each row at its time, so many times as fast.
    case precisely(speed: Int)
  }

  private let inputs: [ReplayInput]
  private let output: ReplayOutput
  private let session: SessionContext
  private var order: ReplayOrder

  init(_ inputs: [ReplayInput], into output: ReplayOutput, sortColumns: [String], in session: SessionContext) {
    (self.inputs, self.output, self.session) = (inputs, output, session)
    order = ReplayOrder(inputs, sortColumns: sortColumns)
  }

  mutating func run(_ pace: Pace) throws {
    switch pace {
    case .fastest: try runFastest()
    case .rows(let count): try run(rowsPerSecond: Double(count))
    case .evenly(let speed): try run(rowsPerSecond: try rate(speed))
    case .precisely(let speed): try runPrecisely(speed)
    }
  }

  /// Rows that go into one table in their order are written in blocks of this size.
  private static let blockRows = 65_536

  private mutating func runFastest() throws {
    if case .mixed = output { return try runInOrder() }
    if case .same = output, inputs.count > 1 { return try runInOrder() }
    // One data source of each input after the other.
    var isAtEnd = false
    while !isAtEnd {
      isAtEnd = true
      for (place, input) in inputs.enumerated() {
        guard let chunk = try input.chunk() else { continue }
        try session.checkCancellation()
        try output.write(chunk, from: input.next, ofInput: place)
        input.advance(by: chunk.times.count - input.next)
        isAtEnd = false
      }
    }
  }

  private mutating func runInOrder() throws {
    while try order.nextTime() != nil {
      try session.checkCancellation()
      try output.write(try order.rows(Replay.blockRows), of: inputs)
    }
  }

  /// Writes a batch each second.
  private mutating func run(rowsPerSecond: Double) throws {
    let start = session.host.clock.monotonicNanoseconds()
    let batchRows = max(Int(rowsPerSecond), 1)
    var count = 0
    while try order.nextTime() != nil {
      let rows = try order.rows(batchRows)
      try output.write(rows, of: inputs)
      count += rows.count
      try wait(until: start + Int64(Double(count) / Double(batchRows) * 1e9))
    }
  }

  /// Rows in each second that replay all inputs `speed` times as fast as they were recorded.
  private func rate(_ speed: Int) throws -> Double {
    let chunks = try inputs.flatMap { try $0.loadAll() }
    let count = chunks.reduce(0) { $0 + $1.times.count }
    guard let first = chunks.compactMap(\.times.first).min(), let last = chunks.compactMap(\.times.last).max(),
      last > first
    else { return Double(max(count, 1)) }
    return Double(speed) * Double(count) / (Double(last - first) / 1e9)
  }

  private mutating func runPrecisely(_ speed: Int) throws {
    guard let first = try order.nextTime() else { return }
    let clock = session.host.clock
    let start = clock.monotonicNanoseconds()
    while let next = try order.nextTime() {
      try wait(until: start + (next - first) / Int64(speed))
      let (due, overflow) = (clock.monotonicNanoseconds() - start).multipliedReportingOverflow(by: Int64(speed))
      try output.write(
        try order.rows(Replay.blockRows, through: overflow ? .max : max(first + due, next)), of: inputs)
    }
  }

  private func wait(until moment: Int64) throws {
    let clock = session.host.clock
    let time = moment - clock.monotonicNanoseconds()
    if time > 0 { clock.sleep(nanoseconds: time) }
    try session.checkCancellation()
  }
}
