import WeirLog
import WeirTables

/// The last round in which one writer has changed a table, and the changes of that round which the table has.
package struct WritePosition: Sendable, Equatable {
  fileprivate let writer: UInt64
  package let round: Int
  fileprivate var ordinal: Int
  /// The last place of each call, by the first number of its path.
  fileprivate var places: [UInt32: [UInt32]] = [:]
  fileprivate var editCounts: SIMD2<UInt32> = .zero
  fileprivate var checksums: Set<UInt32> = []
  /// The `ChangeCounts` of the last change.
  fileprivate(set) var counts: SIMD2<Int> = .zero

  /// Whether the table has this change.
  package func covers(_ mark: WriteMark) -> Bool {
    guard round == mark.round, ordinal != .max else { return round >= mark.round }
    if mark.isPlaced, let last = mark.place.first.flatMap({ places[$0] }) {
      // A longer path belongs to another branch, whose write is within a function.
      if !last.lexicographicallyPrecedes(mark.place) || mark.place.starts(with: last) { return true }
      // Another call may be this one before an edit of its function.
      if places.count == 1, mark.identity != .order { return false }
    }
    return switch mark.identity {
    case .order: mark.ordinal <= ordinal
    case .rows(let checksum): checksums.contains(checksum)
    case .edit: all(mark.editCounts .<= editCounts)
    }
  }

  /// Adds the changes of another position in the same round.
  fileprivate mutating func formUnion(_ other: WritePosition) {
    if other.ordinal >= ordinal, all(other.editCounts .>= editCounts) { counts = other.counts }
    ordinal = max(ordinal, other.ordinal)
    guard ordinal != .max else { return self = WritePosition(writer: writer, round: round, ordinal: .max) }
    places.merge(other.places) { $0.lexicographicallyPrecedes($1) ? $1 : $0 }
    editCounts = pointwiseMax(editCounts, other.editCounts)
    checksums.formUnion(other.checksums)
  }
}

/// A table that stores the positions of its writers.
package protocol PositionedTable: AnyObject {
  func position(of writer: UInt64) throws -> WritePosition?
}

extension RowTarget {
  /// Nil for a table in memory, for a replica, and for a receiver that is no table.
  package var positioned: (any PositionedTable)? {
    if let table = self as? Table { table.sink as? any PositionedTable } else { self as? any PositionedTable }
  }
}

/// The positions of the writers of a table. The table commits them together with its rows.
///
///     guard positions[mark.writer]?.covers(mark) != true else { return }
///     positions.add(mark)
package struct WritePositions: Sendable, Equatable {
  package static let mark: FormatMark = "weirpos1"
  /// Each fresh start of a pipeline is a new writer, so the one that has not written for longest is forgotten.
  private static let writersMax: Int = 4096
  /// Set in the stored number of checksums if the places and the edit counts follow them.
  private static let placeFlag: UInt32 = 1 << 31
  /// Set in that number if the counts of the last change come last.
  private static let countFlag: UInt32 = 1 << 30

  /// The latest writer comes last.
  private var all: [WritePosition] = []

  package init() {}

  package init(_ mark: WriteMark?) { if let mark { add(mark) } }

  package var isEmpty: Bool { all.isEmpty }

  package subscript(writer: UInt64) -> WritePosition? { all.last { $0.writer == writer } }

  package mutating func add(_ mark: WriteMark) {
    var position: WritePosition = WritePosition(writer: mark.writer, round: mark.round, ordinal: mark.ordinal)
    if mark.ordinal != .max {
      if let call = mark.place.first { position.places = [call: mark.place] }
      position.editCounts = mark.editCounts
      position.counts = mark.counts
      if case .rows(let checksum) = mark.identity { position.checksums = [checksum] }
    }
    add(position)
  }

  /// No position moves back, so the order of merges does not matter.
  package mutating func merge(_ other: WritePositions) { for position in other.all { add(position) } }

  private mutating func add(_ new: WritePosition) {
    var position: WritePosition = all.lastIndex { $0.writer == new.writer }.map { all.remove(at: $0) } ?? new
    if position.round < new.round {
      position = new
    } else if position.round == new.round {
      position.formUnion(new)
    }
    all.append(position)
    if all.count > Self.writersMax { all.removeFirst() }
  }

  // MARK: Stored form

  package func encode(into encoder: inout ByteEncoder) {
    encoder.add(Self.mark.bytes)
    encoder.add(UInt32(all.count))
    for position in all {
      encoder.add(position.writer)
      encoder.add(Int64(position.round))
      encoder.add(Int64(position.ordinal))
      let hasPlace: Bool = !position.places.isEmpty || position.editCounts != .zero
      let flags: UInt32 = (hasPlace ? Self.placeFlag : 0) | (position.counts != .zero ? Self.countFlag : 0)
      encoder.add(UInt32(position.checksums.count) | flags)
      for checksum in position.checksums.sorted() { encoder.add(checksum) }
      if hasPlace { encoder.add(position.places.keys.sorted().compactMap { position.places[$0] }, position.editCounts) }
      if position.counts != .zero { for count in [position.counts.x, position.counts.y] { encoder.add(Int64(count)) } }
    }
  }

  /// Whether a decoder is at encoded positions.
  /// - Throws: `.io` for those of a later version.
  package static func isNext(in decoder: ByteDecoder) throws -> Bool {
    var rest: ByteDecoder = decoder
    return try mark.matches(try rest.rest(), in: decoder.next.path)
  }

  /// - Throws: `.io`
  package init(from decoder: inout ByteDecoder) throws {
    guard try Self.isNext(in: decoder) else { throw decoder.next.newer("unknown fields at its end") }
    _ = try decoder.run(Self.mark.bytes.count)
    for _ in 0..<(try decoder.number(UInt32.self)) {
      let writer: UInt64 = try decoder.number()
      let round: Int = try decoder.count()
      var position: WritePosition = WritePosition(writer: writer, round: round, ordinal: try decoder.count())
      let count: UInt32 = try decoder.number()
      for _ in 0..<count % Self.countFlag { position.checksums.insert(try decoder.number()) }
      for place in count & Self.placeFlag == 0 ? [] : try decoder.places(&position.editCounts) {
        if let call = place.first { position.places[call] = place }
      }
      if count & Self.countFlag != 0 { position.counts = SIMD2(try decoder.count(), try decoder.count()) }
      all.append(position)
    }
  }
}

extension WriteMark {
  /// The number of a writer or a step with this name. It is the same in every process.
  package static func key(_ name: String) -> UInt64 {
    name.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
  }

  package func encode(into encoder: inout ByteEncoder) {
    encoder.add(writer)
    encoder.add(Int64(round))
    encoder.add(Int64(ordinal))
    guard identity != .order || !place.isEmpty else { return encoder.add(Int64(-1)) }
    switch identity {
    case .order: encoder.add(Int64(1) << 32)
    case .edit: encoder.add(Int64(2) << 32)
    case .rows(let checksum): encoder.add(Int64(3) << 32 | Int64(checksum))
    }
    encoder.add(UInt8(isPlaced ? 1 : 0))
    encoder.add([place], editCounts)
  }

  /// - Throws: `.io`
  package init(from decoder: inout ByteDecoder) throws {
    let writer: UInt64 = try decoder.number()
    let round: Int = try decoder.count()
    self.init(writer: writer, round: round, ordinal: try decoder.count())
    let word: Int64 = try decoder.number()
    switch word >> 32 {
    case -1, 1: identity = .order
    case 2: identity = .edit
    case 0, 3: identity = .rows(UInt32(truncatingIfNeeded: word))
    default: throw decoder.next.newer("an unknown kind of mark")
    }
    guard word >> 32 > 0 else { return }
    isPlaced = try decoder.number(UInt8.self) != 0
    place = try decoder.places(&editCounts).first ?? []
  }
}

extension ByteEncoder {
  fileprivate mutating func add(_ places: [[UInt32]], _ editCounts: SIMD2<UInt32>) {
    for number in [editCounts.x, editCounts.y, UInt32(places.count)] { add(number) }
    for place in places { for number in [UInt32(place.count)] + place { add(number) } }
  }
}

extension ByteDecoder {
  fileprivate mutating func places(_ editCounts: inout SIMD2<UInt32>) throws -> [[UInt32]] {
    editCounts = SIMD2(try number(), try number())
    var places: [[UInt32]] = []
    for _ in 0..<(try number(UInt32.self)) {
      var place: [UInt32] = []
      for _ in 0..<(try number(UInt32.self)) { place.append(try number()) }
      places.append(place)
    }
    return places
  }
}
