import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The conditions `partition(column, keys)` and `sample(column, size)` in `where`: they select partitions, not rows.
package enum PartitionCondition: String {
  case partition
  case sample

  /// The conditions that choose partitions, and the others.
  static func split(_ conditions: [Expression]) -> (choices: [Expression], others: [Expression]) {
    let parts = conditions.flatMap(\.conjuncts)
    let choices = parts.filter(isChoice)
    return choices.isEmpty ? ([], conditions) : (choices, parts.filter { !isChoice($0) })
  }

  static func isChoice(_ condition: Expression) -> Bool {
    PlainCall(condition).flatMap { PartitionCondition(rawValue: $0.name) } != nil
  }

  static func misplaced(at span: SourceSpan) -> ScriptError { ScriptError(misplaced, at: span) }

  /// The error for a call in any other place.
  package static let misplaced = KernelError.unsupported(
    "partition(column, keys) and sample(column, size) choose partitions in the `where` of one partitioned table: by a partitioning column, and not under `or` or `not`"
  )
}

extension PartitionScheme {
  /// The partitions that a script names: a VALUE scheme by its values, any other by numbers from 0.
  /// - Throws: `.range` for one that is not there.
  func partitions(named keys: Vector) throws -> [Int] {
    let places =
      try kind == .value
      ? partitions(of: keys) : (0..<keys.count).map { Int(clamping: try keys.cell(at: $0).asInt64()) }
    for (index, place) in places.enumerated() where !(0..<count).contains(place) {
      throw KernelError.range("there is no partition \(keys.cell(at: index).text) in a \(kind.name) scheme of \(count)")
    }
    return places
  }
}

extension PartitionScheme {
  /// Partitions that are drawn by chance.
  /// - Parameter size: below 1 the share of all partitions, else their number.
  /// - Throws: `.value` for a size that is not positive.
  func sample(_ size: Vector, _ random: inout SeededRandom) throws -> [Int] {
    let size = size.count == 1 ? try size.cell(at: 0).asDouble() : .null
    guard !size.isNull, size > 0, size < 1 || size == size.rounded() else {
      throw KernelError.value("sample: `size` must be a share between 0 and 1 or a whole number")
    }
    let wanted = min(Int(clamping: Int64(size < 1 ? Double(count) * size : min(size, Double(count)))), count)
    var places = Array(0..<count)
    for index in 0..<wanted { places.swapAt(index, index + Int(random.next(below: UInt64(count - index)))) }
    return places.prefix(wanted).sorted()
  }
}

extension Expression {
  /// The conditions that `and`, `or` and `not` put together.
  var logicalParts: [Expression] {
    switch kind {
    case .binary(.and, let left, let right), .binary(.or, let left, let right), .binary(.orSign, let left, let right):
      left.logicalParts + right.logicalParts
    case .unary(.not, let operand): operand.logicalParts
    default: [self]
    }
  }
}
