import WeirRuntime
import WeirTables

/// Collects the values of windows into a column.
package enum WindowValues {
  /// Scalars as a vector of their type, lists as an array vector.
  package static func column(_ values: AnyVector) throws -> Vector {
    guard values.count > 0 else { return try Vector.empty(.double) }
    guard (0..<values.count).contains(where: { values.cell(at: $0).vector != nil }) else {
      return try Vector.assembled(scalars: values)
    }
    var all: Vector?
    var offsets = [0]
    for row in 0..<values.count {
      guard let list = values.cell(at: row).vector else { return values }
      let present = try all ?? list.emptyLike(capacity: values.count)
      try present.append(contentsOf: list)
      all = present
      offsets.append(present.count)
    }
    guard let all else { return values }
    return ArrayVector(offsets: offsets, values: all)
  }
}
