import WeirHost
import WeirLog
import WeirStorage
import WeirSyntax
import WeirTables

/// An entry of the journal.
enum JournalRecord {
  /// A part of the image: see `SiteImage`.
  case image([UInt8], FilePlace)
  case imageEnd
  /// Effects that take place together, and their time in nanoseconds since 1970.
  case effects([SeriesEffect], now: Int64)
  /// Format 2: a statement that is run again.
  case statement(JournalStatement)
  /// Format 2: streams handed on and wrote what they owed.
  case settled(now: Int64, reads: Bool)

  /// `rows` is a short form of effects that are all inserts.
  enum Kind: UInt8 { case image = 1, imageEnd, statement, rows, settled, effects }

  /// - Precondition: it is no record that only format 2 has, and no part of an image.
  func encoded() -> [UInt8] {
    var encoder = ByteEncoder()
    switch self {
    case .imageEnd: encoder.add(Kind.imageEnd.rawValue)
    case .effects(let effects, let now):
      encoder.add(Kind.effects.rawValue)
      encoder.add(now)
      encoder.add(effects)
    case .image, .statement, .settled: preconditionFailure("such a record is only read")
    }
    return encoder.bytes
  }

  /// - Throws: `.io` for bytes that are no record.
  init(_ bytes: UnsafeRawBufferPointer, at place: FilePlace) throws {
    var decoder = ByteDecoder(bytes, at: place)
    switch Kind(rawValue: try decoder.number()) {
    case .image:
      let start = decoder.next
      self = .image(Array(try decoder.rest()), start)
    case .imageEnd: self = .imageEnd
    case .statement: self = .statement(try JournalStatement(&decoder))
    case .rows:
      let now = try decoder.number(Int64.self)
      let count = try decoder.number(UInt32.self)
      var effects: [SeriesEffect] = try (0..<count).map { _ in .insert(try JournalRows(&decoder)) }
      // The row of a pipeline has its position after it.
      if !decoder.isAtEnd { effects.append(.positions(try WritePositions(from: &decoder))) }
      self = .effects(effects, now: now)
    case .effects:
      let now = try decoder.number(Int64.self)
      self = .effects(try decoder.states(), now: now)
    case .settled: self = .settled(now: try decoder.number(), reads: try decoder.number(UInt8.self) == 1)
    case nil: throw place.damaged("there is no such record")
    }
    guard decoder.isAtEnd else { throw decoder.next.damaged("something stands behind a record") }
  }
}

// MARK: Values
