import WeirRuntime
import WeirSyntax

extension QueryDialect {
  /// Parses one query or statement, or several with `;` between them, as JDBC's prepared statements send them.
  func parseEach(
    _ text: String, of function: String, variables: CapturedVariables, in session: SessionContext
  ) throws -> [Metacode] {
    do { return [try parse(text, of: function, variables: variables, in: session)] } catch {
      let source = SourceText(name: function, text: text, file: SourceLibrary.noFile)
      let parsed = parseUnit(source, options: session.parserOptions())
      guard parsed.diagnostics.isEmpty, parsed.unit.statements.count > 1 else { throw error }
      let bytes = Array(text.utf8)
      let borders = [0] + parsed.unit.statements.dropFirst().map { min(Int($0.span.start), bytes.count) }
      var parts: [String] = []
      for (start, end) in zip(borders, borders.dropFirst() + [bytes.count]) where start < end {
        var part = String(decoding: bytes[start..<end], as: UTF8.self)
        while part.last?.isWhitespace == true { part.removeLast() }
        if part.last == ";" { part.removeLast() } else if end < bytes.count { throw error }
        parts.append(part)
      }
      return try parts.map { try parse($0, of: function, variables: variables, in: session) }
    }
  }
}
