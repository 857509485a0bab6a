import WeirLog

/// Rows of a source that want the same place in the output of a stream, such as those of several children at one
/// moment. The last one by time and table is shown; when it goes, the one before it comes back.
struct OutputContest {
  struct SourceRow: Hashable, Comparable {
    /// In ticks.
    let time: Int64
    /// The ordinal of the child table.
    let table: Int64

    static func < (left: SourceRow, right: SourceRow) -> Bool {
      left.time != right.time ? left.time < right.time : left.table < right.table
    }
  }

  struct Place: Hashable {
    let partition: Int
    let time: Int64
  }

  private var shown: [Place: SourceRow] = [:]
  /// The other rows of a place, in their order; only where there are some.
  private var rivals: [Place: [SourceRow]] = [:]
  /// Whether rows may be in another place than their present tags say.
  var hasMovedRows = false

  /// - Returns: whether the row is shown.
  mutating func add(_ row: SourceRow, at place: Place) -> Bool {
    guard let known = shown[place], known != row else {
      shown[place] = row
      return true
    }
    let (hidden, isShown) = known < row ? (known, true) : (row, false)
    if isShown { shown[place] = row }
    var others = rivals[place] ?? []
    let index = others.partitionPoint(where: { $0 < hidden })
    if index == others.count || others[index] != hidden { others.insert(hidden, at: index) }
    if isShown { others.removeAll { $0 == row } }
    rivals[place] = others
    return isShown
  }

  /// - Parameter place: where the row is by its present values.
  /// - Returns: the place that gets another row, or none; nil where the output stays as it is.
  mutating func remove(_ row: SourceRow, at place: Place) -> (place: Place, next: SourceRow?)? {
    var place = place
    if !has(row, at: place) {
      guard hasMovedRows, let other = shown.keys.first(where: { has(row, at: $0) }) else { return nil }
      place = other
    }
    var others = rivals[place] ?? []
    defer { rivals[place] = others.isEmpty ? nil : others }
    guard shown[place] == row else {
      others.removeAll { $0 == row }
      return nil
    }
    let next = others.popLast()
    shown[place] = next
    return (place, next)
  }

  var byteCount: Int { shown.count * 2 * (MemoryLayout<Place>.stride + MemoryLayout<SourceRow>.stride) }
  var lastTime: Int64? { shown.keys.lazy.map(\.time).max() }

  mutating func clear(_ place: Place) { (shown[place], rivals[place]) = (nil, nil) }

  /// - Parameter isRemoved: is given each place with all its rows.
  mutating func removePlaces(where isRemoved: (Place, [SourceRow]) -> Bool) {
    let kept = shown.filter { !isRemoved($0.key, (rivals[$0.key] ?? []) + [$0.value]) }
    rivals = rivals.filter { kept[$0.key] != nil }
    shown = kept
  }

  /// - Parameter number: returns the new number of a partition.
  func renumbered(_ number: (Int) -> Int) -> OutputContest {
    var contest = OutputContest()
    contest.hasMovedRows = hasMovedRows
    for place in shown.keys.sorted(by: { $0.partition < $1.partition }) {
      let new = Place(partition: number(place.partition), time: place.time)
      contest.shown[new] = shown[place]
      contest.rivals[new] = rivals[place]
    }
    return contest
  }

  /// Forgets some rows. The output is not changed.
  mutating func removeRows(where isRemoved: (SourceRow) -> Bool) {
    rivals = rivals.mapValues { $0.filter { !isRemoved($0) } }
    for (place, row) in shown where isRemoved(row) { shown[place] = rivals[place]?.popLast() }
    rivals = rivals.filter { !$0.value.isEmpty }
  }

  private func has(_ row: SourceRow, at place: Place) -> Bool {
    shown[place] == row || rivals[place]?.contains(row) == true
  }
}

extension OutputContest: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(isTrue: hasMovedRows)
    let places = shown.keys.sorted { ($0.partition, $0.time) < ($1.partition, $1.time) }
    encoder.add(
      words: places.flatMap { place in
        ((rivals[place] ?? []) + [shown[place]].compactMap { $0 }).flatMap {
          [Int64(place.partition), place.time, $0.time, $0.table]
        }
      })
  }

  init(saved decoder: inout ByteDecoder) throws {
    hasMovedRows = try decoder.truth()
    let words = try decoder.words()
    for index in stride(from: 0, to: words.count - words.count % 4, by: 4) {
      _ = add(
        SourceRow(time: words[index + 2], table: words[index + 3]),
        at: Place(partition: Int(words[index]), time: words[index + 1]))
    }
  }
}
