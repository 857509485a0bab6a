/// The tree of a text: its statements in order, `go` among them.
package struct ScriptUnit: Sendable {
  package var statements: [Statement]
  package var source: SourceText

  package init(statements: [Statement], source: SourceText) {
    self.statements = statements
    self.source = source
  }
}
