import WeirLog
import WeirStreams
import WeirTables

/// The creation of an engine, or of a table of a stream graph, in a group.
struct PartCreation: Equatable {
  /// A later version of the mark of `CheckpointCommand`, with which it shares the end of a snapshot.
  private static let mark: FormatMark = "weirgcp2"

  let name: String
  let owner: StreamOwner
  /// The index of its entry; 0 in the entry itself.
  var number: Int = 0

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(Self.mark.bytes)
    encoder.add(name)
    owner.encode(into: &encoder)
    encoder.add(UInt64(number))
  }

  /// Whether a decoder is at such a record.
  /// - Throws: `.io` for the record of a later version.
  static func isNext(in decoder: ByteDecoder) throws -> Bool {
    var rest: ByteDecoder = decoder
    return try mark.matches(try rest.run(mark.bytes.count), in: decoder.next.path)
  }
}

extension PartCreation {
  /// - Throws: `.io`
  init(from decoder: inout ByteDecoder) throws {
    guard try Self.isNext(in: decoder) else { throw decoder.next.damaged("it is no creation of an engine or a table") }
    _ = try decoder.run(Self.mark.bytes.count)
    name = try decoder.text()
    owner = try StreamOwner(from: &decoder)
    number = try decoder.count()
  }
}

/// The last creation of each named part of a group, on one replica. Only the names of tables have a dot.
struct GroupParts: Equatable {
  private var creations: [String: PartCreation] = [:]

  /// In the order of their numbers.
  var all: [PartCreation] { Array(creations.values).sorted { $0.number < $1.number } }

  subscript(name: String) -> PartCreation? { creations[name] }

  /// - Throws: `<NoPrivilege>` while the name is that of another user's part.
  mutating func add(_ creation: PartCreation) throws {
    guard creations[creation.name]?.owner.admits(creation.owner) ?? true else { throw Self.refusal(of: creation.name) }
    creations[creation.name] = creation
  }

  mutating func remove(_ name: String) { creations[name] = nil }

  static func refusal(of name: String) -> KernelError {
    .noPrivilege("\(name) is the name of another user's engine in a raft group")
  }
}
