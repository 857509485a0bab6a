import WeirHost
import WeirLog

/// A record of the durable log: kind, term, index, and the fields of the kind.
enum RaftRecord: Equatable {
  /// Replaces the entry with this index and all later ones.
  case entry(LogEntry, index: LogIndex)
  /// Every write ends with one.
  case hardState(HardState)
  /// A snapshot has taken the place of the whole log, which goes on with this entry.
  case reset(firstIndex: LogIndex)

  private enum Kind: UInt8 { case noop = 1, membership, openSession, closeSession, command, hardState, reset }

  var bytes: [UInt8] {
    var encoder = ByteEncoder()
    switch self {
    case .entry(let entry, let index): Self.encode(entry, index, &encoder)
    case .hardState(let state):
      Self.begin(.hardState, state.term, state.commitIndex, &encoder)
      encoder.add(Int64(state.votedFor ?? -1))
    case .reset(let index): Self.begin(.reset, 0, index, &encoder)
    }
    return encoder.bytes
  }

  private static func begin(_ kind: Kind, _ term: Term, _ index: LogIndex, _ encoder: inout ByteEncoder) {
    encoder.add(kind.rawValue)
    encoder.add(UInt64(term))
    encoder.add(UInt64(index))
  }

  private static func encode(_ entry: LogEntry, _ index: LogIndex, _ encoder: inout ByteEncoder) {
    let kind: Kind =
      switch entry.content {
      case .noop: .noop
      case .membership: .membership
      case .openSession: .openSession
      case .closeSession: .closeSession
      case .command: .command
      }
    begin(kind, entry.term, index, &encoder)
    encoder.add(entry.time)
    switch entry.content {
    case .noop, .openSession: break
    case .membership(let membership): membership.encode(into: &encoder)
    case .closeSession(let session): encoder.add(UInt64(session))
    case .command(let session, let sequence, let command):
      encoder.add(UInt64(session))
      encoder.add(UInt64(sequence))
      encoder.add(command)
    }
  }

  /// - Throws: `.io` where the bytes are no record.
  init(_ bytes: [UInt8], at place: FilePlace) throws {
    self = try bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: place)
      guard let kind = Kind(rawValue: try decoder.number()) else { throw place.newer("an unknown kind of record") }
      let (term, index) = (try decoder.count(), try decoder.count())
      switch kind {
      case .reset: return .reset(firstIndex: index)
      case .hardState:
        let vote = Int(try decoder.number(Int64.self))
        return .hardState(HardState(term: term, votedFor: vote < 0 ? nil : vote, commitIndex: index))
      default:
        let time: Int64 = try decoder.number()
        return .entry(LogEntry(term: term, time: time, try Self.content(kind, &decoder)), index: index)
      }
    }
  }

  private static func content(_ kind: Kind, _ decoder: inout ByteDecoder) throws -> LogEntry.Content {
    switch kind {
    case .membership: .membership(try RaftMembership(from: &decoder))
    case .openSession: .openSession
    case .closeSession: .closeSession(try decoder.count())
    case .command:
      .command(session: try decoder.count(), sequence: try decoder.count(), Array(try decoder.rest()))
    case .noop, .hardState, .reset: .noop
    }
  }
}

extension RaftMembership {
  func encode(into encoder: inout ByteEncoder) {
    encoder.add(voters.bits)
    encoder.add(learners.bits)
  }

  init(from decoder: inout ByteDecoder) throws {
    let voters = NodeSet(bits: try decoder.number())
    self.init(voters: voters, learners: NodeSet(bits: try decoder.number()))
  }
}
