import WeirHost
import WeirTables

extension ConsoleDisplay {
  /// A line `key->value` per key; values of several lines begin on the next one, dictionaries indented. At the prompt
  /// tables are indented too, and no empty lines stand between the keys.
  static func dictionary(_ dictionary: DictionaryObject, _ options: DisplayOptions) throws -> String {
    let entries = (keys: try dictionary.keys, values: try dictionary.values)
    let isAtPrompt = options.sizeNote != nil
    var inner = options
    inner.isInside = true
    inner.columnsWidth = max(inner.columnsWidth - indent.utf8.count, 1)
    return try (0..<entries.keys.count).mapRows { index -> String in
      let key = bareScalar(entries.keys.cell(at: index))
      let value = entries.values.cell(at: index)
      switch value.heapKind {
      case nil, .string, .wide: return "\(key)->\(bareScalar(value))"
      case .vector: return "\(key)->\(try list(value.unsafeObject(as: Vector.self), options))"
      case .table where isAtPrompt, .matrix where isAtPrompt, .dictionary where isAtPrompt:
        return "\(key)->\n\(indented(try text(value, options: inner)))"
      case .table, .matrix: return "\(key)->\n\(try text(value, options: options))\n"
      case .dictionary: return "\(key)->\n\(indented(try text(value, options: options)))\n"
      default: return "\(key)->\(try text(value, options: options))"
      }
    }.joined(separator: "\n")
  }

  private static func bareScalar(_ value: borrowing Cell) -> String { value.isNull ? "" : scalar(value) }

  private static let indent = "    "

  private static func indented(_ text: String) -> String {
    text.split(separator: "\n", omittingEmptySubsequences: false).map { indent + $0 }.joined(separator: "\n")
  }
}
