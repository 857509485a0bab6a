import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The value of one item of the select list.
struct ItemValue {
  enum Content {
    case vector(Vector)
    /// A vector of one element that is repeated as often as needed.
    case scalar(Vector)
  }

  let name: String
  let content: Content

  /// Adds the columns that a value makes: one, or with several names one per element of a tuple, vector or dictionary.
  static func spread(
    _ value: borrowing Cell, names: [String], at span: SourceSpan, to columns: inout [ItemValue]
  ) throws {
    guard names.count > 1 else { return columns.append(ItemValue(name: names[0], content: try content(value, span))) }
    let members = try members(value, count: names.count, span)
    guard members.count == names.count else {
      throw ScriptError(
        .shape, "\(names.count) names for \(members.count) columns", at: span,
        hint: "`f:V(columns)` calls `f` for each column")
    }
    // An empty name drops its column.
    for (name, member) in zip(names, members) where !name.isEmpty {
      columns.append(ItemValue(name: name, content: member))
    }
  }

  static func content(_ value: borrowing Cell, _ span: SourceSpan) throws -> Content {
    switch value.heapKind {
    case .vector: return .vector(value.unsafeObject(as: Vector.self))
    case .table:
      let snapshot = value.unsafeObject(as: Table.self).snapshot
      guard snapshot.columns.count == 1 else { break }
      return .vector(snapshot.columns[0])
    case .matrix:
      let matrix = value.unsafeObject(as: MatrixObject.self)
      guard matrix.columns == 1 else { break }
      return .vector(matrix.values)
    case .function, .resource: break
    case .pair, .dictionary, .set:
      let one = AnyVector(capacity: 1)
      one.push(value.copy())
      return .scalar(one)
    default:
      do { return .scalar(try value.isVoid ? Vector.nulls(.void, count: 1) : Vector.repeating(value, count: 1)) } catch
      { throw ScriptError(error, at: span) }
    }
    throw ScriptError(.type, "a column cannot be made of \(ValueDescription.short(value))", at: span)
  }

  /// The columns that a value is made of.
  /// - Parameter count: the number of names. A tuple of another length may have a list of so many values for each row.
  static func members(_ value: borrowing Cell, count: Int, _ span: SourceSpan) throws -> [Content] {
    if let tuple = value.tuple, tuple.count != count, let columns = try columns(ofLists: tuple, count) {
      return columns
    }
    return try members(value, span)
  }

  /// Nil unless each element is a list of `width` values, or null.
  private static func columns(ofLists tuple: AnyVector, _ width: Int) throws -> [Content]? {
    let isList = (0..<tuple.count).map { tuple.cell(at: $0).vector?.count == width }
    guard isList.contains(true), isList.indices.allSatisfy({ isList[$0] || tuple.isNull(at: $0) }) else { return nil }
    return try (0..<width).map { place in
      let column = AnyVector(capacity: tuple.count)
      for row in 0..<tuple.count {
        column.push(isList[row] ? tuple.cell(at: row).vector?.cell(at: place) ?? .void : .void)
      }
      return .vector(try Vector.assembled(scalars: column))
    }
  }

  private static func members(_ value: borrowing Cell, _ span: SourceSpan) throws -> [Content] {
    switch value.heapKind {
    case .vector:
      let vector = value.unsafeObject(as: Vector.self)
      if let array = vector as? ArrayVector { return try array.asColumns().map { .vector($0) } }
      if let tuple = vector as? AnyVector, tuple.isColumnar { return try columns(ofRows: tuple) }
      return try (0..<vector.count).map { try content(vector.cell(at: $0), span) }
    case .dictionary:
      let values = try value.unsafeObject(as: DictionaryObject.self).values
      return try (0..<values.count).map { try content(values.cell(at: $0), span) }
    case .matrix:
      let matrix = value.unsafeObject(as: MatrixObject.self)
      return (0..<matrix.columns).map { .vector(matrix.column($0)) }
    case .table: return value.unsafeObject(as: Table.self).snapshot.columns.map { .vector($0) }
    case .pair:
      let elements = value.unsafeObject(as: PairObject.self).elements
      return try (0..<2).map { try content(elements.cell(at: $0), span) }
    default: return [try content(value, span)]
    }
  }

  private static func columns(ofRows tuple: AnyVector) throws -> [Content] {
    guard let width = tuple.count > 0 ? tuple.cell(at: 0).vector?.count : nil else { return [] }
    return try (0..<width).map { place in
      let column = AnyVector(capacity: tuple.count)
      for row in 0..<tuple.count {
        guard let vector = tuple.cell(at: row).vector, vector.count == width else {
          throw KernelError.shape("the rows of the tuple differ in length")
        }
        column.push(vector.cell(at: place))
      }
      return .vector(try Vector.assembled(scalars: column))
    }
  }
}

extension ColumnBuilder {
  /// The column; one of a guessed type if nothing was added.
  package func finish() throws -> Vector { try column() ?? GuessedColumn.make() }
}
