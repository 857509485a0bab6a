import WeirTables

/// Which row's element a function gives.
struct EarlierRow: RunningElementFunction {
  /// Each group keeps so many elements; up to this number they are reserved at once.
  static let distanceMax = 4096

  /// In rows before the current one.
  let distance: Int
  /// Rows of a group before this one have no result. From there on, the group's first row stands for those before it.
  let firstRow: Int

  @inline(__always)
  func running<Element: PlainElement>(of element: Element.Type, like column: Vector) throws -> RunningFunction {
    distance == 1 && firstRow == 1
      ? try .elements(PreviousElement<Element>(), like: column)
      : try .elements(EarlierElement<Element>(self), like: column)
  }
}

/// The element before, by far the most frequent of the earlier ones.
private struct PreviousElement<Element: VectorElement>: WholeState, BitwiseCopyable {
  private var last = Element.null

  @inline(__always)
  mutating func step(_ row: Element) -> Element {
    defer { last = row }
    return last
  }
}

private struct EarlierElement<Element: VectorElement>: WholeState, ~Copyable {
  private let distance: Int
  private let firstRow: Int
  private var count = 0
  /// The rows that later ones need, from `count - distance` on.
  private var rows = RecentRows<Element>()

  @inline(__always)
  mutating func step(_ row: Element) -> Element {
    let earlier = max(count &- distance, 0)
    rows.forget(before: earlier)
    rows.append(row)
    count &+= 1
    return count > firstRow ? rows[earlier] : .null
  }

  func fits(_ common: Void) -> Bool { rows.numbers.lowerBound <= max(count - distance, 0) }

  func encode(into encoder: inout StateEncoder) {
    encoder.add(count)
    rows.encode(into: &encoder)
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    count = try decoder.value()
    rows = try RecentRows(from: &decoder)
  }

  init(_ rows: EarlierRow) { (distance, firstRow) = (rows.distance, rows.firstRow) }
}

/// The last element that is not null, for at most `limit` nulls in a row.
private struct ForwardFill<Element: VectorElement>: WholeState, BitwiseCopyable {
  let limit: Int
  private var last = Element.null
  private var nulls = 0

  init(limit: Int) { self.limit = limit }

  @inline(__always)
  mutating func step(_ row: Element) -> Element {
    guard row.isNull else {
      (last, nulls) = (row, 0)
      return row
    }
    if nulls < limit { nulls &+= 1 } else { return row }
    return last
  }
}

/// Which element that is not null a function gives.
enum KeptElement: RunningElementFunction {
  case first, last
  /// The element of the run of equal values before the present one.
  case previousState

  @inline(__always)
  func running<Element: PlainElement>(of element: Element.Type, like column: Vector) throws -> RunningFunction {
    try .elements(PresentElement<Element>(self), like: column)
  }
}

private struct PresentElement<Element: PlainElement>: WholeState, BitwiseCopyable {
  private let kept: KeptElement
  private var current = Element.null
  private var before = Element.null
  /// Whether a null has ended the run of `current`.
  private var isEnded = true

  init(_ kept: KeptElement) { self.kept = kept }

  @inline(__always)
  mutating func step(_ row: Element) -> Element {
    defer { isEnded = row.isNull }
    guard !row.isNull, kept != .first || current.isNull else { return current }
    if isEnded || row != current { before = current }
    current = row
    return kept == .previousState ? before : current
  }
}

/// How many nulls in a row take the last element before them.
struct NullLimit: RunningElementFunction {
  let limit: Int

  @inline(__always)
  func running<Element: PlainElement>(of element: Element.Type, like column: Vector) throws -> RunningFunction {
    try .elements(ForwardFill<Element>(limit: limit), like: column)
  }
}

typealias PlainElement = VectorElement & Equatable

/// A function that gives elements of its column, of any type that is stored as plain values.
protocol RunningElementFunction {
  func running<Element: PlainElement>(of element: Element.Type, like column: Vector) throws -> RunningFunction
}

extension RunningFunction {
  /// - Returns: nil for a column whose elements are no plain values.
  static func elements<Function: RunningElementFunction>(
    _ function: Function, like column: Vector
  ) throws -> RunningFunction? {
    switch column.storage {
    case .int8 where column.type != .void: try function.running(of: Int8.self, like: column)
    case .int16: try function.running(of: Int16.self, like: column)
    case .int32: try function.running(of: Int32.self, like: column)
    case .int64: try function.running(of: Int64.self, like: column)
    case .float: try function.running(of: Float.self, like: column)
    case .double: try function.running(of: Double.self, like: column)
    default: nil
    }
  }

  @inline(__always)
  fileprivate static func elements<State: WholeState & ~Copyable>(
    _ state: @autoclosure @escaping () -> State, like column: Vector
  ) throws -> RunningFunction where State.Row == State.Output {
    let (type, scale) = (column.type, column.scale)
    return try states(
      of: state(), common: (), like: [column], type: type, convert: { $0 },
      rows: { columns in
        let column = columns[0]
        return WindowElements<State.Row>(values: UnsafePointer(column.pointer(State.Row.self)))
      },
      finish: { scale == 0 ? $0 : $0.reinterpreted(as: type, scale: scale) })
  }
}
