import WeirRuntime
import WeirStorage
import WeirTables

/// The kinds of full names, `catalog.schema.name`. A session without a catalog has names without the first part.
enum GraphSchema: String {
  case graph = "orca_graph"
  case table = "orca_table"
  case engine = "orca_engine"

  /// The name of a file may hold two names. A character beyond ASCII counts as in `asEngineName`.
  static let nameLengthMax: Int = 100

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
    if isNew, (catalog + words[words.count - 1]).asEngineName.count > GraphSchema.nameLengthMax {
      throw invalid(index, "must have at most \(GraphSchema.nameLengthMax) characters with its catalog")
    }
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
