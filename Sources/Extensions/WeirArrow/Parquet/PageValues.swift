import CKernels
import WeirTables

/// Decodes the values of a page into an array of their physical type. A boolean takes four bytes there, and a string of
/// bytes is a `weir_span`.
///
/// - Source: `Encodings.md` of apache/parquet-format.
final class PageValues {
  /// The bytes of an element of the array.
  let width: Int
  private let physical: ParquetNode.Physical
  /// The bytes of a value in the plain encoding; 0 if that varies.
  private let plainWidth: Int
  private let elements = PageMemory()
  private let bytes = PageMemory()
  private let lengths = PageMemory()

  init(_ physical: ParquetNode.Physical, length: Int) {
    self.physical = physical
    switch physical {
    case .boolean, .int32, .float: width = 4
    case .int64, .double: width = 8
    case .int96: width = 12
    case .bytes, .fixedBytes: width = MemoryLayout<weir_span>.stride
    }
    plainWidth = physical == .fixedBytes ? length : physical == .bytes || physical == .boolean ? 0 : width
  }

  /// - Returns: `count` elements, which are valid until the next call, and for as long as `page` is.
  /// - Throws: `PageDamage`; `.memory`.
  func decode(_ page: PageBytes, _ encoding: ParquetEncoding?, count: Int) throws -> UnsafeRawPointer {
    var page: PageBytes = page
    guard count > 0 else { return UnsafeRawPointer(page.start) }
    switch (encoding, physical) {
    case (.plain, .boolean):
      let bits: PageBytes = try page.take((count + 7) / 8)
      let target: UnsafeMutablePointer<Int32> = try elements.integers(count)
      weir_unpack_bits(bits.start, 1, target, count)
      return UnsafeRawPointer(target)
    case (.runs, .boolean):
      let runs: PageBytes = try page.takeCounted()
      let target: UnsafeMutablePointer<Int32> = try elements.integers(count)
      guard weir_decode_runs(runs.start, runs.count, 1, 2, target, count) else { throw Self.invalid }
      return UnsafeRawPointer(target)
    case (.plain, .bytes): return try plainStrings(page, count: count)
    case (.plain, _): return try fixed(try page.take(count * plainWidth).start, count: count)
    case (.deltas, .int32), (.deltas, .int64):
      let target: UnsafeMutableRawPointer = try elements.reserve(count, width: width)
      try Self.takeDeltas(&page, into: target, width: width, count: count)
      return UnsafeRawPointer(target)
    case (.deltaLengths, .bytes): return UnsafeRawPointer(try stringsAfterLengths(page, count: count))
    case (.deltaStrings, .bytes), (.deltaStrings, .fixedBytes): return try prefixedStrings(page, count: count)
    case (.byteStreams, _) where plainWidth > 0 && page.count == count * plainWidth:
      let step: Int = plainWidth
      let target = try bytes.reserve(count, width: step).assumingMemoryBound(to: UInt8.self)
      for stream in 0..<step {
        let source: UnsafePointer<UInt8> = page.start + stream * count
        for index in 0..<count { target[index &* step &+ stream] = source[index] }
      }
      return try fixed(target, count: count)
    default: throw PageDamage("the encoding of a page does not fit its values")
    }
  }

  private static var invalid: any Error { PageDamage("the values of a page are invalid") }

  private static func takeDeltas(
    _ page: inout PageBytes, into target: UnsafeMutableRawPointer, width: Int, count: Int
  ) throws {
    let size: Int = weir_decode_deltas(page.start, page.count, target, width, count)
    guard size > 0 else { throw invalid }
    _ = try page.take(size)
  }

  private func fixed(_ start: UnsafePointer<UInt8>, count: Int) throws -> UnsafeRawPointer {
    guard physical == .fixedBytes else { return UnsafeRawPointer(start) }
    let (spans, length) = (try elements.spans(count), plainWidth)
    for index in 0..<count { spans[index] = weir_span(bytes: start + index &* length, length: length) }
    return UnsafeRawPointer(spans)
  }

  private func plainStrings(_ page: PageBytes, count: Int) throws -> UnsafeRawPointer {
    guard count <= page.count / 4 else { throw Self.invalid }
    var page: PageBytes = page
    let spans: UnsafeMutablePointer<weir_span> = try elements.spans(count)
    for index in 0..<count {
      let text: PageBytes = try page.takeCounted()
      spans[index] = weir_span(bytes: text.start, length: text.count)
    }
    return UnsafeRawPointer(spans)
  }

  private func stringsAfterLengths(_ page: PageBytes, count: Int) throws -> UnsafeMutablePointer<weir_span> {
    var page: PageBytes = page
    let sizes: UnsafeMutablePointer<Int32> = try bytes.integers(count)
    try Self.takeDeltas(&page, into: sizes, width: 4, count: count)
    let spans: UnsafeMutablePointer<weir_span> = try elements.spans(count)
    for index in 0..<count {
      let text: PageBytes = try page.take(Int(sizes[index]))
      spans[index] = weir_span(bytes: text.start, length: text.count)
    }
    return spans
  }

  /// Each string begins with some bytes of the one before it.
  private func prefixedStrings(_ page: PageBytes, count: Int) throws -> UnsafeRawPointer {
    var page: PageBytes = page
    let prefixes: UnsafeMutablePointer<Int32> = try lengths.integers(count)
    try Self.takeDeltas(&page, into: prefixes, width: 4, count: count)
    let spans: UnsafeMutablePointer<weir_span> = try stringsAfterLengths(page, count: count)
    var (total, length): (Int, Int) = (0, 0)
    for index in 0..<count {
      guard prefixes[index] >= 0, prefixes[index] <= length else { throw Self.invalid }
      length = Int(prefixes[index]) + spans[index].length
      total += length
      guard physical == .bytes || length == plainWidth else { throw Self.invalid }
    }
    var target: UnsafeMutableRawPointer = try bytes.reserve(total)
    var previous: UnsafeMutableRawPointer = target
    for index in 0..<count {
      let (prefix, suffix) = (Int(prefixes[index]), spans[index])
      target.copyMemory(from: previous, byteCount: prefix)
      (target + prefix).copyMemory(from: suffix.bytes, byteCount: suffix.length)
      spans[index] = weir_span(bytes: target.assumingMemoryBound(to: UInt8.self), length: prefix + suffix.length)
      previous = target
      target += prefix + suffix.length
    }
    return UnsafeRawPointer(spans)
  }
}
