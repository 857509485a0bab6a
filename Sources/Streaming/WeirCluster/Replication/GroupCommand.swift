import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// What an entry of the log changes on every replica. It holds values, never something to compute: replicas ask no
/// clock and draw no random numbers.
enum GroupCommand {
  case createTable(ReplicaDefinition)
  case dropTable(String)
  /// - table: the index of the entry that has made it.
  case append(table: Int, [Vector])
  /// - name: of the column that filters of subscriptions look at.
  case setFilterColumn(table: Int, name: String)
  /// - name: of the column that gets the time at which the leader took a row.
  case setTimestampColumn(table: Int, name: String)
  /// A subscription of the group begins.
  case subscribe(String)
  case unsubscribe(String)
  /// Its handler has taken the rows up to an offset.
  case setOffset(String, Int)
  case checkpoint(CheckpointCommand)
  /// Gives an engine its number and its owner. With a definition, it creates a table that has an owner.
  case create(PartCreation, ReplicaDefinition?)
  /// Encoded changes of `GroupFiles`.
  case files([UInt8])
  /// Of MVCC tables.
  case versions(VersionCommand)
  /// A write of a request that its client may send again. It takes effect once.
  indirect case once(WriteID, GroupCommand)
  /// A change by a pipeline, which may come again in a replay. It takes effect once.
  indirect case marked(WriteMark, GroupCommand)

  private enum Kind: UInt8 {
    case createTable = 1, dropTable, append, setFilterColumn, setTimestampColumn, subscribe, unsubscribe, setOffset
    case versions, once, checkpoint, create, marked, files
  }

  var name: String {
    switch self {
    case .createTable: "createTable"
    case .dropTable: "dropTable"
    case .append: "append"
    case .setFilterColumn: "setFilterColumn"
    case .setTimestampColumn: "setTimestampColumn"
    case .subscribe: "subscribe"
    case .unsubscribe: "unsubscribe"
    case .setOffset: "setOffset"
    case .checkpoint: "checkpoint"
    case .files: "graphFiles"
    case .create(_, let table): table == nil ? "createEngine" : "createTable"
    case .versions(let command): command.name
    case .once(_, let command), .marked(_, let command): command.name
    }
  }

  var changesCatalog: Bool {
    switch self {
    case .createTable, .dropTable, .create(_, .some): true
    default: false
    }
  }

  /// This change of rows, with its number where the running request of a client has one.
  func numbered() -> GroupCommand {
    switch self {
    case .append, .versions(.changeRows): ClusterRequest.current?.nextWrite().map { .once($0, self) } ?? self
    default: self
    }
  }

  /// This change of a table, with its mark if the task is in a round.
  /// - Parameter replica: an object that stands for the table.
  /// - Returns: nil for a change that must not take place.
  func marked(
    for table: Int, at replica: AnyObject, adding rows: @autoclosure () -> [Vector]?
  ) throws -> GroupCommand? {
    guard let round = WriteRound.ofTask else { return self }
    guard !round.isMuted else { return nil }
    var mark: WriteMark = try round.mark(for: replica, adding: rows())
    mark.writer = Self.writer(mark.writer, of: table)
    return .marked(mark, self)
  }

  /// The number of a writer in the positions of a group.
  static func writer(_ writer: UInt64, of table: Int) -> UInt64 { writer ^ WriteMark.key(String(table)) }

  /// Nil for commands that add none.
  var rowCount: Int? {
    switch self {
    case .append(_, let columns): columns.first?.count ?? 0
    case .versions(let command): command.rowCount
    case .once(_, let command), .marked(_, let command): command.rowCount
    default: nil
    }
  }

  /// - Throws: `.unsupported` for values that cannot be written down.
  func encoded() throws -> [UInt8] {
    var encoder = ByteEncoder()
    try encode(into: &encoder)
    return encoder.bytes
  }

  private func encode(into encoder: inout ByteEncoder) throws {
    switch self {
    case .createTable(let definition):
      encoder.add(Kind.createTable.rawValue)
      try definition.encode(into: &encoder)
    case .dropTable(let name):
      encoder.add(Kind.dropTable.rawValue)
      encoder.add(name)
    case .append(let table, let columns):
      encoder.add(Kind.append.rawValue)
      encoder.add(UInt64(table))
      for column in columns { try encoder.add(column) }
    case .setFilterColumn(let table, let name): encoder.add(Kind.setFilterColumn.rawValue, table, name)
    case .setTimestampColumn(let table, let name): encoder.add(Kind.setTimestampColumn.rawValue, table, name)
    case .subscribe(let name): encoder.add(Kind.subscribe.rawValue, 0, name)
    case .unsubscribe(let name): encoder.add(Kind.unsubscribe.rawValue, 0, name)
    case .setOffset(let name, let offset): encoder.add(Kind.setOffset.rawValue, offset, name)
    case .checkpoint(let command):
      encoder.add(Kind.checkpoint.rawValue)
      command.encode(into: &encoder)
    case .files(let changes):
      encoder.add(Kind.files.rawValue)
      encoder.add(changes)
    case .create(let creation, let table):
      encoder.add(Kind.create.rawValue)
      creation.encode(into: &encoder)
      try table?.encode(into: &encoder)
    case .versions(let command):
      encoder.add(Kind.versions.rawValue)
      try command.encode(into: &encoder)
    case .marked(let mark, let command):
      encoder.add(Kind.marked.rawValue)
      mark.encode(into: &encoder)
      try command.encode(into: &encoder)
    case .once(let write, let command):
      encoder.add(Kind.once.rawValue)
      write.encode(into: &encoder)
      try command.encode(into: &encoder)
    }
  }

  /// - Throws: `.io`
  init(_ bytes: [UInt8], at place: FilePlace) throws {
    self = try bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: place)
      switch Kind(rawValue: try decoder.number()) {
      case .createTable: return .createTable(try ReplicaDefinition(from: &decoder))
      case .dropTable: return .dropTable(try decoder.text())
      case .append:
        let table = try decoder.count()
        var columns: [Vector] = []
        while !decoder.isAtEnd { columns.append(try decoder.vector()) }
        return .append(table: table, columns)
      case .setFilterColumn: return .setFilterColumn(table: try decoder.count(), name: try decoder.text())
      case .setTimestampColumn: return .setTimestampColumn(table: try decoder.count(), name: try decoder.text())
      case .subscribe, .unsubscribe, .setOffset: return try Self.subscriptionCommand(bytes, at: place)
      case .checkpoint: return .checkpoint(try CheckpointCommand(from: &decoder))
      case .files: return .files(Array(try decoder.rest()))
      case .create:
        let creation: PartCreation = try PartCreation(from: &decoder)
        return .create(creation, decoder.isAtEnd ? nil : try ReplicaDefinition(from: &decoder))
      case .versions: return .versions(try VersionCommand(from: &decoder))
      case .once: return .once(try WriteID(from: &decoder), try GroupCommand(Array(try decoder.rest()), at: place))
      case .marked:
        return .marked(try WriteMark(from: &decoder), try GroupCommand(Array(try decoder.rest()), at: place))
      case nil: throw place.damaged("there is no such command")
      }
    }
  }
}

extension ByteEncoder {
  fileprivate mutating func add(_ kind: UInt8, _ number: Int, _ name: String) {
    add(kind)
    add(UInt64(number))
    add(name)
  }
}

extension GroupCommand {
  private static func subscriptionCommand(_ bytes: UnsafeRawBufferPointer, at place: FilePlace) throws -> GroupCommand {
    var decoder = ByteDecoder(bytes, at: place)
    let kind = Kind(rawValue: try decoder.number())
    let (number, name) = (try decoder.count(), try decoder.text())
    return kind == .subscribe ? .subscribe(name) : kind == .unsubscribe ? .unsubscribe(name) : .setOffset(name, number)
  }
}

/// What became of a command, the same on all replicas.
enum CommandResult: Equatable {
  case done
  case appended(firstOffset: Int, rowCount: Int)
  /// A mistake of the script.
  case refused(String)

  var bytes: [UInt8] {
    var encoder = ByteEncoder()
    switch self {
    case .done: encoder.add(UInt8(0))
    case .appended(let offset, let count):
      encoder.add(UInt8(1))
      encoder.add(UInt64(offset))
      encoder.add(UInt64(count))
    case .refused(let text):
      encoder.add(UInt8(2))
      encoder.add(text)
    }
    return encoder.bytes
  }

  /// - Throws: `.io`
  init(_ bytes: [UInt8]) throws {
    self = try bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace("result"))
      switch try decoder.number(UInt8.self) {
      case 0: return .done
      case 1: return .appended(firstOffset: try decoder.count(), rowCount: try decoder.count())
      default: return .refused(try decoder.text())
      }
    }
  }
}
