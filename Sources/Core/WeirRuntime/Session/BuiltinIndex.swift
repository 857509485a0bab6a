import WeirTables

/// A hash index from the names and aliases of built-ins to their positions: open addressing, linear probing.
///
/// Every start builds it. A `Dictionary` takes several times as long, because it makes and hashes a string for each
/// name; this index hashes the bytes of the signatures.
struct BuiltinIndex: Sendable {
  private struct Entry {
    /// The position of the declaration; -1 in an empty slot.
    var position: Int32 = -1
    /// The index of an alias; -1 for the name.
    var alias: Int32 = -1
  }

  private let declarations: [Builtin]
  private var slots: [Entry]

  /// A later declaration replaces an earlier one of the same name.
  init(_ declarations: [Builtin]) {
    self.declarations = declarations
    let count = declarations.reduce(0) { $0 + 1 + $1.aliases.count }
    slots = Array(repeating: Entry(), count: 2 << (Int.bitWidth - count.leadingZeroBitCount))
    for position in declarations.indices {
      for alias in -1..<declarations[position].aliases.count {
        let entry = Entry(position: Int32(position), alias: Int32(alias))
        let index = withName(of: entry, slot(of:))
        slots[index] = entry
      }
    }
  }

  subscript(name: String) -> Int? {
    var name = name
    let position = slots[name.withUTF8(slot(of:))].position
    return position < 0 ? nil : Int(position)
  }

  var names: [String] {
    slots.filter { $0.position >= 0 }.map { withName(of: $0) { String(decoding: $0, as: UTF8.self) } }
  }

  /// The slot that has `name`, or the empty one where it belongs.
  private func slot(of name: TextBytes) -> Int {
    var slot = Int(truncatingIfNeeded: KeyHash.hash(name)) & (slots.count - 1)
    while slots[slot].position >= 0, !withName(of: slots[slot], { $0.elementsEqual(name) }) {
      slot = (slot + 1) & (slots.count - 1)
    }
    return slot
  }

  private func withName<Result>(of entry: Entry, _ body: (TextBytes) -> Result) -> Result {
    let declaration = declarations[Int(entry.position)]
    var text = entry.alias < 0 ? declaration.signature : declaration.aliases[Int(entry.alias)]
    return text.withUTF8 { body(TextBytes(rebasing: $0.prefix { $0 != UInt8(ascii: "(") })) }
  }
}
