import WeirTables

/// The types of a table's columns, as those of a row of scalars.
struct ScalarTypes {
  /// Stands for the tag of a column of strings or symbols.
  private static let text: UInt64 = .max
  /// No value has the tag of a column of tuples or lists.
  private static let nested: UInt64 = .max - 1

  private let tags: PlainMemory<UInt64> = PlainMemory()

  init(of shape: TableSnapshot) {
    for column in shape.columns {
      let isText: Bool = column.storage == .symbol || column.storage == .string
      tags.extend(
        to: tags.count + 1, with: column.storage.isFixedWidth ? column.scalarTag : isText ? Self.text : Self.nested)
    }
  }

  func isNested(_ column: Int) -> Bool { tags[column] == Self.nested }

  /// Whether the values have exactly these types.
  @inline(__always)
  func fit(_ values: UnsafePointer<Cell>) -> Bool {
    for index in 0..<tags.count where values[index].raw.tag != tags[index] {
      guard tags[index] == Self.text, values[index].heapKind == .string else { return false }
    }
    return true
  }
}
