import WeirHost
import WeirLog
import WeirTables

/// The part of a wide table's definition that can change. Its rules hold for scripts and for Tablestore's clients.
struct WideOptions: Sendable, Equatable {
  /// A column that `CreateTable` has declared. It is only reported.
  struct DefinedColumn: Sendable, Equatable {
    let name: String
    /// Tablestore's `DefinedColumnType`.
    let type: Int64
  }

  var versionsMax = 1
  /// Whether a snapshot may have more versions of a column than `versionsMax`.
  var hasLoweredVersions = false
  /// A cell expires when its version is older than this; -1 for never.
  var timeToLiveSeconds: Int64 = -1
  /// The greatest distance between the version of a new cell and the clock.
  var deviationSeconds = deviationSecondsMax
  var allowsUpdates = true
  /// Reserved throughput, and the seconds since 1970 UTC of its last changes. They are only reported.
  var readUnits: Int64 = 0
  var writeUnits: Int64 = 0
  var increaseTime: Int64 = 0
  var decreaseTime: Int64 = 0
  var definedColumns: [DefinedColumn] = []

  /// This deviation stands for no limit.
  static let deviationSecondsMax = Int64.max / 1_000_000

  var expires: Bool { timeToLiveSeconds >= 0 }

  /// The oldest version that has not expired; nil without a time to live.
  /// - Parameter now: microseconds since 1970 UTC.
  func oldestVersion(at now: Int64) -> Int64? { expires ? now / 1000 - timeToLiveSeconds * 1000 : nil }

  /// - Throws: `.value` for a write that the options forbid.
  func check(_ record: WriteBuilder, _ schema: WideSchema) throws {
    guard allowsUpdates || record.kind != .update else {
      throw KernelError.value("the wide table `\(schema.name)` allows no updates: its option allow_update is false")
    }
    guard expires || deviationSeconds < Self.deviationSecondsMax else { return }
    let now = record.now / 1_000_000
    let past = expires ? min(timeToLiveSeconds, deviationSeconds) : deviationSeconds
    let valid = (now - past) * 1000..<(now + max(deviationSeconds, 1)) * 1000
    try record.bytes.withUnsafeBytes { bytes in
      var fields = try WriteRecord(bytes).fields
      for _ in schema.keyTypes { _ = try fields.value() }
      while !fields.isAtEnd {
        let change = try CellChange(&fields)
        guard change.operation == .update, !valid.contains(change.version) else { continue }
        throw KernelError.value(
          "the version \(change.version) of the column `\(ForeignBytes.text(change.name))` is not from "
            + "\(valid.lowerBound) to before \(valid.upperBound), as the table's time to live and deviation require")
      }
    }
  }

  // MARK: The manifest

  /// Encodes all but `versionsMax`, which the first format has too.
  func encode(to encoder: inout ByteEncoder) {
    for flag in [hasLoweredVersions, allowsUpdates] { encoder.add(UInt8(flag ? 1 : 0)) }
    for number in [timeToLiveSeconds, deviationSeconds, readUnits, writeUnits, increaseTime, decreaseTime] {
      encoder.add(number)
    }
    encoder.add(UInt8(definedColumns.count))
    for column in definedColumns {
      encoder.add(column.name)
      encoder.add(column.type)
    }
  }

  mutating func decode(from decoder: inout ByteDecoder) throws {
    hasLoweredVersions = try decoder.number(UInt8.self) != 0
    allowsUpdates = try decoder.number(UInt8.self) != 0
    timeToLiveSeconds = try decoder.number()
    deviationSeconds = try decoder.number()
    readUnits = try decoder.number()
    writeUnits = try decoder.number()
    increaseTime = try decoder.number()
    decreaseTime = try decoder.number()
    definedColumns = try (0..<(try decoder.number(UInt8.self))).map { _ in
      DefinedColumn(name: try decoder.text(), type: try decoder.number())
    }
  }
}
