import CKernels

extension Vector {
  /// The rows whose elements differ from those of `other`, ascending.
  /// - Returns: nil when there are more than `most`, or when the comparison would have to read every string.
  package func rows(differingFrom other: Vector, most: Int = .max) -> [Int]? {
    guard type == other.type, storage == other.storage, scale == other.scale, count == other.count else { return nil }
    switch (self, other) {
    case (let own as SymbolVector, let other as SymbolVector):
      guard own.dictionary === other.dictionary else { return nil }
    case (let own as StringVector, let other as StringVector): guard own.arena === other.arena else { return nil }
    case (is FixedVector, is FixedVector): break
    default: return nil
    }
    // Equal codes and references are equal texts.
    let width = storage == .string ? 8 : storage == .symbol ? 4 : storage.width
    return withExtendedLifetime((self, other)) {
      var rows: [Int] = []
      for row in 0..<count where memcmp(raw + row * width, other.raw + row * width, width) != 0 {
        guard rows.count < most else { return nil }
        rows.append(row)
      }
      return rows
    }
  }
}
