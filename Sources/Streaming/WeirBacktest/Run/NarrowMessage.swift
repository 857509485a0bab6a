import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The argument `msg` of an `onSnapshot` that only reads columns by name, as in `msg.lastPrice`. It has only those
/// columns, and one dictionary serves all rows, which saves most of the cost of a snapshot.
final class NarrowMessage {
  private let keys: SharedKeys
  private let columns: [Vector]
  private var values = AnyVector(capacity: 0)
  private var dictionary: DictionaryObject?

  /// Nil if a name is no column.
  init?(_ names: [String], of rows: TableSnapshot) throws {
    columns = names.compactMap { name in rows.names.firstIndex { $0.hasSameBytes(as: name) }.map { rows.columns[$0] } }
    guard columns.count == names.count else { return nil }
    keys = try SharedKeys(names)
  }

  /// The keys that a function reads from its second parameter; nil if it uses the parameter in another way too.
  static func keys(readBy function: Function?) -> [String]? {
    guard var definition = (function as? ScriptFunction)?.definition, definition.parameters.count > 1,
      function?.parameters.list.count == definition.parameters.count
    else { return nil }
    var finder = KeyFinder(variable: definition.parameters[1].name.text)
    do { try finder.mapChildren(of: &definition) } catch { preconditionFailure("the walk has no errors of its own") }
    return finder.hasOtherUse ? nil : finder.keys
  }

  /// - Precondition: the caller has released the result of the previous call.
  func cell(row: Int) throws -> Cell {
    // A closure may have kept the dictionary, and an assignment may have added a key.
    if isKnownUniquelyReferenced(&dictionary), let dictionary, dictionary.count == columns.count {
      for index in columns.indices { try values.set(index, columns[index].cell(at: row)) }
      return .dictionary(dictionary)
    }
    values = AnyVector.row(row, of: columns)
    let made: Cell = keys.dictionary(values)
    dictionary = made.dictionary
    return made
  }
}

/// Collects the constant keys with which a variable is indexed, also in inner functions.
private struct KeyFinder: TreeWalker {
  let variable: String
  var keys: [String] = []
  var hasOtherUse = false

  mutating func walk(_ expression: inout Expression) throws {
    var key: String?
    switch expression.kind {
    case .name(let name) where name.text == variable: hasOtherUse = true
    case .member(let owner, .name(let name)) where isVariable(owner): key = name.text
    case .index(let owner, let indices) where isVariable(owner) && indices.count == 1:
      if case .constant(.string(let literal))? = indices[0]?.kind { key = literal.text }
    default: break
    }
    guard let key else { return try mapChildren(of: &expression) }
    if !keys.contains(key) { keys.append(key) }
  }

  private func isVariable(_ expression: Expression) -> Bool {
    if case .name(let name) = expression.kind { name.text == variable } else { false }
  }
}
