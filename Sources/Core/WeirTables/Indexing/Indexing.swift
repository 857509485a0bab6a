/// Indexing: `x[i]`, `x[i, j]`, `x.name`, to read and to assign.
///
/// A position that does not exist gives null when read, and an error when written. Function calls that look like
/// indexing are handled by `WeirRuntime`.
package enum Indexing {
  /// `x[index]`.
  ///
  /// - Returns: for a vector an element or a vector; for a matrix, array vector or columnar tuple columns; for a table
  ///   rows, or columns by name; for a dictionary values.
  /// - Throws: `.type` when the index does not fit such a value.
  package static func read(_ value: borrowing Cell, _ index: borrowing Cell) throws -> Cell {
    if let tuple = index.tuple, value.heapKind != .dictionary, !tuple.isColumnar {
      guard let mask = try mask(tuple) else { return try readDimensions(value, tuple) }
      return try read(value, .vector(mask))
    }
    switch value.heapKind {
    case .vector: return try readVector(value.unsafeObject(as: Vector.self), index)
    case .pair: return try readVector(value.unsafeObject(as: PairObject.self).elements, index)
    case .matrix: return try readMatrix(value.unsafeObject(as: MatrixObject.self), index)
    case .table: return try readTable(value.unsafeObject(as: Table.self), index)
    case .dictionary: return try readDictionary(value.unsafeObject(as: DictionaryObject.self), index)
    case nil, .string, .wide: return try readScalar(value, index)
    case .resource where value.segmentedTable != nil: throw KernelError.segmentedAccess
    default:
      if let table = try value.readableTable() { return try readTable(table, index) }
      throw KernelError.type("a \(value.form) cannot be indexed")
    }
  }

  /// `x[row, column]`; either may be `Cell.missing` (`x[, column]`, `x[row, ]`).
  ///
  /// - Returns: a scalar for two scalar indexes; else the selected part as a matrix, table, array vector or tuple.
  package static func read(_ value: borrowing Cell, _ row: borrowing Cell, _ column: borrowing Cell) throws -> Cell {
    switch value.heapKind {
    case .matrix: return try readMatrix(value.unsafeObject(as: MatrixObject.self), row, column)
    case .table: return try readTable(value.unsafeObject(as: Table.self), row, column)
    case .vector:
      let vector = value.unsafeObject(as: Vector.self)
      if vector.isRowStructured { return try readRows(vector, row, column) }
      return try readNested(value, row) { try read($0, column) }
    case .resource:
      guard let table = try value.readableTable() else { fallthrough }
      return try readTable(table, row, column)
    default:
      return try readNested(value, row) { try read($0, column) }
    }
  }

  /// `x[i, j, k, …]`: one index per dimension.
  package static func read(_ value: borrowing Cell, indexes: UnsafePointer<Cell>, count: Int) throws -> Cell {
    switch count {
    case 0: return value.copy()
    case 1: return try read(value, indexes[0])
    case 2: return try read(value, indexes[0], indexes[1])
    default: return try readNested(value, indexes[0]) { try read($0, indexes: indexes + 1, count: count - 1) }
    }
  }

  /// - Throws: `.arguments` for a vector whose elements cannot be indexed.
  package static func requireOneIndex(_ vector: Vector) throws {
    guard vector.storage != .any, vector.storage != .array else { return }
    throw KernelError(.arguments, "a vector takes one index", hint: "several elements are `x[0 2]`, a part is `x[0:2]`")
  }

  /// Takes `first` of `value` and goes on inside of it: in every element when `first` names more than one.
  private static func readNested(
    _ value: borrowing Cell, _ first: borrowing Cell, _ inner: (borrowing Cell) throws -> Cell
  ) throws -> Cell {
    try ValueWalk.check()
    let outer = first.isMissing ? value.copy() : try read(value, first)
    if outer.isVoid { return .void }
    // A number has no further dimensions.
    if outer.isScalar, !outer.elementType.isLiteral { return outer }
    let isOne = !first.isMissing && first.isScalar
    guard !isOne, let elements = outer.vector else { return try inner(outer) }
    let result = AnyVector(capacity: elements.count)
    for index in 0..<elements.count {
      let element = elements.cell(at: index)
      result.push(element.isVoid ? .void : try inner(element))
    }
    return .vector(result)
  }

  /// A tuple of truth values, as the comparison of a tuple gives it, selects like a vector of them; nil for another
  /// tuple.
  static func mask(_ tuple: AnyVector) throws -> Vector? {
    let isMask = (0..<tuple.count).allSatisfy { tuple.withCell($0) { $0.isScalar && $0.elementType == .bool } }
    return isMask && tuple.count > 0 ? try tuple.cast(to: .bool) : nil
  }

  /// Any other tuple as an index: one member per dimension.
  private static func readDimensions(_ value: borrowing Cell, _ tuple: AnyVector) throws -> Cell {
    let count = tuple.count
    let indexes = UnsafeMutablePointer<Cell>.allocate(capacity: max(count, 1))
    for index in 0..<count { (indexes + index).initialize(to: tuple.cell(at: index)) }
    defer {
      indexes.deinitialize(count: count)
      indexes.deallocate()
    }
    return try read(value, indexes: UnsafePointer(indexes), count: count)
  }

  /// `x[first:end]` of a vector or table that has these rows.
  /// - Parameter slices: those of tables that the same expression gave before.
  /// - Returns: nil for anything else, which `read` knows.
  package static func part(
    of value: borrowing Cell, from first: borrowing Cell, to end: borrowing Cell, _ slices: inout TableSliceCache
  ) -> Cell? {
    guard isInteger(first), isInteger(end) else { return nil }
    let (first, end) = (first.rawInteger, end.rawInteger)
    guard first >= 0, first <= end else { return nil }
    switch value.heapKind {
    case .vector:
      let vector = value.unsafeObject(as: Vector.self)
      guard end <= vector.count, !vector.isRowStructured else { return nil }
      return .vector(vector.slice(Int(first), Int(end - first)))
    case .table:
      return value.raw.withObject(as: Table.self) { $0.needsNoRight ? slices.rows(Int(first)..<Int(end), of: $0) : nil }
        .map { .table($0) }
    default: return nil
    }
  }

  /// Not null, because that is the smallest integer, which is no position.
  private static func isInteger(_ value: borrowing Cell) -> Bool {
    value.raw.tag == Cell.intTag || value.raw.tag == Cell.longTag
  }

  static func readVector(_ vector: Vector, _ index: borrowing Cell) throws -> Cell {
    if !index.isHeap, index.elementType.category == .integral, !vector.isRowStructured {
      return vector.element(index.isNull ? -1 : Int(index.rawInteger))
    }
    if vector.isRowStructured { return try readRows(vector, index) }
    if let lists = index.vector as? ArrayVector { return .vector(try gather(vector, lists)) }
    let selection = try ResolvedIndex(index, extent: vector.count)
    if case .position(let position) = selection { return vector.element(position) }
    return .vector(try vector.selected(selection))
  }

  /// For every list of positions the elements there, in lists of the same lengths.
  private static func gather(_ vector: Vector, _ lists: ArrayVector) throws -> Vector {
    guard lists.type != .bool else { throw KernelError.type("an index of lists needs positions, got lists of BOOL") }
    let positions = try ResolvedIndex(.vector(lists.values), extent: lists.values.count)
    return ArrayVector(offsets: lists.offsets, values: try vector.selected(positions))
  }

  /// The character of a text at an integer, or its part between the integers of a pair. Another scalar has its value at
  /// each position.
  private static func readScalar(_ value: borrowing Cell, _ index: borrowing Cell) throws -> Cell {
    if value.heapKind == .string {
      let text: StringObject = value.unsafeObject(as: StringObject.self)
      if let pair = index.pair { return .string(part(of: text, from: pair)) }
      if index.isScalar, index.elementType.category == .integral {
        return .string(index.rawInteger < 0 ? "" : text.characters(from: Int(index.rawInteger), count: 1))
      }
    }
    if index.elementType.category == .integral, !FormerKernels.areInUse {
      if index.isScalar { return value.copy() }
      if let positions = index.vector, positions.storage.isFixedWidth {
        return .vector(try Vector.repeating(value, count: positions.count))
      }
    }
    return try readVector(try Vector.repeating(value, count: 1), index)
  }

  /// In characters; an end left out is that of the text.
  private static func part(of text: StringObject, from pair: PairObject) -> String {
    let first = pair.elements.cell(at: 0)
    let last = pair.elements.cell(at: 1)
    let start = first.isNull ? 0 : max(Int(first.rawInteger), 0)
    return text.characters(from: start, count: last.isNull ? .max : max(Int(last.rawInteger), start) - start)
  }

  private static func readDictionary(_ dictionary: DictionaryObject, _ index: borrowing Cell) throws -> Cell {
    guard let keys = index.vector else {
      guard index.isScalar else { throw ResolvedIndex.notAnIndex(index) }
      return try dictionary.value(index) ?? dictionary.nullValue
    }
    let result = try Vector.empty(dictionary.valueType, capacity: keys.count, scale: dictionary.valueScale)
    for row in 0..<keys.count {
      try result.append(try dictionary.value(keys.cell(at: row)) ?? dictionary.nullValue)
    }
    return .vector(result)
  }
}
