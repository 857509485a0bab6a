import WeirRuntime
import WeirTables

// The rows of each group as one value.
extension StandardCatalog {
  static let groupLists: [Builtin] = [
    list("toArray") {
      ArrayVector(offsets: $1, values: $0)
    },
    list("toTuple") {
      tuple($0, $1)
    },
    list("toColumnarTuple") {
      let result = tuple($0, $1)
      result.isColumnar = true
      return result
    },
  ]

  /// - Parameter make: makes the column out of the values in group order and the groups' offsets among them.
  private static func list(_ name: String, _ make: @escaping @Sendable (Vector, [Int]) -> Vector) -> Builtin {
    Builtin(
      "\(name)(X)", isAggregate: true,
      grouped: { arguments, grouping in
        guard let values = arguments.first, values.storage != .array else { return nil }
        let (rows, offsets) = try grouping.sortedRows()
        return make(try values.gather(rows), offsets)
      }
    ) { call in call[0].copy() }.listingGroups(by: make)
  }

  private static func tuple(_ values: Vector, _ offsets: [Int]) -> AnyVector {
    let result = AnyVector(capacity: offsets.count - 1)
    for group in 0..<(offsets.count - 1) {
      result.push(.vector(values.slice(offsets[group], offsets[group + 1] - offsets[group])))
    }
    return result
  }
}
