import WeirHost
import WeirTables

/// Writes values as the literals that TDengine reads in `insert`, and in the lines of `insert … file`.
package enum SQLValues {
  /// A string in double quotes. One that needs escapes gets single quotes, in which `ValueRecords` resolves them too.
  package static func quoted(_ text: String) -> String {
    var literal: [UInt8] = []
    var text: String = text
    text.withUTF8 { append($0, to: &literal) }
    return String(decoding: literal, as: UTF8.self)
  }

  /// Hands a line for each row to `sink`, in pieces.
  static func write(_ columns: [Vector], to sink: (UnsafeRawBufferPointer) throws -> Void) throws {
    var lines: [UInt8] = []
    for row in 0..<(columns.first?.count ?? 0) {
      try Interruption.check(atRow: row)
      for index in columns.indices {
        append(columns[index], at: row, to: &lines)
        lines.append(UInt8(ascii: index == columns.count - 1 ? "\n" : ","))
      }
      guard lines.count >= 1 << 20 || row == columns[0].count - 1 else { continue }
      try lines.withUnsafeBytes(sink)
      lines.removeAll(keepingCapacity: true)
    }
  }

  private static func append(_ column: Vector, at row: Int, to line: inout [UInt8]) {
    guard !column.isNull(at: row) else { return line += "NULL".utf8 }
    let value: Cell = column.cell(at: row)
    if let time = ISOTimes.text(value) {
      line += "\"\(time)\"".utf8.lazy.map { $0 == UInt8(ascii: "T") ? UInt8(ascii: " ") : $0 }
    } else if column.storage == .int8 {
      line += String(value.rawInteger).utf8
    } else if value.isScalar, column.type.isFloating {
      let number: Double = value.rawDouble
      // TDengine has no infinity, and the shortest digits of the greatest FLOAT lie above it.
      let isShort: Bool = column.type == .float && Float(number).magnitude < .greatestFiniteMagnitude
      line +=
        (!number.isFinite ? "NULL" : isShort ? NumberText.shortest(Float(number)) : NumberText.shortest(number)).utf8
    } else if value.isScalar, column.type.isNumeric || column.type.isDecimal {
      line += column.text(at: row).utf8
    } else {
      ForeignBytes.bytes(of: column.text(at: row)).withUnsafeBufferPointer { append($0, to: &line) }
    }
  }

  private static func append(_ text: TextBytes, to literal: inout [UInt8]) {
    let backslash = UInt8(ascii: "\\")
    // TDengine keeps `\x` as it is, and takes only that for the start of a VARBINARY.
    func needsEscape(_ index: Int) -> Bool {
      guard text[index] == backslash else { return text[index] == 10 || text[index] == 13 }
      return index + 1 == text.count || text[index + 1] != UInt8(ascii: "x")
    }
    let quote = UInt8(ascii: text.indices.contains(where: needsEscape) ? "'" : "\"")
    literal.append(quote)
    for (index, byte) in text.enumerated() {
      if byte == quote { literal.append(quote) } else if needsEscape(index) { literal.append(backslash) }
      literal.append(byte == 10 ? UInt8(ascii: "n") : byte == 13 ? UInt8(ascii: "r") : byte)
    }
    literal.append(quote)
  }
}
