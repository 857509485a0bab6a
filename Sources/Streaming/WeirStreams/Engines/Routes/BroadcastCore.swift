import WeirHost
import WeirTables

/// Hands all rows to each of several receivers.
final class BroadcastCore: RoutingCore {
  let resultColumns: [Vector]
  let leadingColumnCount = 0
  let metricCount = 0
  let groupCount = 0
  let outputs: [EngineOutput]

  /// - Throws: `.shape` or `.type` for a receiver that does not take the rows.
  init(_ outputs: [EngineOutput], of shape: TableSnapshot) throws {
    self.outputs = outputs
    resultColumns = shape.columns
    for output in outputs { try output.check(self) }
  }

  func encode() -> [Vector] { [] }
  func decode(_ columns: [Vector]) {}

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let all = EngineResults()
    try all.add(rows.columns)
    var branches = Branches()
    for output in outputs {
      try branches.serve { try output.write(all, of: self, rowCount: rows.rowCount, since: 0, clock) }
    }
    try branches.throwFailure()
  }
}
