import WeirTables

// The results of a user's function have the type VOID until real rows come, and may change their type later.
extension Vector {
  /// This vector if it can hold the values of `other`, else a copy of a type that can.
  func widened(for other: Vector) throws -> Vector {
    guard type != other.type, other.type != .void else { return self }
    if type == .void { return try other.growableNulls(count) }
    guard type.category == .integral || type == .bool, other.type.isNumeric, storage != .array else { return self }
    let isWider = other.type.category != .integral || other.storage.width > storage.width
    return isWider ? try other.emptyLike(capacity: 0).followed(by: self) : self
  }

  /// A growable vector of this type with `count` nulls.
  private func growableNulls(_ count: Int) throws -> Vector { try emptyLike(capacity: 0).followed(by: nulls(count)) }
}
