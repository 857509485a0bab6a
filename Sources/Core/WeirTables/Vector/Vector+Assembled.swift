// The one rule for the type of results that are put together from groups, windows, columns or partitions. It does not
// depend on their order.
extension Vector {
  /// Concatenates results in their common type. A decimal type or DATETIME is widened until every value fits.
  ///
  /// Without a common type, strings make the result STRING, and times keep their type beside numbers.
  /// - Precondition: there is a part.
  /// - Throws: `.type` for a value that this type cannot hold.
  package static func assembled(_ results: [Vector]) throws -> Vector {
    let parts: [Vector] = try results.map { try ($0 as? AnyVector).map(assembled(scalars:)) ?? $0 }
    let typed: [Vector] = parts.filter { part in
      part.storage == .any ? !(0..<part.count).allSatisfy { part.cell(at: $0).isVoid } : part.type != .void
    }
    func concatenated(_ empty: Vector) throws -> Vector {
      try empty.reserve(parts.reduce(0) { $0 + $1.count })
      for part in parts { try empty.append(contentsOf: part) }
      return empty
    }
    let areLists: Bool = !typed.isEmpty && typed.allSatisfy { $0.storage == .array }
    guard let first = typed.first, areLists || !typed.contains(where: \.storage.isNested) else {
      let tuple: AnyVector = AnyVector(capacity: 0)
      tuple.isColumnar = parts.contains { ($0 as? AnyVector)?.isColumnar == true || $0.storage == .array }
      return try concatenated(tuple)
    }
    let types: [ElementType] = typed.map(\.type)
    let type: ElementType =
      types.reduce(first.type as ElementType?) { common, own in common.flatMap { ElementType.promoted($0, own) } }
      ?? (types.contains(where: \.isLiteral)
        ? .string : types.filter { !$0.isNumeric }.max { $0.rawValue < $1.rawValue })
      ?? first.type
    let isMixed: Bool = types.allSatisfy(\.hasDate) && types.contains { $0 != type }
    return try widening(type, scale: typed.map(\.scale).max() ?? 0, isMixed: isMixed) { type, scale in
      try concatenated(areLists ? ArrayVector(type, scale: scale) : Vector.empty(type, scale: scale))
    }
  }

  /// Scalars in their common type, by the same rule. A tuple without a common type, or of only NULL, stays as it is.
  package static func assembled(scalars: AnyVector) throws -> Vector {
    var type: ElementType = .void
    var scale: Int = 0
    var isMixed: Bool = false
    for index in 0..<scalars.count {
      let (own, digits): (ElementType, Int) = scalars.withCell(index) {
        ($0.isScalar ? $0.elementType : .any, $0.scale)
      }
      guard own == .void || own.category != .other, let common = ElementType.promoted(type, own) else { return scalars }
      if type != .void, own != .void, own != type { isMixed = true }
      type = common
      scale = Swift.max(scale, digits)
    }
    guard type != .void else { return scalars }
    return try widening(type, scale: scale, isMixed: isMixed) { type, scale in
      let result: Vector = try Vector.empty(type, capacity: scalars.count, scale: scale)
      for index in 0..<scalars.count { try scalars.withCell(index) { try result.append($0) } }
      return result
    }
  }

  private static func widening(
    _ type: ElementType, scale: Int, isMixed: Bool, _ make: (ElementType, _ scale: Int) throws -> Vector
  ) throws -> Vector {
    if type.isDecimal { return try DecimalElements.widening(from: type) { try make($0, scale) } }
    guard type == .datetime, isMixed else { return try make(type, 0) }
    // A DATE may lie beyond the year 2038.
    let wide: Vector = try make(.timestamp, 0)
    let times: Vector = (wide as? ArrayVector)?.values ?? wide
    let limit: Int64 = Int64(Int32.max) * 1000
    let fits: Bool = (0..<times.count).allSatisfy {
      times.isNull(at: $0) || abs(times.pointer(Int64.self)[$0]) <= limit
    }
    return fits ? try make(type, 0) : wide
  }
}
