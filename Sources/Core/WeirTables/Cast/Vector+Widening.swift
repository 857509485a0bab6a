import CKernels

extension Vector {
  /// The vector in a type that also holds some later values. It keeps its own type unless one of them would change.
  ///
  ///     try integers.widened(toHold: [0.25])  // DOUBLE
  ///
  /// - Throws: a refusal if numbers or times have no type that holds them all.
  package func widened(toHold later: Vector) throws -> Vector {
    if let lists = self as? ArrayVector, let others = later as? ArrayVector {
      let values: Vector = try lists.values.widened(toHold: others.values)
      return values === lists.values ? self : try lists.cast(to: values.type, scale: values.scale)
    }
    let areNumbers: Bool = [type, later.type].allSatisfy { $0.isNumeric || $0.isDecimal }
    guard areNumbers || type.isTemporal && later.type.isTemporal, !storage.isNested, !later.storage.isNested,
      try !later.fits(type, scale)
    else { return self }
    if let common = try? JoinKeys.commonType(self, later), try fits(common.type, common.scale),
      try later.fits(common.type, common.scale)
    {
      return try cast(to: common.type, scale: common.scale)
    }
    throw KernelError(
      refusing: .firstType, "no type holds both these \(type.name) values and these \(later.type.name) values",
      spelling: "convert both to one type, as with `\(type.name.lowercased())`")
  }

  /// - Precondition: the vector is of BOOL.
  package var hasTrue: Bool { withExtendedLifetime(self) { weir_count_true(pointer(), count) } > 0 }

  /// Whether all values come back unchanged from another type.
  private func fits(_ other: ElementType, _ otherScale: Int) throws -> Bool {
    guard other != type || otherScale != scale else { return true }
    do {
      let returned: Vector = try cast(to: other, scale: otherScale).cast(to: type, scale: scale)
      return try OperatorKernel.apply(.notEqual, .vector(returned), .vector(self)).vector?.hasTrue == false
    } catch let error as KernelError where error.kind != .interrupted && error.kind != .memory {
      return false
    }
  }
}
