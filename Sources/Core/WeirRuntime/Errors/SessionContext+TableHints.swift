import WeirSyntax

extension SessionContext {
  /// Adds a hint to the error of an unknown table that an open time-series database has.
  package func hintingAtDatabase(_ error: ScriptError) -> ScriptError {
    guard error.kind == .name, error.cause == .unknownName, let source = sources[error.span] else {
      return error
    }
    let before = source.bytes.prefix(Int(error.span.start)).suffix(64)
    let word = String(decoding: before, as: UTF8.self).split(whereSeparator: \.isWhitespace).last?.lowercased()
    let name = text(of: error.span)
    guard ["from", "join", "into"].contains(word), let databases = timeSeries?.databases(withTable: name),
      let first = databases.first
    else { return error }
    var error = error
    let list = databases.map { "`\($0)`" }.joined(separator: " and ")
    error.hint = "it is in \(list): write `use \(first)`, or `\(first).\(name)`"
    return error
  }
}
