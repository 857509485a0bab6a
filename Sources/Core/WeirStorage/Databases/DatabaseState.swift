import WeirHost
import WeirLog
import WeirTables

/// The contents of a database's manifest.
struct DatabaseState: Sendable {
  /// As scripts name the database.
  let directory: String
  /// Each change adds one.
  var number = 0
  /// Empty for a database whose tables are not partitioned.
  var levels: [DatabaseLevel]
  var sequenceCount: Int?
  let engine: String
  let atomicity: String
  /// `DATABASE` where a partition is the same for all tables, else `TABLE`.
  var granularity = defaultGranularity
  /// Numbers by name.
  var tables: [String: Int] = [:]
  var nextTable = 1
  /// The encoded versions of tables that were committed together, by number, until their own manifests have them.
  var pending: [Int: [UInt8]] = [:]
  var retention: RetentionPolicy?

  private static let pendingMark: FormatMark = "weirpnd1"
  private static let kind: FormatMark = "weirdb01"
  private static let defaultGranularity = "TABLE"

  init(
    _ directory: String, levels: [DatabaseLevel], sequenceCount: Int? = nil, engine: String = "OLAP",
    atomicity: String = "TRANS"
  ) {
    self.directory = directory
    (self.levels, self.sequenceCount, self.engine, self.atomicity) = (levels, sequenceCount, engine, atomicity)
  }

  /// A HASH scheme with the documented hash; the number of the kind stands for one with the hash before.
  private static let hashCode: UInt8 = 6

  private static func code(of scheme: PartitionScheme) -> UInt8 {
    scheme.kind == .hash && scheme.hash == .unsignedRemainder ? hashCode : UInt8(scheme.kind.rawValue)
  }

  func write(to path: String, withSpare: Bool = false, on disk: any Disk) throws {
    if withSpare { return try SpareManifest(of: path, on: disk).replace(kind: DatabaseState.kind, with: try encoded()) }
    try ManifestFile.replace(path, kind: DatabaseState.kind, with: try encoded(), on: disk)
  }

  func encoded() throws -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(directory)
    encoder.add(UInt64(number))
    encoder.add(engine)
    encoder.add(atomicity)
    encoder.add(UInt32(sequenceCount ?? 0))
    encoder.add(UInt32(levels.count))
    for level in levels {
      encoder.add(DatabaseState.code(of: level.scheme))
      try encoder.add(level.scheme.given)
    }
    encoder.add(UInt32(nextTable))
    encoder.add(UInt32(tables.count))
    for (name, number) in tables.sorted(by: { $0.value < $1.value }) {
      encoder.add(name)
      encoder.add(UInt32(number))
    }
    if granularity != DatabaseState.defaultGranularity || !pending.isEmpty || retention != nil {
      encoder.add(granularity)
    }
    retention?.encode(into: &encoder)
    if !pending.isEmpty { encoder.add(DatabaseState.pendingMark.bytes) }
    for (table, bytes) in pending.sorted(by: { $0.key < $1.key }) {
      encoder.add(UInt32(table))
      encoder.add(UInt64(bytes.count))
      encoder.add(bytes)
    }
    return encoder.bytes
  }

  /// - Throws: `.io` for a manifest that is missing or damaged.
  init(reading path: String, on disk: any Disk) throws {
    self = try ManifestFile.read(path, kind: DatabaseState.kind, on: disk) { try DatabaseState.decode(&$0, in: path) }
  }

  /// Reads a state that reaches to the end of the decoder's bytes.
  static func decode(_ decoder: inout ByteDecoder, in path: String) throws -> DatabaseState {
    let directory = try decoder.text()
    let number = try decoder.count()
    let (engine, atomicity) = (try decoder.text(), try decoder.text())
    let sequence = Int(try decoder.number(UInt32.self))
    var levels: [DatabaseLevel] = []
    for _ in 0..<(try decoder.number(UInt32.self)) {
      let place = decoder.next
      let code = try decoder.number(UInt8.self)
      let hash = code == DatabaseState.hashCode ? BucketHash.unsignedRemainder : .signedRemainder
      guard let kind = code == DatabaseState.hashCode ? .hash : PartitionScheme.Kind(rawValue: Int(code)) else {
        throw place.newer("the unknown partition scheme \(code)")
      }
      levels.append(DatabaseLevel(try PartitionScheme(kind, try decoder.vector(), hash: hash)))
    }
    var state = DatabaseState(
      directory, levels: levels, sequenceCount: sequence == 0 ? nil : sequence, engine: engine, atomicity: atomicity)
    state.number = number
    state.nextTable = Int(try decoder.number(UInt32.self))
    for _ in 0..<(try decoder.number(UInt32.self)) {
      let name = try decoder.text()
      state.tables[name] = Int(try decoder.number(UInt32.self))
    }
    if !decoder.isAtEnd { state.granularity = try decoder.text() }
    let place = decoder.next
    var rest = ByteDecoder(try decoder.rest(), at: place)
    func nextMark() throws -> [UInt8]? {
      guard !rest.isAtEnd else { return nil }
      let count = DatabaseState.pendingMark.bytes.count
      guard decoder.next.offset - rest.next.offset > count else { throw place.newer("unknown fields at its end") }
      return Array(try rest.run(count))
    }
    var mark = try nextMark()
    if let found = mark, let policy = try RetentionPolicy(after: found, &rest) {
      state.retention = policy
      mark = try nextMark()
    }
    guard let mark else { return state }
    guard try DatabaseState.pendingMark.matches(mark, in: path) else { throw place.newer("unknown fields at its end") }
    while !rest.isAtEnd {
      let table = Int(try rest.number(UInt32.self))
      state.pending[table] = Array(try rest.run(try rest.count()))
    }
    return state
  }
}
