import WeirAnalytics
import WeirRuntime
import WeirTables

/// Values as other programs write them in JSON: an object for a dictionary and for each row of a table or matrix, an
/// array for every other collection. What `--json` writes says more and is for the tools of this project.
struct JSONView {
  let hasISOTimes: Bool

  /// Each row of a table has a line of its own.
  func text(_ value: borrowing Cell) throws -> String {
    guard let rows = try rows(value) else { return try nested(value) }
    return rows.isEmpty ? "[]" : "[\n" + rows.joined(separator: ",\n") + "\n]"
  }

  /// One object or element per line.
  func lines(_ value: borrowing Cell) throws -> String {
    if let rows = try rows(value) { return rows.joined(separator: "\n") }
    guard let vector = value.vector else { return try nested(value) }
    return try elements(vector).joined(separator: "\n")
  }

  /// An object for each row; nil for what is no table or matrix.
  private func rows(_ value: borrowing Cell) throws -> [String]? {
    guard value.dictionary == nil, let columns = try ValueColumns(value) else { return nil }
    let names = columns.names.map { JSONDisplay.string($0) }
    return try (0..<columns.rowCount).mapRows { row in
      let members = try zip(names, columns.vectors).map { name, column in
        name + ":" + (try nested(column.cell(at: row)))
      }
      return "{" + members.joined(separator: ",") + "}"
    }
  }

  private func elements(_ vector: Vector) throws -> [String] {
    try (0..<vector.count).mapRows { try nested(vector.cell(at: $0)) }
  }

  private func list(_ members: [String]) throws -> String {
    try ValueWalk.check()
    return "[" + members.joined(separator: ",") + "]"
  }

  /// A value on one line.
  private func nested(_ value: borrowing Cell) throws -> String {
    if value.isHeap { try ValueWalk.check() }
    switch value.heapKind {
    case .vector:
      let vector = value.unsafeObject(as: Vector.self)
      guard vector.storage == .any || hasISOTimes && vector.type.isTemporal else {
        return try JSONDisplay.plain(value)
      }
      return try list(try elements(vector))
    case .set: return try nested(.vector(value.unsafeObject(as: SetObject.self).elements))
    case .pair: return try nested(.vector(value.unsafeObject(as: PairObject.self).elements))
    case .dictionary:
      let dictionary = value.unsafeObject(as: DictionaryObject.self)
      let (keys, values) = (try dictionary.keys, try elements(try dictionary.values))
      let members = values.indices.map {
        JSONDisplay.string((hasISOTimes ? ISOTimes.text(keys.cell(at: $0)) : nil) ?? keys.text(at: $0)) + ":"
          + values[$0]
      }
      return "{" + members.joined(separator: ",") + "}"
    case .table, .matrix: return try list(try rows(value) ?? [])
    default:
      if hasISOTimes, let text = ISOTimes.text(value) { return JSONDisplay.string(text) }
      return try JSONDisplay.plain(value)
    }
  }
}
