extension ElementType {
  /// Whether a column on disk takes values of another type: of its own category, integers as floating numbers, and
  /// numbers as decimals. Nulls without a type go everywhere.
  /// - Source: DolphinDB error code S05004.
  package func takes(_ other: ElementType) -> Bool {
    switch (category, other.category) {
    case (_, .void), (.floating, .integral), (.decimal, .integral), (.decimal, .floating): true
    case (let own, let given): own == given
    }
  }

  /// Whether a column in memory may take values of another type, if they can be converted. Temporal columns take
  /// integers, the units since the start of their type, and texts that read as their type. Numeric columns take no
  /// temporal values, except that LONG takes nanoseconds, as those of `now(true)`.
  func canHold(_ other: ElementType) -> Bool {
    isLiteral || other.category == .void || isTemporal == other.isTemporal
      || isTemporal && (other.category == .integral || other.isLiteral)
      || self == .long && (other == .nanotimestamp || other == .nanotime)
  }
}

extension Vector {
  /// The type of the first value that a column does not take; nil where it takes all. A tuple has types of its own for
  /// each value.
  package func type(refusedBy takes: (ElementType) -> Bool) -> ElementType? {
    guard let tuple = self as? AnyVector else { return takes(type) ? nil : type }
    for index in 0..<tuple.count {
      let type = tuple.withCell(index) { $0.isNull ? .void : $0.elementType }
      if !takes(type) { return type }
    }
    return nil
  }
}
