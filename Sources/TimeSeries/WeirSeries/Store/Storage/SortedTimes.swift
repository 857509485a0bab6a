import WeirHost

/// Moments in ascending order. New ones mostly come at the end.
struct SortedTimes {
  /// Ascending.
  private(set) var times: [Int64]

  init(_ times: [Int64] = []) { self.times = times }

  var byteCount: Int { times.count * MemoryLayout<Int64>.size }

  func contains(_ time: Int64) -> Bool {
    let place = place(of: time)
    return place < times.count && times[place] == time
  }

  func last(before time: Int64) -> Int64? { times[..<place(of: time)].last }

  private func place(of time: Int64) -> Int {
    if let last = times.last, last < time { return times.count }
    return times.partitionPoint(where: { $0 < time })
  }

  mutating func insert(_ time: Int64) {
    let place = place(of: time)
    if place == times.count { return append(time) }
    if times[place] != time { times.insert(time, at: place) }
  }

  private mutating func append(_ time: Int64) {
    // Most partitions close several windows between two flushes.
    if times.isEmpty { times.reserveCapacity(3) }
    times.append(time)
  }

  mutating func formUnion(_ more: [Int64]) {
    guard more.count > 16, let first = more.min() else { return more.forEach { insert($0) } }
    let place = place(of: first)
    times.replaceSubrange(place..., with: Set(times[place...] + more).sorted())
  }

  /// - Returns: whether it was there.
  mutating func remove(_ time: Int64) -> Bool {
    let place = place(of: time)
    guard place < times.count, times[place] == time else { return false }
    times.remove(at: place)
    return true
  }

  /// Puts other moments into the place of those between two, which stay.
  /// - Returns: those that are no more.
  mutating func replace(after low: Int64, before high: Int64, with new: [Int64]) -> [Int64] {
    let first = low == .max ? times.count : place(of: low + 1)
    let last = max(first, place(of: high))
    guard first < times.count else {
      for time in new { append(time) }
      return []
    }
    let old = Array(times[first..<last])
    times.replaceSubrange(first..<last, with: new)
    var next = 0
    return old.filter { time in
      while next < new.count, new[next] < time { next += 1 }
      return next == new.count || new[next] != time
    }
  }
}

extension [Int64] {
  /// Sorts the elements, and keeps one of those that are equal.
  mutating func sortDistinct() throws {
    guard indices.dropFirst().contains(where: { self[$0 - 1] >= self[$0] }) else { return }
    self = try sortedRows(by: <)
    var last: Int64?
    removeAll { time in
      defer { last = time }
      return time == last
    }
  }
}
