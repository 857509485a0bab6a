import WeirSyntax
import WeirTables

/// Writes the tokens and comments of a script with new blanks between them. Every line break stays.
struct LayoutWriter {
  /// A comment after the code of its line.
  private struct TrailingComment {
    /// The offset of the comment in the output.
    let offset: Int
    let oldColumn: Int
    let column: Int
    /// The number of empty lines before it.
    let paragraph: Int
  }

  private let source: [UInt8]
  private let tokens: [Token]
  private let indentation: Indentation
  private let unit: [UInt8]
  private let fixed: Set<Int>
  private var output: [UInt8] = []
  private var trailing: [TrailingComment] = []
  private var paragraph = 0

  /// Comments that have a meaning at the margin, and none elsewhere.
  private static let directives = ["//%%", "// simulate: "]

  init(_ script: ParsedScript, _ indentation: Indentation, _ unit: IndentUnit, fixed: Set<Int>) {
    source = script.source.bytes
    tokens = script.tokens
    self.indentation = indentation
    self.unit = unit.bytes
    self.fixed = fixed
  }

  /// - Parameter spaces: for each token, whether a space precedes it within its line.
  /// - Returns: the text, and the offset of each token in it.
  func write(_ spaces: [Bool]) -> (bytes: [UInt8], offsets: [Int]) {
    var writer = self
    var (offsets, end) = ([Int](), 0)
    for (index, token) in tokens.enumerated() {
      writer.writeGap(end..<Int(token.start), before: index, hasSpace: spaces[index])
      offsets.append(writer.output.count)
      end = Int(token.end)
      writer.output += source[Int(token.start)..<end]
    }
    return writer.aligningComments(offsets)
  }

  private var isAtLineStart: Bool { output.isEmpty || output[output.count - 1] == 10 }

  private mutating func indent(_ level: Int) { for _ in 0..<level { output += unit } }

  private mutating func writeGap(_ gap: Range<Int>, before index: Int, hasSpace: Bool) {
    var (position, blanksStart) = (gap.lowerBound, gap.lowerBound)
    while position < gap.upperBound {
      let byte = source[position]
      if byte == 10 {
        if isAtLineStart { paragraph += 1 }
        output.append(10)
        position += 1
        blanksStart = position
      } else if byte <= 32 || byte >= 128 {
        position += 1
      } else {
        position = writeComment(at: position, after: blanksStart, before: index)
        blanksStart = position
      }
    }
    if index == tokens.count - 1 { return }
    if isAtLineStart {
      indent(indentation.levels[index])
    } else if blanksStart > gap.lowerBound ? blanksStart < position : hasSpace {
      output.append(32)
    }
  }

  /// - Returns: the offset after the comment.
  private mutating func writeComment(at start: Int, after blanksStart: Int, before index: Int) -> Int {
    let isBlock = source[start...].starts(with: "/*".utf8)
    let end =
      (isBlock ? source[(start + 2)...].firstRange(of: "*/".utf8)?.upperBound : source[start...].firstIndex(of: 10))
      ?? source.count
    let lines = source[start..<end].split(separator: 10, omittingEmptySubsequences: false)
    let innerLines = lines.dropFirst().map { $0.drop(while: Self.isBlank) }
    let level = indentation.commentLevels[index]
    if isAtLineStart {
      // The lines of a block comment can move with it only if each has a `*` to align.
      guard innerLines.allSatisfy({ $0.first == UInt8(ascii: "*") }),
        !Self.directives.contains(where: { lines[0].starts(with: $0.utf8) })
      else {
        output += source[blanksStart..<end]
        return end
      }
      indent(level)
      output += lines[0]
      for line in innerLines {
        output.append(10)
        indent(level)
        output += [32] + line
      }
    } else {
      let isSlashed = !isBlock && source[start] == UInt8(ascii: "/")
      if blanksStart < start || isSlashed && !fixed.contains(index) {
        output.append(32)
        if !isBlock { noteTrailingComment(at: start) }
      }
      output += source[start..<end]
    }
    while Self.isBlank(output[output.count - 1]) { output.removeLast() }
    return end
  }

  private static func isBlank(_ byte: UInt8) -> Bool { byte == 32 || byte == 9 }

  // MARK: Columns of comments

  private mutating func noteTrailingComment(at start: Int) {
    trailing.append(
      TrailingComment(
        offset: output.count, oldColumn: Self.column(after: source[..<start]), column: Self.column(after: output[...]),
        paragraph: paragraph))
  }

  private static func column(after text: ArraySlice<UInt8>) -> Int {
    let line = text[(text.lastIndex(of: 10).map { $0 + 1 } ?? 0)...]
    return String(decoding: line, as: UTF8.self).unicodeScalars.reduce(0) { column, scalar in
      scalar == "\t" ? column / 4 * 4 + 4 : column + TextWidth.of(scalar)
    }
  }

  /// Successive comments of a paragraph that began in one column do so again.
  private func aligningComments(_ offsets: [Int]) -> (bytes: [UInt8], offsets: [Int]) {
    var (bytes, moved) = ([UInt8](), [Int]())
    var (rest, copied) = (trailing[...], 0)
    func copy(upTo end: Int) {
      while moved.count < offsets.count, offsets[moved.count] <= end {
        moved.append(offsets[moved.count] + bytes.count - copied)
      }
      bytes += output[copied..<end]
      copied = end
    }
    while let first = rest.first {
      let group = rest.prefix { $0.oldColumn == first.oldColumn && $0.paragraph == first.paragraph }
      let column = group.reduce(0) { max($0, $1.column) }
      for comment in group {
        copy(upTo: comment.offset)
        bytes += repeatElement(32, count: column - comment.column)
      }
      rest = rest.dropFirst(group.count)
    }
    copy(upTo: output.count)
    return (bytes, moved)
  }
}
