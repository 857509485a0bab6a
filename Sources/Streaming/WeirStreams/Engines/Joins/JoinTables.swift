import WeirRuntime
import WeirTables

/// The two inputs of a join engine, and which of their columns belong together.
struct JoinTables {
  /// The columns of one input, without rows.
  struct Side {
    let shape: TableSnapshot
    /// What metrics call the table in `table.column`; nil where it has no name.
    let name: String?
    /// The columns that are matched.
    var keys: [Int] = []
    var time: Int?
  }

  /// 0 is the left table.
  var sides: [Side]
  /// Whether rows match that have a null in a matched column.
  let nullsJoin: Bool

  var shapes: [TableSnapshot] { sides.map(\.shape) }

  /// The matched columns of the left table.
  var keyColumns: [Vector] { sides[0].keys.map { sides[0].shape.columns[$0] } }

  /// The time column of an input.
  /// - Precondition: it has one.
  func timeColumn(ofInput input: Int = 0) -> Vector {
    guard let time = sides[input].time else { preconditionFailure("the input has no time column") }
    return sides[input].shape.columns[time]
  }
}
