import WeirRuntime
import WeirSyntax
import WeirTables

/// A call of a join's function outside of `from`: its table.
final class JoinCallNode: Node {
  let join: JoinSource

  init(_ join: JoinSource) {
    self.join = join
    super.init(span: join.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    do {
      return try frame.recordingQuery(isJoin: true, { 0 }) {
        .table(try frame.inStatement { try QuerySource.join(join).rows(frame).table() })
      }
    } catch { throw placed(error) }
  }
}
