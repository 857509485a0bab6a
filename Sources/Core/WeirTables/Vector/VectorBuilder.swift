/// Builds a vector from values that arrive one by one. The result has their common type when all are scalars (numbers
/// widen, NULL takes the type of the others); otherwise it is a tuple.
package struct VectorBuilder: ~Copyable {
  /// The values so far; nil while all were NULL.
  private var vector: Vector?
  /// `vector` while it is of fixed width, so that its own scalars are stored without a conversion, nor a reference
  /// counted.
  private var fixed: Unmanaged<FixedVector>?
  private var leadingNulls = 0
  /// Whether values of different types have made it a tuple.
  private var isMixed = false
  private let capacity: Int

  package init(capacity: Int = 0) { self.capacity = capacity }

  package var count: Int { vector?.count ?? leadingNulls }

  @inline(__always)
  package mutating func add(_ value: borrowing Cell) throws {
    if let fixed, try fixed._withUnsafeGuaranteedRef({ try $0.append(scalar: value.raw) }) { return }
    try addSlowly(value)
  }

  /// The vector: an empty tuple without values, VOID when all values were NULL.
  package consuming func finish() throws -> Vector {
    if let vector { return vector }
    return leadingNulls == 0 ? AnyVector(capacity: 0) : try Vector.repeating(.void, count: leadingNulls)
  }

  /// As `finish`, for a column of results, in which decimals and times also take their common type.
  package consuming func finishColumn() throws -> Vector {
    guard isMixed, let tuple = vector as? AnyVector else { return try finish() }
    return try Vector.assembled(scalars: tuple)
  }

  /// Appends all elements of a vector.
  package mutating func add(contentsOf other: Vector) throws {
    if vector == nil, leadingNulls == 0, other.storage != .array {
      let fresh = try other.emptyLike(capacity: max(capacity, other.count))
      adopt(fresh)
    }
    if let vector, vector.type == other.type, vector.scale == other.scale, vector.storage == other.storage {
      return try vector.append(contentsOf: other)
    }
    for index in 0..<other.count { try add(other.cell(at: index)) }
  }

  private mutating func addSlowly(_ value: borrowing Cell) throws {
    guard let present = vector else { return try start(value) }
    if present.storage == .any || value.isVoid { return try present.append(value) }
    guard value.isScalar, let type = VectorBuilder.common(present.type, value.elementType),
      !type.isDecimal || present.scale == value.scale
    else {
      return try degrade(present, value)
    }
    let widened = type == present.type ? present : try present.cast(to: type)
    try widened.append(value)
    adopt(widened)
  }

  private mutating func start(_ value: borrowing Cell) throws {
    if value.isVoid {
      leadingNulls += 1
      return
    }
    let isPlain = value.isScalar && value.elementType.category != .other
    let vector = try Vector.empty(
      isPlain ? value.elementType : .any, capacity: max(capacity, leadingNulls + 1), scale: isPlain ? value.scale : 0)
    for _ in 0..<leadingNulls { try vector.append(.void) }
    try vector.append(value)
    adopt(vector)
  }

  private mutating func degrade(_ present: Vector, _ value: borrowing Cell) throws {
    let tuple = AnyVector(capacity: max(capacity, present.count + 1))
    try tuple.append(contentsOf: present)
    tuple.push(value.copy())
    isMixed = true
    adopt(tuple)
  }

  private mutating func adopt(_ vector: Vector) {
    self.vector = vector
    fixed = (vector as? FixedVector).map { .passUnretained($0) }
  }

  /// The common type of two members of a list. Unlike in a column, decimals and times of different types have none.
  package static func common(_ left: ElementType, _ right: ElementType) -> ElementType? {
    if left == right { return left.category == .other ? nil : left }
    let isConverted = left != .void && right != .void && [left, right].contains { $0.isDecimal || $0.isTemporal }
    return isConverted ? nil : ElementType.promoted(left, right)
  }
}
