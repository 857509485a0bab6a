/// Reads FlatBuffers. Each function gives nil for a position outside of the bytes.
struct FlatBuffer {
  let bytes: ArraySlice<UInt8>

  func number(at position: Int, width: Int) -> Int? {
    guard position >= 0, position + width <= bytes.count else { return nil }
    return bytes.dropFirst(position).prefix(width).reversed().reduce(0) { $0 << 8 | Int($1) }
  }

  /// The position that the offset at `position` refers to.
  func target(of position: Int) -> Int? { number(at: position, width: 4).map { position + $0 } }

  /// The position of a member of a table; nil when it has its default.
  func member(_ index: Int, of table: Int) -> Int? {
    guard let distance = number(at: table, width: 4) else { return nil }
    let offsets = table - Int(Int32(truncatingIfNeeded: distance))
    guard let size = number(at: offsets, width: 2), 4 + 2 * index < size,
      let offset = number(at: offsets + 4 + 2 * index, width: 2), offset != 0
    else { return nil }
    return table + offset
  }

  func object(_ index: Int, of table: Int) -> Int? { member(index, of: table).flatMap(target) }

  /// A member that is a number; nil when it has its default.
  func scalar(_ index: Int, of table: Int, width: Int) -> Int? {
    member(index, of: table).flatMap { number(at: $0, width: width) }
  }

  /// The positions of the elements of a member that is a vector, without those beyond the bytes.
  func elements(_ index: Int, of table: Int, width: Int) -> [Int] {
    guard let list = object(index, of: table), let count = number(at: list, width: 4) else { return [] }
    return (0..<min(count, (bytes.count - list - 4) / width)).map { list + 4 + $0 * width }
  }

  func string(at position: Int) -> String? {
    number(at: position, width: 4).map { String(decoding: bytes.dropFirst(position + 4).prefix($0), as: UTF8.self) }
  }
}
