// The compiler copies the standard library's sort and number parser into each module, and the sort for each comparison
// as well. The declarations here shadow them in all modules that import this one, and share one compiled copy.

extension Sequence {
  /// The elements in a stable order, as the standard library returns them.
  @inlinable
  package func sorted(by isBefore: (Element, Element) throws -> Bool) rethrows -> [Element] {
    let elements = Array(self)
    guard elements.count > 1 else { return elements }
    return try stableOrder(count: elements.count) { try isBefore(elements[$0], elements[$1]) }.map { elements[$0] }
  }

  /// The same, with a copy of the sort in which the comparison is inlined: 3 KB of machine code, for sorts of rows.
  @inlinable
  package func sortedInline(by isBefore: (Element, Element) throws -> Bool) rethrows -> [Element] {
    var elements = Array(self)
    try elements.sortInline(by: isBefore)
    return elements
  }
}

extension Array {
  @inlinable
  package mutating func sort(by isBefore: (Element, Element) throws -> Bool) rethrows {
    self = try sorted(by: isBefore)
  }

  @inlinable
  package mutating func sortInline(by isBefore: (Element, Element) throws -> Bool) rethrows {
    try withUnsafeMutableBufferPointer { try $0.sort(by: isBefore) }
  }
}

/// The positions `0..<count`, sorted stably.
@usableFromInline @inline(never)
package func stableOrder(count: Int, _ isBefore: (Int, Int) throws -> Bool) rethrows -> [Int] {
  var order = ContiguousArray(0..<count)
  try withoutActuallyEscaping(isBefore) { isBefore in try order.sort(by: isBefore) }
  return Array(order)
}

extension Int {
  @inline(never)
  package init?(_ text: String) { self.init(text, radix: 10) }

  @inline(never)
  package init?(_ text: Substring) { self.init(text, radix: 10) }
}
