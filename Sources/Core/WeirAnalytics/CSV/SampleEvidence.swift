import WeirTables

/// The cells of a column's sample that a notice can name.
struct SampleEvidence {
  struct Example {
    /// The address of the cell. It only serves to find the line, and may outlive the text.
    let address: UInt
    let text: String
    /// The file and line, for a cell whose file is no longer open.
    fileprivate(set) var location: String?

    private static let bytesMax = 60

    init(_ field: TextField) {
      address = UInt(bitPattern: field.start)
      let bytes = field.trimmed
      var end = min(bytes.count, Example.bytesMax)
      while end > 0, end < bytes.count, bytes[end] & 0xC0 == 0x80 { end -= 1 }
      // A control character of a foreign file must not reach the terminal.
      let shown = bytes[..<end].map { $0 < 32 || $0 == 0x7F ? 32 : $0 }
      text = String(decoding: shown, as: UTF8.self) + (end < bytes.count ? "..." : "")
    }
  }

  /// The first cell that is not null.
  var first: Example?
  /// The cell that made the column one of strings.
  var stray: Example?
  /// The first string of a workbook, and the first one that looks like a number, a date or a boolean.
  var firstString: Example?
  var valueAsText: Example?
  /// The first number such as `1.234` or `1,234`, whose mark may be decimal or stand before thousands.
  var ambiguous: Example?
  /// The first timestamp with an offset from UTC other than zero.
  var shifted: Example?
  /// The first cell without quotes that has spaces before or after its text.
  var padded: Example?
  /// The number of cells that are numbers, dates or booleans.
  var valueCount = 0
  var stringCount = 0

  /// Gives a location to each example that has none yet.
  /// - Precondition: these are cells of the loader's text.
  mutating func locate(in loader: TextLoader) {
    func locate(_ example: inout Example?) {
      guard let address = example?.address, example?.location == nil else { return }
      example?.location = loader.location(of: address) ?? "'\(loader.path)'"
    }
    locate(&first)
    locate(&stray)
    locate(&ambiguous)
    locate(&shifted)
    locate(&padded)
  }

  /// Merges the evidence of another sample of the same column.
  mutating func add(_ other: SampleEvidence) {
    first = first ?? other.first
    stray = stray ?? other.stray
    firstString = firstString ?? other.firstString
    valueAsText = valueAsText ?? other.valueAsText
    ambiguous = ambiguous ?? other.ambiguous
    shifted = shifted ?? other.shifted
    padded = padded ?? other.padded
    valueCount += other.valueCount
    stringCount += other.stringCount
  }
}
