import WeirHost
import WeirTables

/// The columns while the pieces are parsed. There is memory for as many rows as the file has lines, and each piece
/// writes its rows to their final position.
final class TextAssembly {
  private let columns: [TextColumn]
  private let pieces: [TextPiece]
  private let cellCount: Int
  /// One per column; nil for columns that are filled cell by cell.
  private var buffers: [FixedVector?] = []
  /// `cellCount` for every piece.
  private let sinks: UnsafeMutablePointer<ColumnSink>
  private let sinkCount: Int
  private var rows: [Int]
  /// The first row of every piece.
  private let starts: [Int]
  /// One for every piece.
  let screens: [RecordScreen]

  init(_ columns: [TextColumn], _ pieces: [TextPiece], _ format: TextFormat, cellCount: Int) throws {
    screens = try pieces.map { try RecordScreen($0, format, columns, cellCount: cellCount) }
    self.columns = columns
    self.pieces = pieces
    self.cellCount = cellCount
    var start = 0
    var starts: [Int] = []
    for piece in pieces {
      starts.append(start)
      start += piece.rowsMax
    }
    self.starts = starts
    rows = Array(repeating: 0, count: pieces.count)
    sinkCount = pieces.count * cellCount
    let buffers = try columns.map { try TextAssembly.storage(of: $0).map { try FixedVector($0, count: start) } }
    self.buffers = buffers
    var made: [ColumnSink] = []
    let nowhere = UnsafeMutableRawPointer(mutating: UnsafeRawPointer(pieces[0].start))
    var positions = [Int?](repeating: nil, count: cellCount)
    for (position, column) in columns.enumerated() where !column.isAbsent { positions[column.index] = position }
    for piece in pieces.indices {
      for position in positions {
        let target = position.flatMap { buffers[$0] }.map { $0.raw + starts[piece] * $0.storage.width }
        let column = position.map { columns[$0] }
        made.append(try ColumnSink(column, target: target ?? nowhere))
      }
    }
    sinks = .allocate(capacity: max(sinkCount, 1))
    sinks.initialize(from: made, count: sinkCount)
  }

  deinit {
    for index in 0..<sinkCount { sinks[index].deallocate() }
    sinks.deinitialize(count: sinkCount)
    sinks.deallocate()
  }

  /// What the rows of a column are written as: codes of a symbol, references of a string; nil for what is stored cell
  /// by cell.
  private static func storage(of column: TextColumn) -> ElementType? {
    guard !column.isAbsent else { return nil }
    return switch ColumnSink.kind(column) {
    case .symbol: .int
    case .string: .long
    case .other, .skipped: nil
    default: column.type
    }
  }

  /// Parses all pieces.
  /// - Parameter header: is skipped where it comes again.
  /// - Returns: the first invalid record of the file; nil when all are valid.
  func parse(
    _ format: TextFormat, header: HeaderRecord?, _ threads: any Threads
  ) -> (piece: Int, failure: PieceParser.Failure)? {
    let failures = UnsafeMutablePointer<PieceParser.Failure?>.allocate(capacity: pieces.count)
    failures.initialize(repeating: nil, count: pieces.count)
    defer {
      failures.deinitialize(count: pieces.count)
      failures.deallocate()
    }
    rows.withUnsafeMutableBufferPointer { rows in
      NumberScan.powersOfTen.withUnsafeBufferPointer { powers in
        guard let rows = rows.baseAddress, let powers = powers.baseAddress else { return }
        WorkProgress.counting(to: pieces.reduce(0) { $0 + ($1.end - $1.start) }) {
          threads.perform(count: pieces.count) { piece in
            let parser = PieceParser(
              pieces[piece], format, sinks + piece * cellCount, cellCount: cellCount, header: header,
              powersOfTen: powers, screen: screens[piece])
            (rows[piece], failures[piece]) = parser.run()
          }
        }
      }
    }
    for piece in pieces.indices {
      if let failure = failures[piece] { return (piece, failure) }
    }
    return nil
  }

  /// The first cell that does not fit the type of a column, and the forms of all of them where the column is sampled.
  func misfits(of column: TextColumn) -> (piece: Int, cell: TextField, forms: ColumnSample?)? {
    var first: (piece: Int, cell: TextField, forms: ColumnSample?)?
    for piece in pieces.indices where !column.isAbsent {
      guard let cell = sink(piece, column).pointee.misfit else { continue }
      let forms = sink(piece, column).pointee.misfits
      if first == nil {
        first = (piece, cell, forms)
      } else if let forms {
        first?.forms?.add(forms)
      }
    }
    return first
  }

  /// The losses of a column in each piece.
  func losses(of column: TextColumn) -> [CellLossCounts] {
    column.isAbsent ? [] : pieces.indices.map { sink($0, column).pointee.losses }
  }

  var rowCount: Int { rows.reduce(0, +) }

  /// The columns with all rows.
  func vectors(_ threads: any Threads) throws -> [Vector] {
    let total = rowCount
    let texts = try (pieces.count > 1 ? threads : SerialThreads()).mapParallel(columns.count) { position in
      ColumnSink.kind(columns[position]) == .string
        ? try buffers[position].map { try strings(columns[position], $0, total) } : nil
    }
    return try columns.indices.map { position in
      let column = columns[position]
      if let strings = texts[position] { return strings }
      guard let buffer = buffers[position] else { return try joinedOthers(column) }
      switch ColumnSink.kind(column) {
      case .symbol: return try symbols(column, buffer, total, threads)
      default:
        closeGaps(buffer)
        return buffer.slice(0, total)
      }
    }
  }

  private func sink(_ piece: Int, _ column: TextColumn) -> UnsafeMutablePointer<ColumnSink> {
    sinks + piece * cellCount + column.index
  }

  /// Closes the gaps between pieces that blank lines have left.
  private func closeGaps(_ buffer: FixedVector) {
    let width = buffer.storage.width
    var end = 0
    for piece in pieces.indices {
      if end < starts[piece], rows[piece] > 0 {
        (buffer.raw + end * width).copyMemory(from: buffer.raw + starts[piece] * width, byteCount: rows[piece] * width)
      }
      end += rows[piece]
    }
  }

  private func joinedOthers(_ column: TextColumn) throws -> Vector {
    let joined =
      column.isArray
      ? try ArrayVector(column.type, scale: column.scale) : try Vector.empty(column.type, scale: column.scale)
    if column.isAbsent { return try joined.gather([Int](repeating: -1, count: rowCount)) }
    for piece in pieces.indices {
      if let others = sink(piece, column).pointee.otherRows { try joined.append(contentsOf: others) }
    }
    return joined
  }

  /// Each piece has numbered its strings from 0.
  private func strings(_ column: TextColumn, _ buffer: FixedVector, _ total: Int) throws -> Vector {
    let arena = StringArena(capacity: pieces.indices.reduce(16) { $0 + sink($1, column).pointee.strings.count })
    for piece in pieces.indices {
      let shift = UInt64(arena.used) << 28
      let texts = sink(piece, column).pointee.strings
      try TextAssembly.add(UnsafeBufferPointer(start: texts.base, count: texts.count), to: arena)
      let references = buffer.pointer(UInt64.self) + starts[piece]
      var row = 0
      while row < rows[piece] {
        if references[row] != 0 { references[row] &+= shift }
        row &+= 1
      }
    }
    closeGaps(buffer)
    return StringVector(.string, references: buffer.slice(0, total), arena: arena)
  }

  /// An arena takes a string, not a gigabyte, at a time.
  private static func add(_ bytes: UnsafeBufferPointer<UInt8>, to arena: StringArena) throws {
    var start = 0
    while start < bytes.count {
      let end = min(bytes.count, start + StringReference.lengthMax)
      _ = try arena.add(UnsafeBufferPointer(rebasing: bytes[start..<end]))
      start = end
    }
  }

  /// More different texts than this are strings, whatever the sample said: a dictionary would cost more than it saves.
  static let symbolsMax = 1 << 21

  private func symbols(
    _ column: TextColumn, _ buffer: FixedVector, _ total: Int, _ threads: any Threads
  ) throws -> Vector {
    guard pieces.indices.allSatisfy({ sink($0, column).pointee.symbols.count <= TextAssembly.symbolsMax }) else {
      return try manySymbols(column, buffer, total)
    }
    let dictionary = SymbolDictionary()
    let translations = pieces.indices.map { piece -> [Int32] in
      var codes: [Int32] = []
      codes.reserveCapacity(sink(piece, column).pointee.symbols.count)
      sink(piece, column).pointee.symbols.forEach { codes.append(dictionary.code(adding: ForeignBytes.text($0))) }
      return codes
    }
    if column.sample != nil, dictionary.count > Self.symbolsMax { return try manySymbols(column, buffer, total) }
    threads.perform(count: pieces.count) { piece in
      let codes = buffer.pointer(Int32.self) + starts[piece]
      let count = rows[piece]
      // The codes of the first piece are those of the dictionary, unless two texts were repaired to the same one.
      if translations[piece].indices.allSatisfy({ translations[piece][$0] == Int32($0) }) { return }
      translations[piece].withUnsafeBufferPointer { translation in
        guard let translation = translation.baseAddress else { return }
        var row = 0
        while row < count {
          codes[row] = translation[Int(codes[row])]
          row &+= 1
        }
      }
    }
    closeGaps(buffer)
    return SymbolVector(codes: buffer.slice(0, total), dictionary: dictionary)
  }

  /// A STRING column out of codes.
  private func manySymbols(_ column: TextColumn, _ buffer: FixedVector, _ total: Int) throws -> Vector {
    let references = try FixedVector(.long, count: total)
    let arena = StringArena()
    var end = 0
    for piece in pieces.indices {
      var texts: [UInt64] = []
      try sink(piece, column).pointee.symbols.forEach {
        texts.append(try ForeignBytes.withText(of: $0) { try arena.add($0).bits })
      }
      let codes = buffer.pointer(Int32.self) + starts[piece]
      for row in 0..<rows[piece] { references.pointer(UInt64.self)[end + row] = texts[Int(codes[row])] }
      end += rows[piece]
    }
    return StringVector(.string, references: references, arena: arena)
  }
}
