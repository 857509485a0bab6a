extension Cell {
  /// Converts every element to `type`; the form, labels and keys stay.
  /// - Throws: `.type` when an element cannot be converted.
  package func cast(to type: ElementType, scale: Int = 0) throws -> Cell {
    switch heapKind {
    case nil, .string, .wide: return try castScalar(to: type, scale: scale)
    case .vector:
      let vector = unsafeObject(as: Vector.self)
      // A list that was made element by element: its scalars become a vector.
      if let tuple = vector as? AnyVector, type != .any,
        !(0..<tuple.count).contains(where: { !tuple.withCell($0) { $0.isScalar } })
      {
        return .vector(try tuple.cast(to: type, scale: scale))
      }
      return .vector(try vector.castMembers(to: type, scale: scale))
    case .pair: return .pair(PairObject(try unsafeObject(as: PairObject.self).elements.cast(to: type, scale: scale)))
    case .matrix:
      let matrix = unsafeObject(as: MatrixObject.self)
      return .matrix(try matrix.withValues(try matrix.values.cast(to: type, scale: scale)))
    case .set: return .set(try SetObject(try unsafeObject(as: SetObject.self).elements.cast(to: type, scale: scale)))
    case .dictionary:
      let dictionary = unsafeObject(as: DictionaryObject.self)
      let values = try dictionary.values.castMembers(to: type, scale: scale)
      return .dictionary(
        try DictionaryObject(keys: try dictionary.keys, values: values, isOrdered: dictionary.isOrdered))
    case .table:
      return .table(try NonKeyColumns(unsafeObject(as: Table.self)).map { try $1.castMembers(to: type, scale: scale) })
    default: throw KernelError.type("a \(elementType.name) cannot be converted to \(type.name)")
    }
  }
}

extension Vector {
  /// As `cast`; in a tuple or array vector each member is converted.
  package final func castMembers(to type: ElementType, scale: Int = 0) throws -> Vector {
    if let rows = self as? ArrayVector {
      return ArrayVector(offsets: rows.offsets, values: try rows.values.cast(to: type, scale: scale))
    }
    guard let tuple = self as? AnyVector, type != .any else { return try cast(to: type, scale: scale) }
    let result = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count {
      try ValueWalk.check()
      let member = tuple.cell(at: index)
      result.push(
        try member.vector.map { .vector(try $0.castMembers(to: type, scale: scale)) }
          ?? member.cast(to: type, scale: scale))
    }
    result.isColumnar = tuple.isColumnar
    return result
  }
}
