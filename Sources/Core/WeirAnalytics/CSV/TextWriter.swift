import WeirHost
import WeirTables

/// Writes columns as text: to a file, or as one text.
package struct TextWriter {
  /// Gets the first record of a file before rows are appended to it.
  package var checkHeader: (([String]) throws -> Void)?
  /// Writes the rows of a file as `SQLValues`.
  package var writesSQLValues = false
  private let format: TextFormat
  private let records: RecordWriter
  private let threads: any Threads
  private let escapesFormulas: Bool

  /// - Parameters:
  ///   - escapesFormulas: puts `'` before strings that a spreadsheet would run as formulas.
  ///   - keepsStringsExact: also quotes the strings that `ValueRecords` would read as other values.
  package init(
    _ format: TextFormat, escapesFormulas: Bool = false, keepsStringsExact: Bool = false,
    threads: any Threads = SerialThreads()
  ) {
    records = RecordWriter(format, keepsStringsExact: keepsStringsExact)
    self.format = format
    self.threads = threads
    self.escapesFormulas = escapesFormulas
  }

  /// Writes `columns`, which have one length, to `path`; see `TextDestination`.
  /// - Parameters:
  ///   - names: of a first record; left out when the file has something in it already.
  ///   - isAppending: the records go behind what is in the file.
  /// - Throws: `HostError`; `.unsupported` for the name of a binary format.
  package func write(
    names: [String]?, _ columns: [Vector], to path: String, on disk: any Disk, isAppending: Bool, byteOrderMark: Bool
  ) throws {
    try write(names: names, to: path, on: disk, isAppending: isAppending, byteOrderMark: byteOrderMark) {
      try $0(columns)
    }
  }

  /// Writes rows that come in parts.
  package func write(
    names: [String]?, to path: String, on disk: any Disk, isAppending: Bool, byteOrderMark: Bool,
    parts: (_ take: ([Vector]) throws -> Void) throws -> Void
  ) throws {
    let destination = try TextDestination(path, on: disk)
    let head = (byteOrderMark ? DecodedText.byteOrderMark : []) + (try header(names))
    func produce(_ sink: UserFile.Sink) throws {
      try withoutActuallyEscaping(sink) { sink in
        try parts {
          try writesSQLValues ? SQLValues.write($0, to: sink) : records.write($0.map(escaped), threads, to: sink)
        }
      }
    }
    guard isAppending else { return try destination.replace(head: head, produce) }
    try destination.append(head: head, check: { try checkHeader?($0.firstRecord(format)) }, produce)
  }

  private func header(_ names: [String]?) throws -> [UInt8] {
    guard let names else { return [] }
    var bytes: [UInt8] = []
    try records.write(names.map { try escaped(StringVector([$0])) }, SerialThreads()) { bytes += $0 }
    return bytes
  }

  /// Spreadsheets skip a tab or CR before a formula.
  private func escaped(_ column: Vector) throws -> Vector {
    guard escapesFormulas, column.storage == .string || column.storage == .symbol else { return column }
    return try TextRows.strings(column, keepsType: true) { bytes, result in
      if "=+-@\t\r".utf8.contains(bytes.first ?? 0) { result.append(UInt8(ascii: "'")) }
      result += bytes
    }
  }

  /// The records as one text, without a line break at its end.
  /// - Throws: `.interrupted`.
  package func text(names: [String]?, _ columns: [Vector]) throws -> String {
    var bytes = try header(names)
    try records.write(columns.map(escaped), threads) { bytes += $0 }
    _ = bytes.popLast()
    return ForeignBytes.text(bytes)
  }
}
