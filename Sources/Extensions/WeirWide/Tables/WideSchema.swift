import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// The part of a wide table's definition that never changes.
struct WideSchema: Sendable, Equatable {
  let instance: String
  let name: String
  let keyNames: [String]
  /// STRING, LONG or BLOB.
  let keyTypes: [ElementType]
  /// The first value of each partition but the first, encoded as in a `CellEntry`, ascending.
  var splitPoints: [[UInt8]] = []
  /// Tells the table from an earlier one with the same name.
  var identity: UInt64 = 0
  /// The index of the key column whose values Tablestore's clients may leave to the table. It is not the first.
  var automaticKey: Int?

  static let keyColumnsMax = 4
  /// Each partition that is being written holds a file open and reserves 4 MiB.
  static let splitPointsMax = 255

  /// The rule that the names of a key break; nil when they are valid.
  static func fault(ofKeyNames names: [String]) -> String? {
    var taken: Set<String> = ["", "columnname", "version", "columnvalue", "optype", "sequenceinfo"]
    guard !names.allSatisfy({ taken.insert($0.lowercased()).inserted }) else { return nil }
    return "must differ from each other and from \"\", columnName, version, columnValue, opType and sequenceInfo"
  }

  /// The columns of `select *`.
  var columnNames: [String] { keyNames + ["columnName", "version", "columnValue"] }
  var columnTypes: [ElementType] { keyTypes + [.string, .long, .any] }

  static func shardName(_ index: Int) -> String {
    let digits = String(index + 1)
    return "shard_" + String(repeating: "0", count: 8 - digits.count) + digits
  }

  /// The index of the partition that a record belongs to.
  func shard(of record: [UInt8]) throws -> Int {
    guard !splitPoints.isEmpty else { return 0 }
    var key: [UInt8] = []
    try record.withUnsafeBytes { bytes in
      var fields = try WriteRecord(bytes).fields
      key.add(ordered: try fields.value())
    }
    return shard(ofKey: key)
  }

  /// - Parameter key: one or more key values, encoded as in a `CellEntry`.
  func shard(ofKey key: [UInt8]) -> Int { splitPoints.partitionPoint(where: { !key.lexicographicallyPrecedes($0) }) }
}

/// Says which records of the log belong to the change log. Times are microseconds since 1970 UTC.
///
/// Every write is logged, because the log is the durable form of the table. A change log that is off shows no records.
struct ChangelogSettings: Sendable {
  /// 0 when the change log is off.
  var hours = 0
  /// When it was last switched on. Earlier records are older than this, and later ones are not.
  var startTime: Int64 = 0
  /// Older records had expired when `hours` changed, and stay expired.
  var keptFrom: Int64 = 0

  static let hoursMax = 168

  /// The time of the oldest record that has not expired.
  func cutoff(at now: Int64) -> Int64 { hours == 0 ? .max : max(keptFrom, now - Int64(hours) * 3_600_000_000) }

  /// Tells the log from one that was switched on at another time.
  func streamID(of schema: WideSchema) -> String { "\(schema.name)_\(startTime)" }
}

/// The file `table` in the directory of a wide table. The table exists while this file does.
struct WideManifest {
  let schema: WideSchema
  var options: WideOptions
  var changelog: ChangelogSettings

  private static let name = "table"

  static func path(in directory: String) -> String { FilePath.join(directory, name) }

  static func files(in directory: String, on disk: any Disk) -> ManifestDirectory {
    ManifestDirectory(directory, manifestName: name, on: disk)
  }

  static func owner(in directory: String) -> String {
    "the wide table "
      + directory.split(separator: "/").suffix(2).map { PathWord.decoded(String($0)) }.joined(separator: ".")
  }

  func write(in directory: String, of home: DatabaseHome) throws {
    var encoder = ByteEncoder()
    encoder.add(schema.instance)
    encoder.add(schema.name)
    encoder.add(UInt8(schema.keyNames.count))
    for name in schema.keyNames { encoder.add(name) }
    for type in schema.keyTypes { encoder.add(type.rawValue) }
    encoder.add(UInt32(options.versionsMax))
    encoder.add(UInt32(schema.splitPoints.count))
    for point in schema.splitPoints {
      encoder.add(UInt64(point.count))
      encoder.add(point)
    }
    encoder.add(schema.identity)
    encoder.add(UInt8(changelog.hours))
    encoder.add(changelog.startTime)
    encoder.add(changelog.keptFrom)
    encoder.add(UInt8(schema.automaticKey ?? 0))
    options.encode(to: &encoder)
    let bytes = ManifestFile.framed(encoder.bytes, kind: "weirwid2")
    try home.disk.commit(bytes, to: Self.path(in: directory))
    home.inventory.add(Self.path(in: directory), of: Self.owner(in: directory), as: .manifest)
  }

  /// Nil when there is no table in the directory.
  /// - Throws: `.io` for a file that is damaged, of a newer format, or missing beside the logs of a table.
  static func read(in directory: String, on disk: any Disk) throws -> WideManifest? {
    guard try disk.exists(path(in: directory)) else {
      let files = files(in: directory, on: disk)
      if try files.hasLostManifest(isData: { $0.hasPrefix("shard_") }) { throw files.lostManifestError }
      return nil
    }
    return try ManifestFile.read(path(in: directory), kind: "weirwid2", orEarlier: "weirwid1", on: disk) {
      decoder, isFirstFormat in
      let (instance, name, keys) = (try decoder.text(), try decoder.text(), 0..<(try decoder.number(UInt8.self)))
      let names = try keys.map { _ in try decoder.text() }
      let types = try keys.map { _ -> ElementType in
        guard let type = ElementType(rawValue: try decoder.number()) else { throw decoder.next.damaged("no key type") }
        return type
      }
      var options = WideOptions(versionsMax: Int(try decoder.number(UInt32.self)))
      let points = try (0..<(try decoder.number(UInt32.self))).map { _ in Array(try decoder.run(try decoder.count())) }
      var schema = WideSchema(
        instance: instance, name: name, keyNames: names, keyTypes: types, splitPoints: points,
        identity: try decoder.number())
      let changelog = ChangelogSettings(
        hours: Int(try decoder.number(UInt8.self)), startTime: try decoder.number(), keptFrom: try decoder.number())
      if !isFirstFormat {
        let column = Int(try decoder.number(UInt8.self))
        schema.automaticKey = column > 0 ? column : nil
        try options.decode(from: &decoder)
      }
      return WideManifest(schema: schema, options: options, changelog: changelog)
    }
  }
}
