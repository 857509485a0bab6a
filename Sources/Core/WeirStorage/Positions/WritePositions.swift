import WeirLog
import WeirTables

/// The last round in which one writer has changed a table, and the changes of that round which the table has.
package struct WritePosition: Sendable, Equatable {
  fileprivate let writer: UInt64
  package let round: Int
  fileprivate var ordinal: Int
  fileprivate var checksums: Set<UInt32> = []

  /// Whether the table has this change.
  package func covers(_ mark: WriteMark) -> Bool {
    guard round == mark.round, ordinal != .max else { return round >= mark.round }
    return mark.checksum.map(checksums.contains) ?? (mark.ordinal <= ordinal)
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

  /// The latest writer comes last.
  private var all: [WritePosition] = []

  package init() {}

  package init(_ mark: WriteMark?) { if let mark { add(mark) } }

  package var isEmpty: Bool { all.isEmpty }

  package subscript(writer: UInt64) -> WritePosition? { all.last { $0.writer == writer } }

  package mutating func add(_ mark: WriteMark) {
    var position: WritePosition = WritePosition(writer: mark.writer, round: mark.round, ordinal: mark.ordinal)
    if let checksum = mark.checksum { position.checksums = [checksum] }
    add(position)
  }

  /// No position moves back, so the order of merges does not matter.
  package mutating func merge(_ other: WritePositions) { for position in other.all { add(position) } }

  private mutating func add(_ new: WritePosition) {
    var position: WritePosition = all.lastIndex { $0.writer == new.writer }.map { all.remove(at: $0) } ?? new
    if position.round < new.round {
      position = new
    } else if position.round == new.round {
      position.ordinal = max(position.ordinal, new.ordinal)
      if position.ordinal == .max { position.checksums = [] } else { position.checksums.formUnion(new.checksums) }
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
      encoder.add(UInt32(position.checksums.count))
      for checksum in position.checksums.sorted() { encoder.add(checksum) }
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
      for _ in 0..<(try decoder.number(UInt32.self)) { position.checksums.insert(try decoder.number()) }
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
    encoder.add(checksum.map { Int64($0) } ?? -1)
  }

  /// - Throws: `.io`
  package init(from decoder: inout ByteDecoder) throws {
    let writer: UInt64 = try decoder.number()
    let round: Int = try decoder.count()
    let ordinal: Int = try decoder.count()
    self.init(writer: writer, round: round, ordinal: ordinal, checksum: UInt32(exactly: try decoder.number(Int64.self)))
  }
}
