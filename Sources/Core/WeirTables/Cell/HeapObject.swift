import Synchronization

/// An object that a cell refers to. Each `HeapKind` has its class, so that common objects are reached without a dynamic
/// cast.
package protocol HeapObject: AnyObject {
  /// A copy that a later write to either side does not show in the other: what assignment makes.
  func copiedForAssignment() -> Cell
  /// What the object adds to a text: `"select " + avg`. Nil for one that cannot be joined with texts.
  var textToJoin: String? { get }
}

extension HeapObject {
  package var textToJoin: String? { nil }
}

/// A string. Shared by its cells; modified only while a single cell holds it (`Cell.appendText`).
package final class StringObject: HeapObject, @unchecked Sendable {
  package fileprivate(set) var value: String
  /// What earlier look-ups have learned about a long `value`; see `TextSurvey`. Zero for nothing.
  let survey: Atomic<UInt64> = Atomic(0)

  package init(_ value: String) { self.value = value }

  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .string, type: .string) }
}

/// A scalar of 16 bytes; immutable.
package final class WideObject: HeapObject, Sendable {
  package let value: Wide
  package let type: ElementType
  /// The scale of a DECIMAL128; 0 for every other type.
  package let scale: Int

  package init(_ value: Wide, _ type: ElementType, scale: Int = 0) {
    self.value = value
    self.type = type
    self.scale = scale
  }

  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .wide, type: type) }
}

extension Cell {
  @inline(__always) package static var stringTag: UInt64 {
    UInt64(HeapKind.string.byte) | UInt64(ElementType.string.rawValue) << 8
  }

  /// Appends the strings in `cells` to the STRING in `target` in place, so that a loop that builds a string does not
  /// copy it each time.
  ///
  /// - Throws: `.memory`, with nothing changed.
  /// - Returns: false, with nothing changed, unless `target` is the only reference to a STRING and all `cells` are
  ///   strings.
  package static func appendText(
    _ cells: UnsafeMutablePointer<Cell>, count: Int, to target: UnsafeMutablePointer<Cell>
  ) throws -> Bool {
    for index in 0..<count where cells[index].kindByte != HeapKind.string.byte { return false }
    guard holdsOwnText(target) else { return false }
    let text = target.pointee.unsafeObject(as: StringObject.self)
    try text.checkRoom(
      for: (0..<count).reduce(0) { $0 + cells[$1].unsafeObject(as: StringObject.self).value.utf8.count })
    for index in 0..<count { text.append(cells[index].unsafeObject(as: StringObject.self).value) }
    return true
  }

  /// The same with one string, given by its words.
  package static func appendText(_ other: RawCell, to target: UnsafeMutablePointer<Cell>) throws -> Bool {
    guard other.kindByte == HeapKind.string.byte, holdsOwnText(target) else { return false }
    let end = other.withObject(as: StringObject.self) { $0.value }
    try target.pointee.raw.withObject(as: StringObject.self) { text in
      try text.checkRoom(for: end.utf8.count)
      text.append(end)
    }
    return true
  }

  /// Assigns a SYMBOL or STRING in a vector or dictionary to `target`. It reuses a string object that has no other
  /// holder, so that a loop allocates none.
  /// - Returns: false, with nothing changed, for other containers, and when there is no such element.
  package static func loadText(from words: RawCell, at index: RawCell, into target: UnsafeMutablePointer<Cell>) -> Bool
  {
    guard let (values, position) = words.locate(index) else { return false }
    let element: String? = values.withObject(as: Vector.self) { vector in
      guard UInt64(bitPattern: position) < UInt64(vector.count) else { return nil }
      if vector.storage == .symbol { return unsafeDowncast(vector, to: SymbolVector.self).symbol(at: Int(position)) }
      guard vector.storage == .string, vector.type == .string else { return nil }
      return String(decoding: unsafeDowncast(vector, to: StringVector.self).bytes(at: Int(position)), as: UTF8.self)
    }
    guard let element else { return false }
    if holdsOwnText(target) {
      target.pointee.raw.withObject(as: StringObject.self) { text in
        text.value = element
        text.survey.store(0, ordering: .relaxed)
      }
    } else {
      target.pointee = .string(element)
    }
    return true
  }

  /// Whether `target` holds a STRING that has no other holder.
  @inline(__always)
  private static func holdsOwnText(_ target: UnsafeMutablePointer<Cell>) -> Bool {
    guard target.pointee.tag == stringTag else { return false }
    var reference = target.pointee.bits
    return withUnsafeMutablePointer(to: &reference) { pointer in
      // The bits are the one reference that `target` holds: rebinding them takes none. A plain `AnyObject` would be
      // opened as a generic argument, which takes one in builds without optimisation.
      pointer.withMemoryRebound(to: AnyObject?.self, capacity: 1) { isKnownUniquelyReferenced(&$0.pointee) }
    }
  }
}

extension StringObject {
  @inline(__always)
  fileprivate func append(_ end: String) {
    value.append(end)
    guard survey.load(ordering: .relaxed) != 0, end.utf8.contains(where: { $0 >= 0x80 }) else { return }
    survey.store(0, ordering: .relaxed)
  }

  /// - Throws: `.memory` when there is none for as many more bytes.
  @inline(__always)
  fileprivate func checkRoom(for more: Int) throws {
    let length = value.utf8.count
    // A text that has outgrown its room moves to one of twice the length.
    if length.leadingZeroBitCount != (length + more).leadingZeroBitCount {
      try BufferPool.checkRoom(bytes: 2 * (length + more))
    }
  }
}
