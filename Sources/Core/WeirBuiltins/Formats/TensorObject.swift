import WeirRuntime
import WeirTables

/// An array of numbers with several dimensions, in row-major order. Scripts can only make, show and send it.
final class TensorObject: HeapObject, TextRepresentable, DescribedObject, TensorRepresentable, Sendable {
  /// The dimensions, outermost first.
  let shape: [Int]
  private let values: EmbeddedValue

  private static let dimensionsMax = 10

  init(shape: [Int], values: Vector) {
    self.shape = shape
    self.values = EmbeddedValue(.vector(values))
  }

  /// - Throws: `.type` for other values than numbers, `.shape` when parts differ in size.
  static func make(_ value: borrowing Cell) throws -> TensorObject {
    let values = try Vector.empty(try elementType(value))
    let shape = try add(value, to: values, depth: 1)
    return TensorObject(shape: shape, values: values)
  }

  private static func elementType(_ value: borrowing Cell) throws -> ElementType {
    try ValueWalk.check()
    let type: ElementType
    if let tuple = value.tuple {
      guard tuple.count > 0 else { throw KernelError.shape("a tensor needs a value") }
      type = try (0..<tuple.count).map { try elementType(tuple.cell(at: $0)) }.max { $0.rawValue < $1.rawValue } ?? .int
    } else if let snapshot = value.table?.snapshot {
      type = snapshot.columns.map(\.type).max { $0.rawValue < $1.rawValue } ?? .int
      guard snapshot.columns.allSatisfy({ $0.type == type }) else {
        throw KernelError.type("the columns of a tensor must have one type")
      }
    } else {
      type = value.elementType
    }
    guard [.bool, .char, .short, .int, .long, .float, .double].contains(type) else {
      throw KernelError.type("a tensor has numbers, got \(type.name)")
    }
    return type
  }

  /// Appends the elements of a value.
  /// - Returns: its dimensions.
  private static func add(_ value: borrowing Cell, to values: Vector, depth: Int) throws -> [Int] {
    try ValueWalk.check()
    guard depth <= dimensionsMax else { throw KernelError.shape("a tensor has at most \(dimensionsMax) dimensions") }
    if let matrix = value.matrix { return try add(columns: (0..<matrix.columns).map { matrix.column($0) }, to: values) }
    if let snapshot = value.table?.snapshot { return try add(columns: snapshot.columns, to: values) }
    guard let tuple = value.tuple else {
      let vector = try value.vector ?? Vector.repeating(value, count: 1)
      try values.append(contentsOf: vector.cast(to: values.type))
      return [vector.count]
    }
    let members = (0..<tuple.count).compactMap { tuple.cell(at: $0).vector }.filter { $0.storage != .any }
    if !tuple.isColumnar, members.count == tuple.count { return try add(columns: members, to: values) }
    var inner: [Int]?
    for place in 0..<tuple.count {
      let shape = try add(tuple.cell(at: place), to: values, depth: depth + 1)
      guard inner ?? shape == shape else { throw KernelError.shape("the parts of a tensor differ in size") }
      inner = shape
    }
    return [tuple.count] + (inner ?? [])
  }

  private static func add(columns: [Vector], to values: Vector) throws -> [Int] {
    let rows = columns.first?.count ?? 0
    guard columns.allSatisfy({ $0.count == rows }) else {
      throw KernelError.shape("the parts of a tensor differ in size")
    }
    let converted = try columns.map { try $0.cast(to: values.type) }
    for row in 0..<rows { for column in converted { try values.append(column.cell(at: row)) } }
    return [rows, columns.count]
  }

  // MARK: Description

  var vector: Vector? { values.cell.vector }
  private var typeWord: String { (vector?.type.name ?? "").lowercased() }
  private func dimensions(_ sizes: ArraySlice<Int>) -> String { sizes.map { "[\($0)]" }.joined() }

  let formNumber = 10
  var elementCount: Int { shape[0] }
  var typeText: String { "\(vector?.type.name ?? "") TENSOR" }

  /// Elements that are shown.
  private static let shownMax = 20

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  var displayText: String {
    let width = shape.dropFirst().reduce(1, *)
    var lines = ["tensor<\(typeWord)\(dimensions(shape[...]))>"]
    for row in 0..<min(shape[0], TensorObject.shownMax) {
      let elements = (0..<(shape.count > 2 ? 0 : width)).map { vector?.text(at: row * width + $0) ?? "" }
      switch shape.count {
      case 1: lines.append("\(row): \(typeWord) \(elements[0])")
      case 2: lines.append("\(row): \(typeWord)[\(width)] [\(elements.joined(separator: ", "))]")
      default: lines.append("\(row): \(typeWord)\(dimensions(shape.dropFirst()))")
      }
    }
    if shape[0] > TensorObject.shownMax { lines.append("...") }
    return lines.joined(separator: "\n")
  }
}

/// A value that scripts hold as a whole, and that says itself what `typestr`, `form` and `size` answer.
protocol DescribedObject: HeapObject {
  var typeText: String { get }
  var formNumber: Int { get }
  var elementCount: Int { get }
}

extension Cell {
  var described: (any DescribedObject)? { heapKind == .resource ? object as? any DescribedObject : nil }
}
