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

  /// Whether the values have these types, or are integers that a LONG or DOUBLE column holds exactly.
  @inline(__always)
  func hold(_ values: UnsafePointer<Cell>) -> Bool {
    for index in 0..<tags.count where values[index].raw.tag != tags[index] {
      if tags[index] == Self.text, values[index].heapKind == .string { continue }
      guard values[index].raw.tag == Cell.intTag || values[index].raw.tag == Cell.longTag,
        values[index].rawInteger.magnitude <= 1 << 53,
        tags[index] == Cell.longTag || tags[index] == Cell.doubleTag
      else { return false }
    }
    return true
  }
}
