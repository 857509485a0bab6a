/// A value to be written as a FlatBuffer.
///
///     let bytes = FlatValue.table([.number(4), nil, .string("a")]).encoded
enum FlatValue {
  /// A scalar of any width. It takes eight bytes, of which a reader uses the first ones.
  case number(Int)
  case string(String)
  /// The members by their indices; nil for a default.
  case table([FlatValue?])
  case tables([FlatValue])
  /// A vector of structs, whose members take eight bytes each.
  case structs([[Int]])

  /// The buffer with this root, padded to a multiple of eight bytes.
  var encoded: [UInt8] {
    var bytes: [UInt8] = [0, 0, 0, 0]
    write(to: &bytes, slot: 0)
    bytes.pad()
    return bytes
  }

  /// Puts a number into its slot. Any other value is appended, and the slot gets its offset.
  @inline(never)
  private func write(to bytes: inout [UInt8], slot: Int) {
    func begin(with word: Int) {
      bytes.replaceSubrange(slot..<slot + 4, with: [UInt8](littleEndian: bytes.count - slot, width: 4))
      bytes += [UInt8](littleEndian: word, width: 4)
    }
    func add(_ members: [FlatValue?], width: Int) {
      let first: Int = bytes.count
      bytes += [UInt8](repeating: 0, count: members.count * width)
      for (index, member) in members.enumerated() { member?.write(to: &bytes, slot: first + index * width) }
    }
    // Each object begins with four bytes, after which its members are aligned.
    bytes.pad(toRemainder: 4)
    switch self {
    case .number(let number): bytes.replaceSubrange(slot..<slot + 8, with: [UInt8](littleEndian: number, width: 8))
    case .string(let text):
      begin(with: text.utf8.count)
      bytes += Array(text.utf8) + [0]
    case .table(let members):
      let vtable: Int = bytes.count
      let sizes: [Int] = [4 + 2 * members.count, 4 + 8 * members.count]
      let offsets: [Int] = members.indices.map { members[$0] == nil ? 0 : 4 + 8 * $0 }
      for entry in sizes + offsets { bytes += [UInt8](littleEndian: entry, width: 2) }
      bytes.pad(toRemainder: 4)
      begin(with: bytes.count - vtable)
      add(members, width: 8)
    case .tables(let elements):
      begin(with: elements.count)
      add(elements, width: 4)
    case .structs(let elements):
      begin(with: elements.count)
      for number in elements.joined() { bytes += [UInt8](littleEndian: number, width: 8) }
    }
  }
}

extension [UInt8] {
  @inline(never)
  init(littleEndian number: Int, width: Int) {
    self = (0..<width).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
  }

  /// Appends zeros until the count, divided by eight, leaves this remainder.
  @inline(never)
  mutating func pad(toRemainder remainder: Int = 0) { while count % 8 != remainder { append(0) } }
}
