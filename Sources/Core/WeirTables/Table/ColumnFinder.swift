/// Finds columns by name: an exact match, else the first one that ignores case.
///
/// The first look-ups scan the names. Later ones use hash tables, so that naming all of n columns takes O(n).
package struct ColumnFinder {
  package private(set) var names: [String]
  private var scansLeft = 16
  private var exact: [String: Int] = [:]
  private var lowercased: [String: Int]?

  package init(_ names: [String]) { self.names = names }

  /// Adds a column after the others.
  package mutating func append(_ name: String) {
    if !exact.isEmpty, exact[name] == nil { exact[name] = names.count }
    if lowercased != nil, case let small = name.lowercased(), lowercased?[small] == nil {
      lowercased?[small] = names.count
    }
    names.append(name)
  }

  package mutating func index(of name: String) -> Int? {
    guard scansLeft == 0 else {
      scansLeft -= 1
      return ColumnFinder.scan(names, for: name)
    }
    if exact.isEmpty { exact = ColumnFinder.firstIndices(names) }
    if let index = exact[name] { return index }
    if lowercased == nil { lowercased = ColumnFinder.firstIndices(names.map { $0.lowercased() }) }
    return lowercased?[name.lowercased()]
  }

  /// The index of a column that has to exist.
  package mutating func existingIndex(of name: String) -> Int? {
    index(of: name) ?? ColumnFinder.matrixColumn(name, among: names)
  }

  /// The index of `C0` for the name `col0`. Releases of DolphinDB differ in which of these names `table` gives to the
  /// columns of a matrix.
  package static func matrixColumn(_ name: String, among names: [String]) -> Int? {
    guard name.hasPrefix("col"), let number = UInt(name.dropFirst(3)) else { return nil }
    return names.firstIndex(of: "C\(number)")
  }

  private static func firstIndices(_ names: [String]) -> [String: Int] {
    Dictionary(zip(names, 0...)) { first, _ in first }
  }

  /// One look-up without hash tables.
  @inline(__always)
  static func scan(_ names: [String], for name: String) -> Int? {
    names.firstIndex(of: name) ?? scanIgnoringCase(names, for: name)
  }

  private static func scanIgnoringCase(_ names: [String], for name: String) -> Int? {
    let lowered = name.lowercased()
    let last = lowered.utf8.last ?? 0
    return names.firstIndex { other in
      // Most names differ in their last ASCII character, which saves making a lowercased copy.
      let own = other.utf8.withContiguousStorageIfAvailable { $0.last ?? 0 } ?? 0x80
      if own | last < 0x80, own | 0x20 != last | 0x20 { return false }
      return other.lowercased() == lowered
    }
  }
}
