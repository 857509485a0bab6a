import WeirSyntax

/// Hints for calls whose arguments do not fit the parameters of the function.
package enum ParameterHints {
  /// Each line has the names that Weir, pandas, NumPy and DuckDB use for one kind of parameter.
  private static let synonyms: String = """
    delimiter sep delim separator
    containHeader header has_header
    skipRows skip
    sheet sheet_name
    filename file path filepath
    rejects on_bad_lines ignore_errors
    precision decimals digits ndigits
    matchingCols on left_on
    rightMatchingCols right_on
    sortColumns by
    sortDirections ascending
    steps periods
    chartType kind
    """

  /// The hint for a keyword argument that names none of the parameters.
  package static func hint(forKeyword keyword: String?, among names: [String]) -> String {
    if let keyword, let name = synonym(of: keyword, among: names) ?? Suggestion.nearest(to: keyword, among: names) {
      return "did you mean `\(name)`?"
    }
    return names.isEmpty ? "it takes no arguments" : "it takes `\(names.joined(separator: "`, `"))`"
  }

  /// The hint for a wrong number of arguments; nil for a function without a plain name.
  static func usage(of function: Function) -> String? {
    let name: String = function.name
    guard name.first?.isLetter == true, !name.contains(where: { "{( ".contains($0) }) else { return nil }
    let parameters: [String] = function.parameters.withoutImplicit.list.map {
      $0.isVariadic ? $0.name + "..." : $0.isOptional ? "[\($0.name)]" : $0.name
    }
    return "usage: `\(name)(\(parameters.joined(separator: ", ")))`"
  }

  private static func synonym(of keyword: String, among names: [String]) -> String? {
    for line in synonyms.split(separator: "\n") {
      let words: [String] = line.split(separator: " ").map(String.init)
      if words.contains(keyword), let name = names.first(where: words.contains) { return name }
    }
    return nil
  }
}
