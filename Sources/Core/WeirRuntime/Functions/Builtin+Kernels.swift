import WeirTables

extension Builtin {
  /// Whether an aggregate runs its kernel for all groups or windows. Only a kernel gives an array vector, or keeps the
  /// type SYMBOL, so it is no shortcut for those results.
  package func takesKernel(for columns: @autoclosure () throws -> [Vector]) rethrows -> Bool {
    try Shortcut.groupedEvaluation.isOn || groupList != nil || columns().contains { $0.type == .symbol }
  }
}
