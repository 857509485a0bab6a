import WeirTables

/// An aggregate that takes the parts of its columns one after another. It serves states of a fixed size that cannot be
/// merged, and values that are tuples.
package struct Fold {
  /// The declaration of a fold.
  package struct Form: Sendable {
    /// The number of leading arguments that are columns.
    package let columnCount: Int
    /// Gets a call with valid arguments. Its columns have the types of the parts, and their rows do not count.
    package let make: @Sendable (borrowing Call) throws -> Fold
  }

  /// Takes at least one row.
  package let add: ([Vector]) throws -> Void
  package let value: () throws -> Cell

  package init(add: @escaping ([Vector]) throws -> Void, value: @escaping () throws -> Cell) {
    self.add = add
    self.value = value
  }
}
