import WeirSyntax
import WeirTables

/// Describes a value in a few words, for error messages.
package enum ValueDescription {
  package static func short(_ value: borrowing Cell) -> String {
    if value.isVoid { return "NULL" }
    if value.isMissing { return "nothing" }
    let type = value.elementType.name
    switch value.form {
    case .scalar:
      if value.heapKind == .function { return "the function `\(value.function?.name ?? "")`" }
      if let instance = value.instance { return "an instance of `\(instance.classObject.name)`" }
      if value.code != nil { return "metacode" }
      return value.isNull ? "a null \(type)" : "the \(type) \(value.text)"
    case .vector where value.vector?.storage == .array: return "an array vector of \(type)"
    case .vector: return value.elementType == .any ? "a tuple" : "a vector of \(type)"
    case .pair: return "a pair of \(type)"
    case .matrix: return "a matrix of \(type)"
    case .set: return "a set of \(type)"
    case .dictionary: return "a dictionary"
    case .table: return "a table"
    case .systemObject:
      return value.segmentedTable != nil
        ? "a partitioned table" : value.databaseHandle != nil ? "a database" : "a resource"
    }
  }
}

extension Cell {
  /// The hint for a text such as `"2m"` where a duration is expected; nil for any other value.
  package var quotedDurationHint: String? {
    stringValue.flatMap(NumberLiteralParser.duration(meantBy:)).map { "a duration has no quotes: write `\($0)`" }
  }
}
