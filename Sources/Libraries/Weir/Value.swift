import WeirRuntime
import WeirSeries
import WeirTables

/// A value of the language.
///
/// Columns can be read in place (`column(of:)`) and filled without a copy (`init(count:type:fill:)`). Use a value on
/// the thread of its session.
///
/// ```swift
/// session["sizes"] = try Value([100, 200])
/// let sum = try session.evaluate("sum(sizes)")?.integer
/// ```
public struct Value: CustomStringConvertible {
  /// The form of a value.
  public enum Form: String, Sendable { case scalar, vector, pair, matrix, set, dictionary, table, other }

  private final class Box {
    /// The value for scripts, with the handles of `HostHandles` in the place of objects.
    let cell: Cell
    /// What Swift reads: the same, but of a table or dictionary that several sessions write to its state when the value
    /// was made.
    let content: Cell
    let exactForm: Cell
    let origins: [ColumnOrigin?]?

    init(_ cell: consuming Cell, _ exactForm: consuming Cell, _ origins: [ColumnOrigin?]?) {
      content = cell.presentState()
      self.cell = cell
      self.exactForm = exactForm
      self.origins = origins
    }
  }

  private let box: Box
  /// Whether it was made of `Int.min` by an initializer that cannot throw. No session takes such a value.
  var hasNullInteger: Bool = false

  static let nullInteger: KernelError = KernelError(
    refusing: .nullInteger, "`Int.min` is no value of LONG", spelling: "pass nil for a null, or a `FixedDecimal`")

  package init(_ cell: consuming Cell) { box = Box(cell, .void, nil) }
  package init(_ cell: consuming Cell, exactForm: consuming Cell) { box = Box(cell, exactForm, nil) }
  init(_ cell: consuming Cell, origins: [ColumnOrigin?]?) { box = Box(cell, .void, origins) }

  /// A value that leaves a session.
  init(_ cell: consuming Cell, from session: SessionContext, origins: [ColumnOrigin?]? = nil) {
    let all: [ColumnOrigin?]? = origins ?? ColumnOrigin.ofTimes(in: cell, session.zone)
    box = Box(HostHandles.wrapping(cell, from: session), .void, all)
  }

  /// The `ExactForm` of a value for a parameter; VOID without one.
  package var exactForm: Cell { box.exactForm.copy() }
  /// The origin of each column of a table, or of a vector or scalar; nil if no column has one.
  var origins: [ColumnOrigin?]? { box.origins }

  /// The value for a script. The handles of a closed workspace stay in it, and fail when a script uses them as tables.
  package var cell: Cell { Self.unwrapped(box.cell) }
  /// The value as a part of another `Value`.
  package var heldCell: Cell { box.cell.copy() }
  package var content: Cell { box.content.copy() }
  /// `content` with the objects in the place of their handles, for a look at them. It must not be kept.
  package var inspected: Cell { Self.unwrapped(box.content) }

  /// A copy of the value for a script.
  /// - Throws: `.runtime` when it has a handle of a closed workspace, and `nullInteger`.
  func argument() throws -> Cell {
    guard !hasNullInteger else { throw Self.nullInteger }
    return try HostHandles.unwrapping(box.cell).deepCopy()
  }

  private static func unwrapped(_ cell: borrowing Cell) -> Cell {
    // Without memory for a copy, the handles stay and count as closed.
    do { return try HostHandles.unwrapping(cell, keepsClosed: true) } catch { return cell.copy() }
  }

  /// NULL.
  public static var null: Value { Value(.void) }

  public var form: Form {
    switch box.content.heapKind {
    case nil, .string, .wide: .scalar
    case .vector: .vector
    case .pair: .pair
    case .matrix: .matrix
    case .set: .set
    case .dictionary: .dictionary
    case .table: .table
    case .function, .code, .instance, .resource: .other
    }
  }

  /// The type of the elements in the language, such as `INT`, `SYMBOL` or `TIMESTAMP`; `DOUBLE[]` for an array vector
  /// of DOUBLE, `ANY` for tuples and tables.
  public var type: String {
    let isArray = box.content.vector?.storage == .array
    return (form == .other ? inspected : content).elementType.name + (isArray ? "[]" : "")
  }

  /// The number of elements of a vector, set or dictionary, or of rows of a table or matrix; 1 for a scalar, 2 for a
  /// pair.
  public var count: Int {
    switch box.content.heapKind {
    case .vector: box.content.vector?.count ?? 0
    case .pair: 2
    case .matrix: box.content.matrix?.rows ?? 0
    case .set: box.content.set?.elements.count ?? 0
    case .dictionary: box.content.dictionary?.count ?? 0
    case .table: box.content.table?.snapshot.rowCount ?? 0
    default: 1
    }
  }

  /// The console text; long values are shortened. Of a partitioned table it names the kind.
  public var description: String {
    let content = inspected
    return content.segmentedTable?.typeName ?? ValueWalk.textOrReason { try ConsoleDisplay.text(content) }
  }

  /// The machine-readable form: one line of JSON with the complete value.
  public var json: String { JSONDisplay.valueOrReason(inspected) }
}
