import WeirLog

/// Saves and restores the rows in the state of a stream.
///
/// Up to format 6, different expressions with one `seriesLabel` shared an input. Such a stream has more inputs than
/// the rows that those releases saved, so these rows are widened. The rows that it saves itself follow a mark. The
/// rows of all other streams are saved as they are.
struct SavedRowLayout {
  /// The value of an input in a row that lacks it.
  enum Filler {
    case copy(of: Int)
    case word(Word)
  }

  /// The inputs that format 6 lacked, in ascending order.
  private var added: [(input: Int, filler: Filler)] = []

  /// A row begins with its time, which is never null.
  private static let widenedMark = Word.min

  mutating func add(_ input: Int, _ filler: Filler) {
    precondition(input > added.last?.input ?? -1)
    added.append((input, filler))
  }

  func save(_ rows: [Word], _ encoder: inout ByteEncoder) {
    encoder.add(words: added.isEmpty ? rows : [Self.widenedMark] + rows)
  }

  /// - Parameter width: the words of a row, with its stamp and all inputs.
  func restore(_ decoder: inout ByteDecoder, width: Int) throws -> [Word] {
    let saved = try decoder.words()
    guard !added.isEmpty else { return saved }
    if saved.first == Self.widenedMark { return Array(saved.dropFirst()) }
    let formerWidth = width - added.count
    var rows: [Word] = []
    for start in stride(from: 0, through: saved.count - formerWidth, by: formerWidth) {
      let firstInput = rows.count + RowStamp.wordCount
      rows += saved[start..<start + formerWidth]
      for (input, filler) in added {
        switch filler {
        case .copy(let twin): rows.insert(rows[firstInput + twin], at: firstInput + input)
        case .word(let word): rows.insert(word, at: firstInput + input)
        }
      }
    }
    return rows
  }
}
