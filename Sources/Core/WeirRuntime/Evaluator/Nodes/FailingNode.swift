import WeirTables

/// Code that is known to fail when it runs.
final class FailingNode: Node {
  let error: ScriptError

  init(_ error: ScriptError) {
    self.error = error
    super.init(span: error.span)
  }

  override func eval(_ frame: Frame) throws -> Cell { throw error }
}
