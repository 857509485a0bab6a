/// An incremental function over rows that arrive in batches, with a state per group.
///
/// Each group's state starts at its first row. The borders of batches and the rows of other groups do not change a bit
/// of the result: it equals the function of all rows of the group at once.
package final class RunningFunction {
  /// Takes one row of a group, and gives its value.
  package typealias RowStep = (_ group: Int) throws -> Cell

  /// Processes a batch: gives one value per row and updates the states. When it throws, see `isAtomic`.
  package let step: (_ columns: [Vector], _ rows: BatchGroups) throws -> Vector
  /// Prepares `step` for single rows, which the caller writes in place into `columns`, of one element each. Nil for a
  /// function that takes batches only.
  package let rowStep: ((_ columns: [Vector]) throws -> RowStep)?
  /// For a function with several values per row: how many columns the tuple has that `step` gives.
  package let partCount: Int?
  /// Throws what `step` would throw for a batch, and changes nothing.
  package let check: (_ columns: [Vector], _ rows: BatchGroups) throws -> Void
  /// Whether it takes all rows, whatever their values are, and runs nothing of a script: so it may run beside others.
  package let isPlain: Bool
  /// Removes the state of a group: its next row counts as the first.
  package let remove: (_ group: Int) -> Void
  /// The states of all groups as columns, for a snapshot on disk. Their lengths may differ.
  package let encode: () throws -> [Vector]
  /// Restores the states that `encode` gave for an equal function.
  /// - Throws: `.io` for columns that are not such states.
  package let decode: (_ columns: [Vector]) throws -> Void
  /// Whether the states are unchanged when `step` throws. A function of several parts may have updated some of them.
  package let isAtomic: Bool

  package init(
    partCount: Int? = nil, isAtomic: Bool = true,
    step: @escaping (_ columns: [Vector], _ rows: BatchGroups) throws -> Vector,
    rowStep: ((_ columns: [Vector]) throws -> RowStep)? = nil,
    check: @escaping (_ columns: [Vector], _ rows: BatchGroups) throws -> Void = { _, _ in }, isPlain: Bool = false,
    remove: @escaping (_ group: Int) -> Void, encode: @escaping () throws -> [Vector],
    decode: @escaping (_ columns: [Vector]) throws -> Void
  ) {
    self.partCount = partCount
    self.isAtomic = isAtomic
    self.step = step
    self.rowStep = rowStep
    self.check = check
    self.isPlain = isPlain
    self.remove = remove
    self.encode = encode
    self.decode = decode
  }

  package static let misfit = KernelError.value("a saved state is that of another function or window")
  package static let damaged = KernelError(.io, "the saved state of a function is damaged")
}
