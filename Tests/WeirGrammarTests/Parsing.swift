import WeirSyntax

/// Parses a text that belongs to no session.
func parseUnit(_ source: SourceText) -> ParsedUnit { parseUnit(source, options: ParserOptions(.withoutSession)) }

func parseExpressionText(_ source: SourceText) throws -> SelectItem {
  try parseExpressionText(source, options: ParserOptions(.withoutSession)).item
}
