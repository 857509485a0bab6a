import CKernels
import WeirHost

extension Vector {
  /// The elements of several vectors of one type; the only one itself.
  /// - Precondition: there is at least one.
  package static func concatenated(_ parts: [Vector]) throws -> Vector {
    guard parts.count > 1 else { return parts[0] }
    let count = parts.reduce(0) { $0 + $1.count }
    let all: Vector
    if let first = parts[0] as? StringVector, parts.allSatisfy({ ($0 as? StringVector)?.arena === first.arena }) {
      // Only the references are copied.
      all = StringVector(first.type, references: try FixedVector(.long, count: 0, capacity: count), arena: first.arena)
    } else {
      all = try parts[0].emptyLike(capacity: count)
    }
    for part in parts { try all.append(contentsOf: part) }
    return all
  }

  /// Concatenates columns of STRING that each have a `textDictionary`, and merges these dictionaries.
  /// - Returns: nil unless all have one, with far fewer strings than there are rows.
  package static func concatenatedInDictionary(_ parts: [Vector], _ threads: any Threads) throws -> Vector? {
    let dictionaries: [TextDictionary] = parts.compactMap { $0.textDictionary }
    let count: Int = parts.reduce(0) { $0 + $1.count }
    guard dictionaries.count == parts.count, dictionaries.reduce(0, { $0 + $1.count }) * 4 <= count,
      let merged = try concatenated(dictionaries.map { $0.texts }).inTextDictionary(threads) as? StringVector
    else { return nil }
    let references = try FixedVector(.long, count: count)
    var source: UnsafeMutablePointer<UInt64> = merged.pointer(UInt64.self)
    var target: UnsafeMutablePointer<UInt64> = references.pointer(UInt64.self)
    for (part, dictionary) in zip(parts, dictionaries) {
      guard let strings = part as? StringVector, let codes = try dictionary.codes(of: strings, threads) else {
        return nil
      }
      withExtendedLifetime(codes) { weir_pick_8(source, codes.pointer(Int32.self), codes.count, target) }
      source += dictionary.count
      target += codes.count
    }
    return withExtendedLifetime(merged) { StringVector(.string, references: references, arena: merged.arena) }
  }

  /// Reads the parts of a column and concatenates them, on several threads.
  /// - Parameters:
  ///   - shape: has the type of the result.
  ///   - counts: the number of elements of each part.
  ///   - read: returns the part with an index. It is called once for each, on any thread.
  /// - Throws: the error of the first part that fails.
  package static func concatenated(
    like shape: Vector, counts: [Int], _ threads: any Threads, read: (Int) throws -> Vector
  ) throws -> Vector {
    let starts = counts.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1) }
    guard RowBlocks.canJoin(shape) else {
      // Symbols get their codes in the order of the parts. Lists may be large, so only one part of them is held.
      let parts =
        shape.storage == .symbol && threads.parallelism > 1 ? try threads.mapParallel(counts.count, read) : nil
      let all = try shape.emptyLike(capacity: starts[counts.count])
      for index in counts.indices {
        try all.append(contentsOf: parts?[index] ?? read(index))
        try Interruption.check()
      }
      return all
    }
    let arena = shape.storage == .string ? StringArena() : nil
    let elements = try FixedVector(arena == nil ? shape.type : .long, count: starts[counts.count], scale: shape.scale)
    try threads.forEachParallel(counts.count) { index in
      try Interruption.check()
      var part = try read(index)
      guard part.count == counts[index] else {
        throw KernelError.shape("a part of a column has \(part.count) rows instead of \(counts[index])")
      }
      if !part.isLike(shape, count: part.count) {
        let converted = try shape.emptyLike(capacity: part.count)
        try converted.append(contentsOf: part)
        part = converted
      }
      try RowBlocks.store(part, at: elements.raw + starts[index] * elements.storage.width, arena)
    }
    return arena.map { StringVector(shape.type, references: elements, arena: $0) } ?? elements
  }
}
