import WeirRuntime
import WeirStorage
import WeirTables

/// The kinds of full names, `catalog.schema.name`. A session without a catalog has names without the first part.
enum GraphSchema: String {
  case graph = "orca_graph"
  case table = "orca_table"
  case engine = "orca_engine"

  func name(_ own: String, in catalog: String) -> String {
    (catalog.isEmpty ? "" : catalog + ".") + rawValue + "." + own
  }

  static func ownPart(of name: String) -> String { String(name.split(separator: ".").last ?? "") }
}

extension Call {
  /// Completes the name in an argument with the catalog of the session.
  /// - Parameter isNew: whether its catalog has to exist.
  func fullName(_ index: Int, _ schema: GraphSchema, isNew: Bool = false) throws -> String {
    let text: String = try string(index)
    let words: [String] = text.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
    let catalog: String = words.count == 3 ? words[0] : session.schemaCatalog
    guard words.count == 1 || words.count <= 3 && words[words.count - 2] == schema.rawValue,
      (words + (catalog.isEmpty ? [] : [catalog])).allSatisfy(SessionContext.isIdentifier)
    else {
      throw invalid(
        index, "must be `name` or `catalog.\(schema.rawValue).name`, of letters, digits and `_`, got '\(text)'")
    }
    if isNew, !catalog.isEmpty { _ = try session.databases.schemas.schemas(of: catalog) }
    return schema.name(words[words.count - 1], in: catalog)
  }
}

extension String {
  /// This text as the name of an engine or a subscription, which has only ASCII letters, digits and `_`.
  var asEngineName: String {
    let text: String = unicodeScalars.map { $0.isASCII ? String($0) : "u" + String($0.value, radix: 16) }.joined()
    return text.first?.isLetter == true ? text : "g" + text
  }
}
