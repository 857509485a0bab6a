import WeirTables

/// Cuts text into chunks of limited length, where possible at separators.
///
/// - Source: the documentation of `recursiveSplitText`; LangChain, `RecursiveCharacterTextSplitter`.
package struct TextChunks {
  private let lengthMax: Int
  /// The most characters that a chunk repeats of the one before.
  private let overlapMax: Int
  private let keepsSeparators: Bool
  private var chunks: [String] = []

  /// - Parameters:
  ///   - separators: tried in turn on what is too long; an empty one, or none, cuts between any two characters.
  ///   - keepsSeparators: at the beginning of the text behind them.
  /// - Throws: `.interrupted`.
  package static func split(
    _ text: String, lengthMax: Int, overlapMax: Int, separators: [String], keepsSeparators: Bool
  ) throws -> [String] {
    var chunks = TextChunks(lengthMax: lengthMax, overlapMax: overlapMax, keepsSeparators: keepsSeparators)
    try chunks.add(text[...], separators[...])
    return chunks.chunks
  }

  private init(lengthMax: Int, overlapMax: Int, keepsSeparators: Bool) {
    (self.lengthMax, self.overlapMax, self.keepsSeparators) = (lengthMax, overlapMax, keepsSeparators)
  }

  private typealias Piece = (text: Substring, length: Int)

  private mutating func add(_ text: Substring, _ separators: ArraySlice<String>) throws {
    let place = separators.firstIndex { $0.isEmpty || contains(text, $0) }
    let separator = place.map { separators[$0] } ?? ""
    let rest = place.map { separators[($0 + 1)...] } ?? []
    var fitting: [Piece] = []
    let glue = keepsSeparators ? "" : separator
    for piece in pieces(text, separator) {
      try Interruption.check()
      let length = piece.count
      if length <= lengthMax {
        fitting.append((piece, length))
      } else {
        merge(fitting, glue)
        fitting = []
        try add(piece, rest)
      }
    }
    merge(fitting, glue)
  }

  private func contains(_ text: Substring, _ part: String) -> Bool {
    next(part, in: text, from: text.startIndex) != nil
  }

  private func next(_ part: String, in text: Substring, from start: Substring.Index) -> Range<Substring.Index>? {
    guard let first = part.first else { return nil }
    var place = start
    while let found = text[place...].firstIndex(of: first) {
      if text[found...].starts(with: part) { return found..<text.index(found, offsetBy: part.count) }
      place = text.index(after: found)
    }
    return nil
  }

  /// The text between separators; with the separator before it, if these are kept. None is empty.
  private func pieces(_ text: Substring, _ separator: String) -> [Substring] {
    guard !separator.isEmpty else { return text.indices.map { text[$0...$0] } }
    var pieces: [Substring] = []
    var (start, search) = (text.startIndex, text.startIndex)
    while let found = next(separator, in: text, from: search) {
      pieces.append(text[start..<found.lowerBound])
      search = found.upperBound
      start = keepsSeparators ? found.lowerBound : search
    }
    return (pieces + [text[start...]]).filter { !$0.isEmpty }
  }

  /// Joins pieces to chunks that are as long as allowed. Each chunk begins with the last pieces of the one before.
  private mutating func merge(_ pieces: [Piece], _ glue: String) {
    let glueLength = glue.count
    var current: ArraySlice<Piece> = []
    var length = 0
    /// The length with one more piece behind those that are there.
    func grown(by piece: Piece) -> Int { length + piece.length + (current.isEmpty ? 0 : glueLength) }
    for piece in pieces {
      if grown(by: piece) > lengthMax, !current.isEmpty {
        chunks.append(current.map(\.text).joined(separator: glue))
        while let first = current.first, length > overlapMax || grown(by: piece) > lengthMax {
          length -= first.length + (current.count > 1 ? glueLength : 0)
          current.removeFirst()
        }
      }
      length = grown(by: piece)
      current.append(piece)
    }
    if !current.isEmpty { chunks.append(current.map(\.text).joined(separator: glue)) }
  }
}
