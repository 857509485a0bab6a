import WeirHost

// An arena never frees a string, so a vector that uses only a small part of its arena copies that part into a new one.
// The old arena goes with its last vector. A vector reviews its arena at three occasions:
//
// 1. Before it adds strings, if the arena has grown enough since the last review to pay for this one.
// 2. After it has lost rows.
// 3. When it is a small part of another vector, and a variable, a tuple, a dictionary or a function keeps it.
//
// Readers of earlier snapshots keep the old arena, and so see no change.
extension StringVector {
  /// The bytes of the strings. A string counts once for each row that refers to it.
  var usedByteCount: Int {
    let source = pointer(UInt64.self)
    var total = 0
    for row in 0..<count { total &+= StringReference(bits: source[row]).length }
    return total
  }

  /// The largest arena in which this vector stays. A copy takes time for each byte and for each row, so unused bytes in
  /// proportion to both have to pay for it.
  private func arenaBytesMax(using byteCount: Int) -> Int { 2 * byteCount + 16 * count + StringArena.spareBytes }

  /// Moves to a new arena if most of the present one is unused. Without the memory for that, or after an interruption,
  /// the vector stays as it is: a table relies on writes to its own columns not failing.
  @inline(never)
  func reviewArena() {
    let present: Int = arena.byteCount
    let bytesMax: Int = arenaBytesMax(using: present > arenaBytesMax(using: 0) ? usedByteCount : 0)
    if present > bytesMax, let compacted = try? compacted() { become(compacted) }
    // A vector that stays close to the limit would otherwise review its arena for each string.
    arena.reviewByteCount.store(max(bytesMax, arena.byteCount + arena.byteCount / 4), ordering: .relaxed)
  }

  private func compacted() throws -> StringVector {
    let result = StringVector(type, references: try FixedVector(.long, count: count), arena: StringArena())
    try copy(0..<count, into: result.arena, references: result.pointer(UInt64.self))
    return result
  }

  /// Whether the vector probably uses little of its arena, and has so few rows that a copy costs much less than the
  /// source did. Each assignment asks this, so it reads only a sample of the rows.
  var isSmallPartOfArena: Bool {
    let present: Int = arena.byteCount
    guard present > arenaBytesMax(using: 0), count <= max(1024, present / 1024) else { return false }
    let (source, step) = (pointer(UInt64.self), count / 16 + 1)
    let sampled: Int = stride(from: 0, to: count, by: step).reduce(0) { $0 + StringReference(bits: source[$1]).length }
    return present > arenaBytesMax(using: sampled * step)
  }

  /// The bytes of the strings that a variable with this vector keeps in memory.
  var keptByteCount: Int { isSmallPartOfArena ? min(usedByteCount, arena.byteCount) : arena.byteCount }
}

extension Cell {
  /// Lets a value that is about to be kept free the strings of the larger value from which it was selected. A value
  /// with other references stays as it is, because other threads may read it.
  @inline(__always)
  package borrowing func freeStringsOfSource() {
    guard kindByte == HeapKind.vector.byte || kindByte == HeapKind.table.byte, !isSharedObject else { return }
    if kindByte == HeapKind.table.byte { return raw.withObject(as: Table.self) { $0.freeStringsOfSource() } }
    raw.withObject(as: Vector.self) { if $0.keepsStringsOfSource { $0.freeUnusedStrings() } }
  }
}

extension Table {
  /// Lets a table that is about to be kept free the strings of the larger one from which it was selected.
  /// - Precondition: the calling task is not inside of a read or a write of this table.
  package func freeStringsOfSource() {
    guard !isOneObject, readInPlace({ $0.columns.contains { $0.keepsStringsOfSource } }) == true else { return }
    replaceColumnsInPlace { column in
      guard column.keepsStringsOfSource else { return }
      column = column.sharingHeader()
      column.freeUnusedStrings()
    }
  }
}
