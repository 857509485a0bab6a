import WeirSyntax
import WeirTables

/// A call of `now` or `today` in a query. All such calls of one run see the same time, in whichever part
/// of the rows they are evaluated.
final class StableCallNode: Node {
  let call: Node
  private let run: SubqueryResults

  init(_ call: Node, _ run: SubqueryResults) {
    self.call = call
    self.run = run
    super.init(span: call.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let session = frame.session
    let before = session.fixedTime
    session.fixedTime = run.time(or: session.localTime)
    defer { session.fixedTime = before }
    return try call.eval(frame)
  }
}
