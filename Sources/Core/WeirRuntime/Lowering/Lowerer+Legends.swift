import WeirSyntax

extension Lowerer {
  /// The legend for a list of series given to `plot`: the names of variables and columns, or else the source text.
  func legendNames(_ argument: Argument) -> [String]? {
    switch argument.value?.kind {
    case .tuple(let elements), .vector(let elements): return elements.map { $0.map(legendName) ?? "" }
    case .index(_, let indices): return indices.last.flatMap { $0.flatMap(columnNames) }
    default: return nil
    }
  }

  private func legendName(_ expression: Expression) -> String {
    switch expression.kind {
    case .name(let name): return name.text
    case .named(_, let name): return name.text
    case .member(_, let member): return member.columnName ?? session.text(of: expression.span)
    case .index(_, let indices):
      return indices.last.flatMap { Argument(value: $0).constantText } ?? session.text(of: expression.span)
    default: return session.text(of: expression.span)
    }
  }

  /// The strings of `` `a`b `` or `["a", "b"]`; nil for other expressions.
  private func columnNames(_ index: Expression) -> [String]? {
    let elements: [Expression?]
    switch index.kind {
    case .constants(let constants): elements = constants.map { Expression(.constant($0)) }
    case .vector(let list): elements = list
    default: return nil
    }
    let names = elements.compactMap { Argument(value: $0).constantText }
    return names.count == elements.count ? names : nil
  }
}
