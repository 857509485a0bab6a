import WeirHost
import WeirTables

/// Copies the batches of one Arrow column into a vector: plain values, a dictionary, or lists of either.
final class ArrowColumnReader {
  private enum Lists {
    case offsets(width: Int)
    case fixed(Int)
  }

  private let lists: Lists?
  private var values: ArrowValueReader
  /// Takes over from `values` at the first timestamp that their type does not hold.
  private var wider: ArrowValueReader?
  /// Reads the indices of a dictionary; nil for plain values.
  private let indices: ArrowValueReader?
  private var elements: Vector
  private var listEnds = [0]

  /// - Throws: `.type` when Weir has no such type.
  init(_ field: ArrowField, on disk: any Disk) throws {
    lists = ArrowColumnReader.lists(field.format)
    guard let element = lists == nil ? field : field.children.first else {
      throw KernelError.invalidArrow("a list has no type")
    }
    guard ArrowColumnReader.lists(element.format) == nil else {
      throw KernelError.type("Weir has no type for lists of lists; convert or drop the column")
    }
    var stored = element.dictionary.first ?? element
    values = try ArrowValueReader(stored, on: disk)
    if stored.milliseconds == .ifNeeded, ["tss:", "tsu:"].contains(stored.format.prefix(4)) {
      stored.milliseconds = .exact
      wider = try ArrowValueReader(stored, on: disk)
    }
    indices = element.dictionary.isEmpty ? nil : try ArrowValueReader(element, on: disk)
    let plain = try values.makeVector()
    elements = indices != nil && plain.type == .string ? try SymbolVector(count: 0) : plain
  }

  private static func lists(_ format: String) -> Lists? {
    if format == "+l" || format == "+L" { return .offsets(width: format == "+l" ? 4 : 8) }
    return format.hasPrefix("+w:") ? Int32(format.dropFirst(3)).map { .fixed(max(0, Int($0))) } : nil
  }

  /// Whether a value may still change the type of `vector`.
  var mayChangeType: Bool { wider != nil }

  /// The rows so far.
  var vector: Vector { lists == nil ? elements : ArrayVector(offsets: listEnds, values: elements) }

  /// - Throws: `.range` for a value that does not fit. The reader is of no use then.
  func append(_ rows: ArrowRows) throws {
    let count = elements.count
    do { try appendOnce(rows) } catch let error as KernelError where error.kind == .range {
      guard let wider = wider.take() else { throw error }
      let earlier = elements.slice(0, count)
      let losesDigits = { (row: Int) in !earlier.isNull(at: row) && earlier.cell(at: row).rawInteger % 1_000_000 != 0 }
      guard earlier.type == .datetime || !(0..<count).contains(where: losesDigits) else { throw error }
      elements = try earlier.cast(to: .timestamp)
      values = wider
      try appendOnce(rows)
    }
  }

  /// Whether a valid string has become null, because it is empty.
  /// - Parameter rows: the rows that were appended last.
  func hasEmptyStrings(in rows: ArrowRows) -> Bool {
    guard lists == nil, elements.type.isLiteral else { return false }
    let added = elements.slice(elements.count - rows.count, rows.count)
    return added.hasNull && (0..<rows.count).contains { rows.isValid($0) && added.isNull(at: $0) }
  }

  private func appendOnce(_ rows: ArrowRows) throws {
    guard rows.count > 0 else { return }
    guard let lists else { return try append(rows, to: elements) }
    let ranges = try (0..<rows.count).mapRows { try range($0, of: rows, lists) }
    let covered = (ranges.lazy.map(\.lowerBound).min() ?? 0)..<(ranges.lazy.map(\.upperBound).max() ?? 0)
    let children = try elements.emptyLike(capacity: 0)
    try append(ArrowRows(rows.child(0), covered), to: children)
    var positions: [Int] = []
    for (row, range) in ranges.enumerated() {
      // A null list becomes one null element, which `gather` gives for -1.
      positions +=
        rows.isValid(row) ? range.lowerBound - covered.lowerBound..<range.upperBound - covered.lowerBound : -1..<0
      listEnds.append(elements.count + positions.count)
    }
    try elements.append(contentsOf: children.gather(positions))
  }

  private func range(_ row: Int, of rows: ArrowRows, _ lists: Lists) throws -> Range<Int> {
    switch lists {
    case .offsets(let width): return try rows.range(row, offsets: rows.buffer(1), width: width)
    case .fixed(let size):
      let (end, overflow) = (rows.start + row + 1).multipliedReportingOverflow(by: size)
      guard !overflow else { throw KernelError.invalidArrow("a list is too long") }
      return end - size..<end
    }
  }

  private func append(_ rows: ArrowRows, to vector: Vector) throws {
    guard let indices else { return try values.append(rows, to: vector) }
    guard rows.count > 0 else { return }
    let dictionary = try ArrowRows(rows.array.dictionary?.pointee)
    let stored = try indices.read(rows)
    guard stored.type.category == .integral else { throw KernelError.invalidArrow("indices are no integers") }
    let longs = try stored.longs()
    defer { withExtendedLifetime(longs) {} }
    let positions = UnsafeBufferPointer(start: longs.pointer(Int.self), count: longs.count)
    guard positions.allSatisfy({ $0 == .min || $0 >= 0 && $0 < dictionary.count }) else {
      throw KernelError.invalidArrow("an index is outside of its dictionary")
    }
    guard let symbols = vector as? SymbolVector, case .bytes(let encoding) = values.layout else {
      return try vector.append(contentsOf: values.read(dictionary).gather(positions, SerialThreads()))
    }
    try append(positions, of: ArrowBytes(dictionary, encoding), count: dictionary.count, to: symbols)
  }

  /// Only the strings that occur are looked up: a small batch may carry a large dictionary.
  private func append(
    _ positions: UnsafeBufferPointer<Int>, of strings: ArrowBytes, count: Int, to symbols: SymbolVector
  ) throws {
    var known = [Int32](repeating: -1, count: count)
    let codes = try FixedVector(.int, count: positions.count)
    let target = codes.pointer(Int32.self)
    for (row, position) in positions.enumerated() {
      if position != .min, known[position] < 0 {
        known[position] = symbols.dictionary.code(adding: String(decoding: try strings.bytes(position), as: UTF8.self))
      }
      target[row] = position == .min ? 0 : known[position]
    }
    try symbols.append(contentsOf: SymbolVector(codes: codes, dictionary: symbols.dictionary))
  }
}
