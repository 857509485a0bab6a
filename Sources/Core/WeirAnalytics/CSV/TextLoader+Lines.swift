extension TextLoader {
  /// The line of the file on which a loaded row begins. Takes O(`row`), so it is for errors only.
  package func line(ofRow row: Int) -> Int {
    var remaining = row
    for (index, piece) in pieces.enumerated() {
      let scanner = FieldScanner(format, piece)
      var position = piece.start
      while position < piece.end, let (fields, next) = scanner.record(at: position) {
        let isSkipped: Bool = fields.count == 1 || !format.keepsEmptyRecords
        if fields.usedCount > 0 || fields.contains(where: \.isQuoted) || !isSkipped { remaining -= 1 }
        if remaining < 0 { return line(of: position, index) }
        position = next
      }
    }
    return linesBefore + row + 1
  }
}

extension TextPart {
  /// Whether it has no bytes, as in a file with only a header.
  package var isEmpty: Bool { start >= end }
}
