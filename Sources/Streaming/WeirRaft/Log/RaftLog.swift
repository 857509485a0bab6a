/// The entries after the last compaction, and the memberships in them.
package struct RaftLog: Sendable {
  /// The last entry that was compacted; 0 where there is none.
  package private(set) var baseIndex: LogIndex
  package private(set) var baseTerm: Term
  private var entries: [LogEntry] = []
  /// Ascending by index. The first one holds at `baseIndex`, the last one is in effect.
  private var memberships: [(index: LogIndex, membership: RaftMembership)]

  package init(membership: RaftMembership) { self.init(behind: 0, term: 0, membership: membership) }

  package init(behind index: LogIndex, term: Term, membership: RaftMembership) {
    (baseIndex, baseTerm) = (index, term)
    memberships = [(index, membership)]
  }

  package var lastIndex: LogIndex { baseIndex + entries.count }
  package var lastTerm: Term { entries.last?.term ?? baseTerm }
  var lastTime: Int64 { entries.last?.time ?? .min }

  /// - Precondition: `baseIndex < index <= lastIndex`.
  package subscript(index: LogIndex) -> LogEntry { entries[index - baseIndex - 1] }

  /// The term of an entry; nil where there is none, or it was compacted.
  package func term(at index: LogIndex) -> Term? {
    if index == baseIndex { return baseTerm }
    guard index > baseIndex, index <= lastIndex else { return nil }
    return entries[index - baseIndex - 1].term
  }

  /// The entries from one on, up to a number of bytes but at least one.
  package func entries(from index: LogIndex, bytesMax: Int = .max) -> [LogEntry] {
    guard index <= lastIndex else { return [] }
    var end = index
    var bytes = self[index].byteCount
    while end < lastIndex, bytes < bytesMax {
      end += 1
      bytes += self[end].byteCount
      if bytes > bytesMax { end -= 1; break }
    }
    return Array(entries[index - baseIndex - 1...end - baseIndex - 1])
  }

  package mutating func append(_ entry: LogEntry) {
    entries.append(entry)
    if case .membership(let membership) = entry.content { memberships.append((lastIndex, membership)) }
  }

  /// Removes an entry and all later ones.
  package mutating func truncate(from index: LogIndex) {
    entries.removeLast(lastIndex - index + 1)
    while memberships.count > 1, memberships[memberships.count - 1].index >= index { memberships.removeLast() }
  }

  /// Forgets the entries up to one.
  package mutating func compact(through index: LogIndex) {
    guard index > baseIndex, let term = term(at: index) else { return }
    entries.removeFirst(index - baseIndex)
    (baseIndex, baseTerm) = (index, term)
    while memberships.count > 1, memberships[1].index <= index { memberships.removeFirst() }
  }

  // MARK: Memberships

  /// The membership in effect: a server uses the latest one in its log, committed or not (thesis, section 4.1).
  package var membership: RaftMembership { memberships[memberships.count - 1].membership }
  /// The entry that brought it.
  package var membershipIndex: LogIndex { memberships[memberships.count - 1].index }
  /// The number of membership changes after an index.
  package func membershipChanges(behind index: LogIndex) -> Int {
    memberships.reduce(0) { $0 + ($1.index > index ? 1 : 0) }
  }

  package func membership(at index: LogIndex) -> RaftMembership {
    (memberships.last { $0.index <= index } ?? memberships[0]).membership
  }

  // MARK: Conflicts

  /// The first index that is not compacted and has the same term as entry `index`.
  func firstIndex(withTermOf index: LogIndex) -> LogIndex {
    var first = index
    while first - 1 > baseIndex, term(at: first - 1) == term(at: index) { first -= 1 }
    return first
  }

  /// The last entry up to `index` whose term is at most `term`; `baseIndex` where there is none.
  func lastIndex(through index: LogIndex, withTermAtMost term: Term) -> LogIndex {
    var last = min(index, lastIndex)
    while last > baseIndex, self[last].term > term { last -= 1 }
    return last
  }
}
