import WeirHost
import WeirLog

/// One entry of a `PipelineJournal`.
struct JournalEntry {
  enum Kind: UInt8 {
    /// A round begins with rows of a source. It replaces the planned rounds from its number on.
    case rows = 1
    /// A round begins with a timer, or with rows that are in no source.
    case call
    case note
    case end
    /// The rows of a round are `JoinedMessages`. It has the rows of a second source, if there is one, and a byte for
    /// each row: 0 or 1 for the source of a row that begins a message, and 2 for a further row of that message.
    case turns
    /// A note with values of a table, which are erased once a checkpoint has passed them.
    case answer

    var hasOffsets: Bool { self == .rows || self == .turns }
    var beginsRound: Bool { self == .rows || self == .call }
  }

  let kind: Kind
  /// Whether the round that it begins has finished. That saves the entry for its end.
  var isFinished: Bool = false
  let round: Int
  /// Identifies the source, the step or the note.
  var key: UInt64 = 0
  var offsets: Range<Int> = 0..<0
  var bytes: [UInt8] = []
  /// The value of `PipelineJournal.pass` from which on no replay needs it. It is not stored.
  var reach: Int = 0

  private static let finishedBit: UInt8 = 0x80

  /// The `reach` of the round that it begins.
  func reach(isOfSubscription: Bool) -> Int { isOfSubscription ? offsets.upperBound - 1 : round }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(kind.rawValue | (isFinished ? Self.finishedBit : 0))
    encoder.add(Int64(round))
    guard kind != .end else { return }
    encoder.add(key)
    if kind.hasOffsets {
      encoder.add(Int64(offsets.lowerBound))
      encoder.add(UInt32(offsets.count))
    }
    if kind != .rows {
      encoder.add(UInt32(bytes.count))
      encoder.add(bytes)
    }
  }
}

extension JournalEntry {
  /// - Throws: `.io`
  init(from decoder: inout ByteDecoder) throws {
    let code: UInt8 = try decoder.number()
    guard let kind = Kind(rawValue: code & ~Self.finishedBit) else {
      throw decoder.next.newer("an unknown entry of a journal")
    }
    self.init(kind: kind, isFinished: code & Self.finishedBit != 0, round: try decoder.count())
    guard kind != .end else { return }
    key = try decoder.number()
    if kind.hasOffsets {
      let first: Int = try decoder.count()
      offsets = first..<first + Int(try decoder.number(UInt32.self))
    }
    if kind != .rows { bytes = Array(try decoder.run(Int(try decoder.number(UInt32.self)))) }
  }
}

/// A round of an earlier run.
struct RecordedRound {
  var start: JournalEntry
  var turns: JournalEntry?
  var notes: [UInt64: [UInt8]] = [:]
}

extension [RecordedRound] {
  /// Applies the next entry of a journal.
  mutating func add(_ entry: JournalEntry) {
    guard !entry.kind.beginsRound else {
      while let latest = last, latest.start.round >= entry.round { removeLast() }
      return append(RecordedRound(start: entry))
    }
    let index: Int = (0..<count).partitionPoint { self[$0].start.round >= entry.round }
    guard index < count, self[index].start.round == entry.round else { return }
    switch entry.kind {
    case .end: self[index].start.isFinished = true
    case .turns: self[index].turns = entry
    default: self[index].notes[entry.key] = entry.bytes
    }
  }
}

extension Range<Int> {
  /// The first number that passes a test which all later ones pass too; the upper bound for none.
  fileprivate func partitionPoint(_ passes: (Int) -> Bool) -> Int {
    var rest: Range<Int> = self
    while !rest.isEmpty {
      let middle: Int = rest.lowerBound + rest.count / 2
      rest = passes(middle) ? rest.lowerBound..<middle : middle + 1..<rest.upperBound
    }
    return rest.lowerBound
  }
}
