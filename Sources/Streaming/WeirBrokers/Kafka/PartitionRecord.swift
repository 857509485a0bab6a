import WeirLog

/// How far a job has come in one partition, as its `FeedStore` keeps it.
struct PartitionRecord: Equatable {
  /// A message by which the job recognises the log of the partition.
  struct Fingerprint: Equatable {
    let offset: Int64
    let checksum: UInt32

    init(offset: Int64, checksum: UInt32) {
      self.offset = offset
      self.checksum = checksum
    }

    init(_ index: Int, of batch: MessageBatch) {
      self.init(offset: batch.position(index).offset, checksum: batch.checksum(index))
    }
  }

  private static let prefix: String = "weirpos1 "

  /// The id under which tables store the job's position. Each commit has it as its metadata, so anybody else's commit
  /// is a seek and gives a new writer.
  var writer: UInt64
  /// The offset before which all rows would survive a kill.
  var durable: Int64
  var last: Fingerprint?
  /// Whether the topic was created again, so that `positionColumns` have offsets of another log.
  var isRebuilt: Bool = false

  var metadata: String { Self.prefix + String(writer) }

  /// Nil for the commit of anybody else.
  static func writer(inMetadata text: String) -> UInt64? {
    text.hasPrefix(prefix) ? UInt64(text.dropFirst(prefix.count)) : nil
  }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(writer)
    encoder.add(durable)
    encoder.add(last?.offset ?? -1)
    encoder.add(last?.checksum ?? 0)
    encoder.add(UInt8(isRebuilt ? 1 : 0))
  }
}

extension PartitionRecord {
  /// - Throws: `.io`
  init(from decoder: inout ByteDecoder) throws {
    self.init(writer: try decoder.number(), durable: try decoder.number())
    let found: Fingerprint = Fingerprint(offset: try decoder.number(), checksum: try decoder.number())
    last = found.offset < 0 ? nil : found
    isRebuilt = try decoder.number(UInt8.self) != 0
  }
}
