import WeirBuiltins
import WeirRuntime
import WeirSeries
import WeirTables

/// A copy of a ``Value`` that can go to any task and any session.
///
/// ```swift
/// let result = try await shared.execute("1 2 3")
/// let numbers = try result?.value.decode([Int].self)
/// ```
///
/// Functions, code and handles belong to their session. Of a value that holds one, the copy is its text.
public struct SendableValue: Sendable, Bindable, CustomStringConvertible {
  /// Nobody writes to it, because each reader gets a copy.
  private let stored: EmbeddedValue
  private let isWhole: Bool
  private let origins: [ColumnOrigin?]?
  private let hasNullInteger: Bool

  /// Copies a value; columns are shared. Of a shared table it has the present rows.
  public init(_ value: Value) {
    let content = value.inspected
    isWhole = SendableValue.isPlain(content)
    origins = value.origins
    hasNullInteger = value.hasNullInteger
    if let table = content.table {
      stored = EmbeddedValue(Rows(table.snapshot).value.cell)
    } else {
      stored = EmbeddedValue(SendableValue.detached(content))
    }
  }

  /// A value for the calling thread.
  public var value: Value {
    var value: Value = Value(stored.cell.deepCopyIfPossible(), origins: origins)
    value.hasNullInteger = hasNullInteger
    return value
  }

  public var description: String { value.description }

  /// - Throws: `WeirError` of kind `type` when the copy has text in the place of a function, code or handle.
  public func boundValue() throws -> Value {
    guard isWhole else { throw WeirError(.type, "a function, code or handle is no parameter; name its variable") }
    return value
  }

  /// A column that shares no mutable object with a session.
  static func detached(_ column: Vector) -> Vector {
    guard let tuple = column as? AnyVector else { return column }
    let copy = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count { copy.push(detached(tuple.cell(at: index))) }
    copy.isColumnar = tuple.isColumnar
    return copy
  }

  private static func detached(_ cell: borrowing Cell) -> Cell {
    do { if isPlain(cell) { return try cell.deepCopy() } } catch { return .string("<\(error)>") }
    return .string(Value(cell.copy()).description)
  }

  /// Whether a value holds no code or handle of a session.
  package static func isPlain(_ cell: borrowing Cell) -> Bool {
    switch cell.heapKind {
    case .function: return cell.function is BuiltinFunction
    case .code, .instance, .resource: return cell.isChart
    case .vector: return cell.tuple.map(isPlain) ?? true
    case .table:
      return cell.table?.memorySnapshot.columns.allSatisfy { ($0 as? AnyVector).map(isPlain) ?? true } ?? true
    case .dictionary:
      // Values that memory does not hold count as code.
      return cell.elementType != .any || (try? cell.dictionary?.values as? AnyVector).map(isPlain) == true
    default: return true
    }
  }

  private static func isPlain(_ tuple: AnyVector) -> Bool {
    (try? ValueWalk.check()) != nil && (0..<tuple.count).allSatisfy { tuple.withCell($0) { isPlain($0) } }
  }
}
