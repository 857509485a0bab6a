/// The encodings that Weir decodes, with their numbers in `parquet.thrift`.
enum ParquetEncoding: Int {
  case plain = 0
  case plainDictionary = 2
  case runs
  /// Writers name it for levels that a column does not have. No other use is decoded.
  case bitPacked
  case deltas, deltaLengths, deltaStrings, runsDictionary, byteStreams
}

/// The header of a page of a Parquet file. Its sizes are from 0 to `Int32.max`, and otherwise unchecked.
struct ParquetPageHeader {
  enum Kind: Int {
    case data, index, dictionary, dataVersion2
  }

  /// Nil for an unknown kind of page, which is skipped.
  private(set) var kind: Kind?
  private(set) var plainSize: Int = -1
  private(set) var storedSize: Int = -1
  /// The CRC-32 of the stored bytes; nil if the writer has left it out.
  private(set) var checksum: UInt32?
  /// The number of values and nulls.
  private(set) var count: Int = 0
  /// Nil for an unknown encoding.
  private(set) var encoding: ParquetEncoding?
  /// The encodings of the levels in version 1.
  private(set) var definitionEncoding: ParquetEncoding? = .runs
  private(set) var repetitionEncoding: ParquetEncoding? = .runs
  /// The bytes of the levels in version 2, which are never compressed.
  private(set) var definitionSize: Int = 0
  private(set) var repetitionSize: Int = 0
  private(set) var isCompressed: Bool = true

  var hasData: Bool { kind == .data || kind == .dataVersion2 }

  init(_ reader: inout ThriftReader) throws(ThriftReader.Invalid) {
    var (field, described): (Int, Kind?) = (0, nil)
    var missing = ThriftReader.RequiredFields(1, 2, 3)
    while try reader.next(&field) {
      missing.remove(field)
      switch field {
      case 1: kind = Kind(rawValue: try reader.integer())
      case 2: plainSize = try reader.integer()
      case 3: storedSize = try reader.integer()
      case 4: checksum = UInt32(truncatingIfNeeded: try reader.integer())
      case 5...8:
        described = Kind(rawValue: field - 5)
        try readDetails(&reader, of: described)
      default: try reader.skip()
      }
    }
    try missing.check()
    // A negative number has high bits too.
    guard (plainSize | storedSize | count | definitionSize | repetitionSize) >> 31 == 0,
      kind == nil || kind == .index || kind == described
    else { throw ThriftReader.Invalid() }
  }

  private mutating func readDetails(_ reader: inout ThriftReader, of kind: Kind?) throws(ThriftReader.Invalid) {
    var field: Int = try reader.beginStruct()
    while try reader.next(&field) {
      switch (kind, field) {
      case (_, 1): count = try reader.integer()
      case (.data, 2), (.dictionary, 2), (.dataVersion2, 4): encoding = ParquetEncoding(rawValue: try reader.integer())
      case (.data, 3): definitionEncoding = ParquetEncoding(rawValue: try reader.integer())
      case (.data, 4): repetitionEncoding = ParquetEncoding(rawValue: try reader.integer())
      case (.dataVersion2, 5): definitionSize = try reader.integer()
      case (.dataVersion2, 6): repetitionSize = try reader.integer()
      case (.dataVersion2, 7): isCompressed = reader.isTrue
      default: try reader.skip()
      }
    }
  }
}
