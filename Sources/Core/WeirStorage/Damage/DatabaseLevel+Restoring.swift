import WeirTables

extension DatabaseLevel {
  /// Adds the value or the range that the name of a partition's directory stands for.
  /// - Returns: nil if the name does not tell it, as when a long string was shortened.
  func restoring(_ label: String) throws -> DatabaseLevel? {
    if scheme.kind == .value {
      let level: DatabaseLevel = try adding(try values(of: [label[...]]))
      return level.place(of: label) == nil ? nil : level
    }
    guard scheme.kind == .range else { return nil }
    // The borders may have the separator in them.
    for cut in label.indices where label[cut] == "_" {
      let ends: Vector = try values(of: [label[..<cut], label[cut...].dropFirst()])
      guard !ends.hasNull else { continue }
      let borders: Vector = try scheme.given.gather(Array(0..<scheme.given.count))
      for end in 0..<2 where !(0..<borders.count).contains(where: { borders.text(at: $0) == ends.text(at: end) }) {
        try borders.append(ends.cell(at: end))
      }
      let level: DatabaseLevel = DatabaseLevel(try PartitionScheme(.range, try SortKernel.sorted(borders)))
      if level.place(of: label) != nil { return level }
    }
    return nil
  }

  private func values(of words: [Substring]) throws -> Vector {
    let type: ElementType = scheme.given.type
    let texts: [String] = words.map { word in
      var rest: Substring = PathWord.decoded(String(word))[...]
      guard type.isTemporal else { return String(rest) }
      // Any time of the type shows where the signs between the digits belong.
      return String(Cell.integer(0, type).text.compactMap { $0 == "." || $0 == ":" ? $0 : rest.popFirst() })
    }
    return try StringVector(texts).cast(to: type, scale: scheme.given.scale)
  }
}
