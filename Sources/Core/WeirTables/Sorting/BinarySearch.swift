extension RandomAccessCollection where Index == Int {
  /// Binary search: the index of the first element for which `isBefore` is false, or `endIndex`.
  ///
  ///     [10, 20, 30].partitionPoint(where: { $0 < 25 })  // 2
  ///
  /// It is no overload of `firstIndex`, which a trailing closure would choose by mistake.
  ///
  /// - Precondition: the elements for which `isBefore` is true come first.
  @inlinable
  package func partitionPoint(where isBefore: (Element) -> Bool) -> Int {
    var low = startIndex
    var high = endIndex
    while low < high {
      let middle = (low + high) / 2
      if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
