import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Encodes the answers of `/rest/sql`.
package struct RestJSON {
  private var writer = JSONWriter()
  /// The zone of timestamps; nil for UTC.
  private let zone: TimeZone?
  private let scratch: UnsafeMutableBufferPointer<UInt8>

  package static func encoded(_ failure: RestFailure) -> [UInt8] {
    var writer = JSONWriter()
    writer.raw("{\"code\":\(failure.code),\"desc\":")
    writer.string(failure.message)
    writer.raw("}")
    return writer.bytes
  }

  /// The member `notices` of an answer, after a comma. TDengine's clients skip members that they do not know.
  package static func member(notices: [String]) -> String {
    var writer = JSONWriter()
    writer.raw(",\"notices\":[")
    writer.commaSeparated(notices.count) { $1.string(notices[$0]) }
    writer.raw("]")
    return writer.text
  }

  /// - Parameter asObjects: whether a row is an object with the names of the columns.
  /// - Throws: `.memory`, `.interrupted`.
  package static func encoded(_ result: RestResult, zone: TimeZone? = nil, asObjects: Bool = false) throws -> [UInt8] {
    switch result {
    case .update(let count):
      let row = asObjects ? "{\"affected_rows\":\(count)}" : "[\(count)]"
      return Array(#"{"code":0,"column_meta":[["affected_rows","INT",4]],"data":[\#(row)],"rows":1}"#.utf8)
    case .rows(let columns):
      return try withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 64) { scratch in
        var encoder = RestJSON(zone: zone, scratch: scratch)
        try encoder.write(columns, asObjects: asObjects)
        return encoder.writer.bytes
      }
    }
  }

  private mutating func write(_ columns: [RestColumn], asObjects: Bool) throws {
    writer.raw("{\"code\":0,\"column_meta\":[")
    writer.commaSeparated(columns.count) { index, writer in
      writer.raw("[")
      writer.string(columns[index].name)
      writer.raw(",\"\(columns[index].typeName)\",\(columns[index].length)]")
    }
    writer.raw("],\"data\":[")
    let count = columns.first?.values.count ?? 0
    var checkedBytes = 32 << 20
    for row in 0..<count {
      try Interruption.check(atRow: row)
      if writer.bytes.count > checkedBytes {
        checkedBytes *= 2
        guard SystemMemory.holds(2 * checkedBytes) else {
          throw KernelError.memory("the answer does not fit into memory")
        }
      }
      if row > 0 { put(",") }
      put(asObjects ? "{" : "[")
      for index in columns.indices {
        if index > 0 { put(",") }
        if asObjects {
          writer.string(columns[index].name)
          put(":")
        }
        write(columns[index], at: row)
      }
      put(asObjects ? "}" : "]")
    }
    writer.raw("],\"rows\":\(count)}")
  }

  private mutating func put(_ character: Unicode.Scalar) { writer.raw(byte: UInt8(ascii: character)) }

  private mutating func putScratch(_ count: Int) { writer.raw(TextBytes(rebasing: scratch[..<count])) }

  private mutating func write(_ column: RestColumn, at row: Int) {
    let values = column.values
    guard !values.isNull(at: row) else { return writer.raw("null") }
    switch column.type {
    case .bool: writer.raw(values.pointer(Int64.self)[row] == 0 ? "false" : "true")
    case .float:
      let number = values.pointer(Float.self)[row]
      writer.raw(number.isFinite ? NumberText.shortest(number) : "null")
    case .double:
      let number = values.pointer(Double.self)[row]
      if number.isFinite { putScratch(NumberText.write(number, to: scratch)) } else { writer.raw("null") }
    case .timestamp: write(tick: values.pointer(Int64.self)[row], perSecond: column.ticksPerSecond)
    case .varchar, .nchar, .varbinary, .blob, .geometry, .decimal, .decimal64:
      column.withText(at: row) { writer.string($0) }
    case .json:
      let text = column.withText(at: row) { String(decoding: $0, as: UTF8.self) }
      // A text that is not JSON must not break the answer.
      if (try? JSONParser.document(text)) == nil { writer.string(text) } else { writer.raw(text) }
    case .bigintUnsigned where values.storage == .string: writer.raw(values.text(at: row))
    default: putScratch(NumberText.write(values.pointer(Int64.self)[row], to: scratch))
    }
  }

  /// Writes a timestamp as in RFC 3339, which has offsets of whole minutes.
  private mutating func write(tick: Int64, perSecond: Int64) {
    let seconds = tick.flooredDivision(by: perSecond)
    let offsetMinutes = Int64((zone?.offsetSeconds(atUTC: seconds) ?? 0) / 60)
    let local = seconds + offsetMinutes * 60
    let days = local.flooredDivision(by: 86_400)
    let (date, time) = (CivilDate(daysSinceEpoch: Int(days)), local - days * 86_400)
    var count = 0
    func add(_ separator: Unicode.Scalar, _ number: Int64, digits: Int) {
      scratch[count] = UInt8(ascii: separator)
      var rest = number.magnitude
      for index in (1...digits).reversed() { (scratch[count + index], rest) = (48 + UInt8(rest % 10), rest / 10) }
      count += 1 + digits
    }
    if date.year < 0 { put("\"") }
    add(date.year < 0 ? "-" : "\"", Int64(date.year), digits: abs(date.year) > 9999 ? String(abs(date.year)).count : 4)
    add("-", Int64(date.month), digits: 2)
    add("-", Int64(date.day), digits: 2)
    add("T", time / 3600, digits: 2)
    add(":", time / 60 % 60, digits: 2)
    add(":", time % 60, digits: 2)
    add(".", tick &- seconds &* perSecond, digits: perSecond == 1000 ? 3 : perSecond == 1_000_000 ? 6 : 9)
    if offsetMinutes != 0 {
      add(offsetMinutes < 0 ? "-" : "+", offsetMinutes / 60, digits: 2)
      add(":", offsetMinutes % 60, digits: 2)
    }
    putScratch(count)
    if offsetMinutes == 0 { put("Z") }
    put("\"")
  }
}
