import WeirAnalytics
import WeirRuntime
import WeirTables

/// Reads files of JSON objects as a table: an array of objects, or JSON Lines.
enum JSONFiles {
  /// A row for each object. Without a schema there is a column for each key, and strings that are all dates or
  /// timestamps get a temporal type.
  /// - Parameter schema: selects keys by name and gives their types.
  static func table(_ inputs: [TextInput], schema: Table?) throws -> (table: Table, notices: [String]) {
    var objects: [[JSONValue.Member]] = []
    for input in inputs {
      let values = try input.jsonDocuments().flatMap { $0.elements ?? [$0] }
      for (index, value) in values.enumerated() {
        guard case .object(let members) = value else {
          throw KernelError.value("'\(input.path)': the value \(index + 1) is no JSON object")
        }
        objects.append(members)
      }
    }
    let columns = try schema.map(JSONColumn.read) ?? JSONColumn.find(objects[...], isExact: true)
    guard !columns.isEmpty else { throw KernelError(.io, "'\(inputs[0].path)' has no records") }
    _ = try JSONColumn.fill(columns, objects, isExact: true)
    var notices = inputs.flatMap { $0.notices() }
    if schema == nil { notices += mixedColumnNotices(objects, path: inputs[0].path) }
    let vectors = try columns.map { column -> Vector in
      guard schema == nil, let (values, shiftedRow) = try TemporalKind.column(of: column.values) else {
        return column.values
      }
      if let row = shiftedRow {
        notices.append(
          "'\(inputs[0].path)', object \(row + 1): `\(column.name)` is converted to UTC, because values such as "
            + "'\(column.values.text(at: row))' have an offset")
      }
      return values
    }
    return (try Table(names: columns.map(\.name), columns: vectors), notices)
  }

  /// Names the first string of each key that has numbers too.
  private static func mixedColumnNotices(_ objects: [[JSONValue.Member]], path: String) -> [String] {
    var keys = Set(objects.joined().lazy.filter { $0.value.number != nil }.map(\.name))
    var notices: [String] = []
    for (row, members) in objects.enumerated() {
      for member in members {
        guard let text = member.value.text, keys.remove(member.name) != nil else { continue }
        notices.append(
          "'\(path)', object \(row + 1): \(member.name.debugDescription) is read as strings, because of the value "
            + "\(String(text.prefix(60)).debugDescription); to read numbers, give its type in a `schema`")
      }
    }
    return notices
  }
}
