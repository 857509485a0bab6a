// `rollup`, `cube` and `grouping sets` among the keys of `group by`.
extension Parser {
  /// Keys, and the sets of them by which rows are grouped one after the other; no sets where all keys are in each.
  ///
  /// grammar: groupingKeys
  mutating func parseGroupingKeys() throws(SyntaxError) -> (keys: [SelectItem], sets: [[Int]]) {
    var keys = GroupingKeys()
    var sets: [[Int]] = [[]]
    var isPlain = true
    let start = current.start
    repeat {
      var choices = try parseGroupingSets(&keys)
      if choices == nil {
        let item = try parseSelectItem(bareAlias: true)
        choices = try groupingSets(item.expression, &keys)
        if choices == nil {
          let place = isPlain || !item.aliases.isEmpty ? keys.add(item) : keys.place(of: item.expression)
          for index in sets.indices { sets[index].append(place) }
        }
      }
      if let choices {
        isPlain = false
        guard sets.count * choices.count <= Self.groupingSetsMax else {
          throw SyntaxError("more than \(Self.groupingSetsMax) sets of keys", at: span(from: start))
        }
        sets = sets.flatMap { set in choices.map { set + $0 } }
      }
    } while try takeItemComma()
    if isPlain, isAt(.with), isNext(.rollup) {
      advance()
      advance()
      return (keys.items, rollup(sets[0].map { [$0] }))
    }
    return (keys.items, isPlain ? [] : sets)
  }

  private static let groupingSetsMax = 1 << cubeKeysMax
  private static let cubeKeysMax = 10

  /// `grouping sets ((a, b), a, ())`; nil where something else stands.
  ///
  /// grammar: groupingKey
  private mutating func parseGroupingSets(_ keys: inout GroupingKeys) throws(SyntaxError) -> [[Int]]? {
    guard isAt(.grouping), isNext(.sets), peek(2).kind == .leftParenthesis else { return nil }
    advance()
    advance()
    var sets: [[Int]] = []
    for element in try parseElements(closing: .rightParenthesis) {
      guard let element else { continue }
      sets += try groupingSets(element, &keys) ?? [members(element).map { keys.place(of: $0) }]
    }
    return sets
  }

  /// The sets that a key stands for; nil for an expression that is a key itself.
  private func groupingSets(_ expression: Expression, _ keys: inout GroupingKeys) throws(SyntaxError) -> [[Int]]? {
    let (function, parts): (Expression, [Expression])
    switch expression.kind {
    case .call(let callee, let arguments): (function, parts) = (callee, arguments.compactMap(\.value))
    case .prefix(let callee, let operand): (function, parts) = (callee, members(operand))
    default: return nil
    }
    guard case .name(let name) = function.kind, !isKnownFunction(name) else { return nil }
    let word = Keyword(rawValue: name.text.lowercased())
    guard word == .rollup || word == .cube else { return nil }
    let countMax = word == .cube ? Self.cubeKeysMax : Self.groupingSetsMax - 1
    guard parts.count <= countMax else {
      throw SyntaxError("`\(name.text)` takes at most \(countMax) keys", at: expression.span)
    }
    let places = parts.map { members($0).map { keys.place(of: $0) } }
    if word == .rollup { return rollup(places) }
    return (0..<1 << places.count).reversed().map { mask in
      places.indices.filter { mask >> (places.count - 1 - $0) & 1 == 1 }.flatMap { places[$0] }
    }
  }

  /// All keys, all but the last, and so on down to none.
  private func rollup(_ keys: [[Int]]) -> [[Int]] {
    (0...keys.count).reversed().map { keys.prefix($0).flatMap { $0 } }
  }

  /// `(a, b)` in place of a key stands for both.
  private func members(_ expression: Expression) -> [Expression] {
    if case .tuple(let elements) = expression.kind { elements.compactMap { $0 } } else { [expression] }
  }
}

/// The keys of a `group by`.
private struct GroupingKeys {
  private(set) var items: [SelectItem] = []
  /// The index of the first key with a text.
  private var indices: [String: Int] = [:]
  private let printer = TreePrinter()

  /// - Returns: the index of the new key.
  mutating func add(_ item: SelectItem) -> Int {
    let text = printer.text(item.expression)
    indices[text] = indices[text] ?? items.count
    items.append(item)
    return items.count - 1
  }

  /// The index of a key that is added unless it is there.
  mutating func place(of key: Expression) -> Int {
    indices[printer.text(key)] ?? add(SelectItem(expression: key, span: key.span))
  }
}
