import WeirHost
import WeirRuntime
import WeirTables

/// Deals rows out to several receivers, each of which has a thread of its own. Rows with one key go to one receiver, in
/// their order.
final class DispatchCore: EngineCore, SavedStates {
  enum Rule: String {
    case hash
    /// Keys in turn, as they come.
    case uniform
    /// A hash that differs from engine to engine, so that one can stand behind another.
    case saltedHash
  }

  struct Options {
    var rule: Rule
    /// All rows of a batch go to one receiver.
    var keepsBatches = false
    /// Mixed into salted hashes.
    var salt: String
  }

  let resultColumns: [Vector]
  let leadingColumnCount = 0
  let metricCount = 0
  private let keyColumn: Int
  private let options: Options
  /// Each list of receivers gets all rows.
  let lanes: [[DispatchLane]]
  private let hub: StreamHub
  private var groups: GroupNumbers

  init(
    _ lanes: [[DispatchLane]], of shape: TableSnapshot, by keyColumn: Int, _ options: Options, _ hub: StreamHub
  ) throws {
    (self.lanes, self.keyColumn, self.options, self.hub) = (lanes, keyColumn, options, hub)
    resultColumns = shape.columns
    groups = try GroupNumbers([shape.columns[keyColumn]])
  }

  deinit { hub.close(lanes.flatMap { $0 }) }

  var groupCount: Int { groups.count }

  /// The order in which the keys came decides their receivers.
  func encode() -> [Vector] { options.rule == .uniform ? groups.keys : [groups.keys[0].slice(0, 0)] }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.restore(try reader.columns(like: groups.keys))
  }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let start = clock.monotonicNanoseconds()
    let ids: [Int] = try ids(of: rows)
    var parts: [(block: DispatchLane.Block, lane: DispatchLane)] = []
    // Blocks hold receipts, so they are delivered also after an error.
    defer { hub.deliver(parts) }
    for receivers in lanes {
      let chosen: [[Int]] = try self.rows(of: ids, among: receivers.count)
      for (lane, chosen) in zip(receivers, chosen) where !chosen.isEmpty {
        let columns: [Vector] = try rows.columns.map { try $0.gather(chosen) }
        parts.append((DispatchLane.Block(columns: columns, start: start, origin: RowOrigin.current), lane))
      }
    }
  }

  /// The number of each row's key.
  func ids(of rows: TableSnapshot) throws -> [Int] {
    try groups.ids(of: [rows.columns[keyColumn]], rowCount: rows.rowCount)
  }

  /// The rows of each receiver.
  func rows(of ids: [Int], among count: Int) throws -> [[Int]] {
    var chosen = [[Int]](repeating: [], count: count)
    guard !options.keepsBatches else {
      chosen[try place(of: ids[0], among: count)] = Array(ids.indices)
      return chosen
    }
    var places: [Int: Int] = [:]
    for (row, id) in ids.enumerated() {
      let place = try places[id] ?? place(of: id, among: count)
      places[id] = place
      chosen[place].append(row)
    }
    return chosen
  }

  /// The receiver of a key.
  private func place(of group: Int, among count: Int) throws -> Int {
    switch options.rule {
    case .uniform: return group % count
    case .hash: return max(BucketHash.current.bucket(of: group, in: groups.keys[0], among: count), 0)
    case .saltedHash:
      let salted = try StringVector([options.salt + "\n" + groups.keys[0].cell(at: group).text])
      return max(BucketHash.current.bucket(of: 0, in: salted, among: count), 0)
    }
  }
}
