import WeirLog
import WeirTables

/// An entry of the log that changes the checkpoints of a group's engines.
struct CheckpointCommand {
  enum Kind: UInt8 {
    /// A leader is about to restore its engines. From here on, the commands of earlier terms are refused.
    case fence = 1
    /// `bytes` are a piece of the next snapshot of an engine, whose number is the position of the piece.
    case piece
    /// Replaces the snapshots of the engines, whose numbers are their sizes, and sets the offsets.
    case commit
    case drop
  }

  typealias Item = (name: String, number: Int)

  let kind: Kind
  let term: Int
  var engines: [Item] = []
  var offsets: [Item] = []
  var bytes: [UInt8] = []

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(GroupCheckpoints.mark.bytes)
    encoder.add(kind.rawValue)
    encoder.add(UInt64(term))
    for items in [engines, offsets] {
      encoder.add(UInt64(items.count))
      for item in items {
        encoder.add(item.name)
        encoder.add(Int64(item.number))
      }
    }
    encoder.add(UInt64(bytes.count))
    encoder.add(bytes)
  }
}

extension CheckpointCommand {
  /// - Throws: `.io`
  init(from decoder: inout ByteDecoder) throws {
    let place: FilePlace = decoder.next
    guard try GroupCheckpoints.mark.matches(try decoder.run(GroupCheckpoints.mark.bytes.count), in: place.path),
      let kind = Kind(rawValue: try decoder.number())
    else { throw place.damaged("it is no part of a checkpoint") }
    self.init(kind: kind, term: try decoder.count())
    engines = try Self.items(from: &decoder)
    offsets = try Self.items(from: &decoder)
    bytes = Array(try decoder.run(try decoder.count()))
  }

  private static func items(from decoder: inout ByteDecoder) throws -> [Item] {
    var items: [Item] = []
    for _ in 0..<(try decoder.count()) { items.append((try decoder.text(), Int(try decoder.number(Int64.self)))) }
    return items
  }
}

/// The checkpoints of a group's engines on one replica.
struct GroupCheckpoints {
  fileprivate static let mark: FormatMark = "weirgcp1"

  /// The term of the last fence; 0 for a group that has had no engines.
  private(set) var term = 0
  private(set) var snapshots: [String: (bytes: [UInt8], offsets: [CheckpointCommand.Item])] = [:]
  private var drafts: [String: [UInt8]] = [:]

  /// - Parameter subscriptions: the names of the group's subscriptions.
  /// - Throws: `.value` for a command that has no effect.
  mutating func apply(_ command: CheckpointCommand, subscriptions: [String]) throws {
    guard command.term >= term else { throw KernelError.value("another leader has taken over the engines") }
    if command.term > term { drafts = [:] }
    term = command.term
    let isWhole: Bool = command.engines.allSatisfy { $0.number == 0 || drafts[$0.name]?.count == $0.number }
    guard isWhole else { throw KernelError.value("a piece of the checkpoint is missing") }
    for (name, number) in command.engines {
      switch command.kind {
      case .fence: break
      case .piece:
        if number == 0 { drafts[name] = command.bytes } else { drafts[name]?.append(contentsOf: command.bytes) }
      case .commit: snapshots[name] = (drafts.removeValue(forKey: name) ?? [], command.offsets)
      case .drop:
        // A subscription that stays would resume at an offset that only this snapshot fits.
        if snapshots[name]?.offsets.contains(where: { subscriptions.contains($0.name) }) != true {
          snapshots[name] = nil
        }
      }
    }
  }

  /// Writes the commands that rebuild this state.
  func encode(into encoder: inout ByteEncoder) {
    CheckpointCommand(kind: .fence, term: term).encode(into: &encoder)
    for (name, saved) in Array(snapshots).sorted(by: { $0.key < $1.key }) {
      CheckpointCommand(kind: .piece, term: term, engines: [(name, 0)], bytes: saved.bytes).encode(into: &encoder)
      CheckpointCommand(kind: .commit, term: term, engines: [(name, saved.bytes.count)], offsets: saved.offsets)
        .encode(into: &encoder)
    }
    for (name, bytes) in Array(drafts).sorted(by: { $0.key < $1.key }) {
      CheckpointCommand(kind: .piece, term: term, engines: [(name, 0)], bytes: bytes).encode(into: &encoder)
    }
  }
}
