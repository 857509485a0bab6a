import WeirHost

/// Streams as the specification describes them: after each statement the windows over all rows are found anew.
struct StreamModel {
  struct Row {
    var time: Int
    var table: Int
    var value: Int?
    var weight: Double?
  }

  /// A window: its start, its end in a stream, and the last tick that belongs to it.
  struct Window {
    var start: Int
    var end: Int
    var lastTick: Int
    var rows: [Row]
  }

  enum Kind: CaseIterable {
    case interval, sliding, session, partedSession, state, event, count

    var clause: String {
      switch self {
      case .interval: "interval(10s)"
      case .sliding: "partition by tbname interval(10s) sliding(5s)"
      case .session: "session(ts, 3s)"
      case .partedSession: "partition by tbname session(ts, 2s)"
      case .state: "partition by tbname state_window(a)"
      case .event: "partition by tbname event_window start with a = 0 end with b > 5"
      case .count: "partition by tbname count_window(3)"
      }
    }

    /// Counts of rows are provisional until the watermark passes, which it never does here.
    var options: String? { self == .count ? "ignore expired 1 watermark 1000s" : nil }

    var isParted: Bool { self != .interval && self != .session }
  }

  static let tableCount = 3
  private(set) var rows: [[Int]: Row] = [:]
  private var latest = 0
  /// The last written result of each state window, by its table and its start.
  private var passedStates: [[Int]: String] = [:]

  mutating func insert(_ row: Row) {
    rows[[row.table, row.time]] = row
    latest = max(latest, row.time)
  }

  mutating func delete(from first: Int, through last: Int) {
    rows = rows.filter { !(first...last).contains($0.value.time) }
  }

  /// A state window is written when the watermark passes its last row, and keeps that result while it continues.
  mutating func endStatement(watermark: Int) {
    let before: [[Int]: String] = passedStates
    passedStates = [:]
    for window in windows(of: .state) {
      let key: [Int] = [window.rows[0].table, window.start]
      passedStates[key] = window.lastTick < latest - watermark ? text(window) : before[key]
    }
  }

  /// The rows of a stream's target, one text for each.
  /// - Parameter watermark: ticks; nil for a stream that writes at once.
  func output(_ kind: Kind, closedWith watermark: Int?) -> [String] {
    if kind == .state, watermark != nil { return passedStates.values.sorted() }
    let watermark = watermark.map { kind == .count ? 1_000_000 : $0 }
    return windows(of: kind).filter { window in watermark.map { window.lastTick < latest - $0 } ?? true }
      .map(text).sorted()
  }

  private func windows(of kind: Kind) -> [Window] {
    let sorted = rows.values.sorted { ($0.time, $0.table) < ($1.time, $1.table) }
    let parts = kind.isParted ? (0..<Self.tableCount).map { table in sorted.filter { $0.table == table } } : [sorted]
    return parts.flatMap { windows(kind, $0) }
  }

  private func windows(_ kind: Kind, _ rows: [Row]) -> [Window] {
    switch kind {
    case .interval: intervals(rows, length: 10_000, step: 10_000)
    case .sliding: intervals(rows, length: 10_000, step: 5_000)
    case .session: sessions(rows, tolerance: 3_000)
    case .partedSession: sessions(rows, tolerance: 2_000)
    case .state: states(rows)
    case .event: events(rows)
    case .count: stride(from: 0, to: rows.count, by: 3).map { plain(Array(rows[$0..<min($0 + 3, rows.count)])) }
    }
  }

  private func intervals(_ rows: [Row], length: Int, step: Int) -> [Window] {
    var members: [Int: [Row]] = [:]
    for row in rows {
      var start = row.time / step * step
      while start + length > row.time {
        members[start, default: []].append(row)
        start -= step
      }
    }
    return members.map { Window(start: $0, end: $0 + length, lastTick: $0 + length - 1, rows: $1) }
  }

  private func sessions(_ rows: [Row], tolerance: Int) -> [Window] {
    var windows: [[Row]] = []
    for row in rows {
      if let last = windows.last?.last, row.time - last.time <= tolerance {
        windows[windows.count - 1].append(row)
      } else {
        windows.append([row])
      }
    }
    return windows.map { rows in
      let end = rows[rows.count - 1].time + tolerance
      return Window(start: rows[0].time, end: end, lastTick: end, rows: rows)
    }
  }

  private func states(_ rows: [Row]) -> [Window] {
    var windows: [[Row]] = []
    // Rows without a state count where a window encloses them.
    var skipped: [Row] = []
    for row in rows {
      guard row.value != nil else {
        skipped.append(row)
        continue
      }
      if windows.last?[0].value == row.value {
        windows[windows.count - 1] += skipped + [row]
      } else {
        windows.append([row])
      }
      skipped = []
    }
    return windows.map(plain)
  }

  private func events(_ rows: [Row]) -> [Window] {
    var (windows, open): ([Window], [Row]) = ([], [])
    for row in rows where !open.isEmpty || row.value == 0 {
      open.append(row)
      if let weight = row.weight, weight > 5 {
        windows.append(plain(open))
        open = []
      }
    }
    return windows
  }

  private func plain(_ rows: [Row]) -> Window {
    let end = rows[rows.count - 1].time
    return Window(start: rows[0].time, end: end, lastTick: end, rows: rows)
  }

  /// The items of the streams, in the order of `StreamTests.items`.
  private func text(_ window: Window) -> String {
    let values = window.rows.compactMap(\.value)
    let weights = window.rows.compactMap(\.weight)
    let whole = [values.isEmpty ? nil : values.reduce(0, +), values.min(), values.max(), values.first, values.last]
    // The weights are halves: their sum has no rounding.
    let total = weights.isEmpty ? nil : weights.reduce(0, +)
    return ([window.start, window.end, window.rows.count] + whole).map { $0.map(String.init) ?? "" }.joined(
      separator: " ")
      + " " + (total.map { String(Int($0 * 2)) } ?? "")
  }
}
