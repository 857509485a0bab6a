/// A range of a source text in UTF-8 bytes.
///
/// `file` identifies the text among those in use (modules, `#include`, `run`); a `SourceLibrary` assigns the numbers.
public struct SourceSpan: Sendable, Hashable {
  package var start: UInt32
  package var end: UInt32
  package var file: UInt32

  package init(start: UInt32, end: UInt32, file: UInt32 = 0) {
    self.start = start
    self.end = end
    self.file = file
  }

  package init(_ range: Range<Int>, file: UInt32) {
    self.init(start: UInt32(range.lowerBound), end: UInt32(range.upperBound), file: file)
  }

  /// The span of trees without source text, made by `sql`, `expr`, …
  package static let none = SourceSpan(start: 0, end: 0)

  /// The byte range in `SourceText.bytes`.
  package var range: Range<Int> { Int(start)..<Int(max(start, end)) }

  /// The span from the start of this one to the end of `other`.
  package func through(_ other: SourceSpan) -> SourceSpan {
    SourceSpan(start: min(start, other.start), end: max(end, other.end), file: file)
  }
}
