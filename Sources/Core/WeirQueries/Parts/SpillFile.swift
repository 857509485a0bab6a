import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// A temporary file of a query. It has no name once it is open, so it goes with this object or with the process.
/// Several threads may append and read at once.
final class SpillFile {
  private let file: any OpenFile
  private let folder: String
  private let bytesMax: Int
  private let end = Atomic(0)

  /// The bytes of all spill files of the process.
  private static let totalBytes = Atomic(0)

  /// - Throws: `.io`
  init(_ budget: PartBudget) throws {
    let site = budget.session.site
    let configuration = site.settings.configuration
    let given = configuration.values["spillDir"].flatMap { $0.isEmpty ? nil : $0 }
    let disk: any Disk
    if given == nil, let usual = budget.folder {
      folder = usual.path
      disk = usual.disk
    } else {
      folder = site.settings.spillDirectory
      disk = site.host.disk
    }
    bytesMax = configuration.bytes(of: "maxSpillSize") ?? .max
    do { file = try disk.unnamedFile(in: folder) } catch { throw SpillFile.failure(error.reason, in: folder) }
  }

  var size: Int { end.load(ordering: .relaxed) }

  deinit { SpillFile.totalBytes.subtract(size, ordering: .relaxed) }

  private static func failure(_ reason: String, in folder: String) -> KernelError {
    KernelError(
      .io, "the rows do not fit into memory, and cannot spill to '\(folder)': \(reason)",
      hint: "the settings `spillDir` and `maxSpillSize` name the folder and the most that it may hold",
      cause: .spillFailure)
  }

  /// - Returns: the offset of the bytes.
  func append(_ bytes: UnsafeRawBufferPointer) throws -> Int {
    try Interruption.check()
    let offset = end.add(bytes.count, ordering: .relaxed).oldValue
    guard SpillFile.totalBytes.add(bytes.count, ordering: .relaxed).newValue <= bytesMax else {
      throw SpillFile.failure("`maxSpillSize` allows \(bytesMax >> 20) MB", in: folder)
    }
    do { try file.write(bytes, at: offset) } catch { throw SpillFile.failure(error.reason, in: folder) }
    return offset
  }

  func read(into bytes: UnsafeMutableRawBufferPointer, at offset: Int) throws {
    try Interruption.check()
    let count: Int
    do { count = try file.read(into: bytes, at: offset) } catch { throw SpillFile.failure(error.reason, in: folder) }
    guard count == bytes.count else { throw SpillFile.failure("a file has lost its end", in: folder) }
  }
}

/// A column in a spill file. Its rows are cut into blocks, and any range of blocks can be read.
indirect enum SpilledColumn {
  /// Numbers, times, or the codes of symbols.
  case fixed(shape: Vector, offset: Int)
  /// Strings or lists: the length of each row, and the bytes or values of all rows, which have cuts of their own.
  case nested(shape: Vector, lengths: SpilledColumn, values: SpilledColumn, cuts: [Int])
  /// A tuple stays in memory.
  case held(Vector)

  /// - Parameter cuts: the first row of each block, and the number of rows.
  init(_ column: Vector, cuts: [Int], _ file: SpillFile) throws {
    guard column.storage.isNested || column.storage == .string else {
      let bytes = UnsafeRawBufferPointer(start: column.raw, count: column.count * column.storage.width)
      self = .fixed(shape: try column.emptySharingSymbols(), offset: try file.append(bytes))
      withExtendedLifetime(column) {}
      return
    }
    let lengths = try FixedVector(.long, count: column.count)
    let target = lengths.pointer(Int.self)
    let values: Vector
    if let lists = column as? ArrayVector {
      for row in 0..<lists.count { target[row] = lists.offsets[row + 1] - lists.offsets[row] }
      values = lists.values.slice(0, lists.offsets[lists.count])
    } else if let strings = column as? StringVector {
      values = try FixedVector(.char, count: strings.byteCount - strings.count * strings.storage.width)
      var next = values.raw.assumingMemoryBound(to: UInt8.self)
      for row in 0..<strings.count {
        let bytes = strings.bytes(at: row)
        bytes.copy(to: next)
        next += bytes.count
        // An empty string that is not null has the length -1.
        target[row] = bytes.isEmpty && !strings.isNull(at: row) ? -1 : bytes.count
      }
    } else {
      self = .held(column)
      return
    }
    var valueCuts = [0]
    for (start, end) in zip(cuts, cuts.dropFirst()) {
      valueCuts.append((start..<end).reduce(valueCuts[valueCuts.count - 1]) { $0 + max(target[$1], 0) })
    }
    self = .nested(
      shape: try column.emptyLike(capacity: 0), lengths: try SpilledColumn(lengths, cuts: cuts, file),
      values: try SpilledColumn(values, cuts: valueCuts, file), cuts: valueCuts)
  }

  /// The bytes that some blocks take in memory.
  func byteCount(_ blocks: Range<Int>, cuts: [Int]) -> Int {
    switch self {
    case .fixed(let shape, _), .held(let shape):
      (cuts[blocks.upperBound] - cuts[blocks.lowerBound]) * shape.storage.width
    case .nested(_, let lengths, let values, let own):
      lengths.byteCount(blocks, cuts: cuts) + values.byteCount(blocks, cuts: own)
    }
  }

  func read(_ blocks: Range<Int>, cuts: [Int], _ file: SpillFile) throws -> Vector {
    let first = cuts[blocks.lowerBound]
    let count = cuts[blocks.upperBound] - first
    switch self {
    case .held(let column): return column.slice(first, count)
    case .fixed(let shape, let offset):
      let symbols = shape as? SymbolVector
      let values = try FixedVector(symbols == nil ? shape.type : .int, count: count, scale: shape.scale)
      let width = shape.storage.width
      try file.read(into: .init(start: values.raw, count: count * width), at: offset + first * width)
      return symbols.map { SymbolVector(codes: values, dictionary: $0.dictionary) } ?? values
    case .nested(let shape, let storedLengths, let storedValues, let own):
      let lengths = try storedLengths.read(blocks, cuts: cuts, file)
      let values = try storedValues.read(blocks, cuts: own, file)
      defer { withExtendedLifetime((lengths, values)) {} }
      let sizes = UnsafeBufferPointer(start: lengths.pointer(Int.self), count: count)
      guard shape.storage == .string else {
        return ArrayVector(offsets: sizes.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1) }, values: values)
      }
      var next = values.raw.assumingMemoryBound(to: UInt8.self)
      let strings = try StringVector.written(shape.type, count: count) { row, bytes in
        bytes += UnsafeBufferPointer(start: next, count: max(sizes[row], 0))
        next += max(sizes[row], 0)
      }
      for row in 0..<count where sizes[row] < 0 { strings.pointer(UInt64.self)[row] = StringReference.emptyText.bits }
      return strings
    }
  }
}

extension Vector {
  /// The memory of the elements, with the bytes of strings and the values of lists.
  package var byteCount: Int {
    if let lists = self as? ArrayVector { return count * MemoryLayout<Int>.stride + lists.values.byteCount }
    guard storage == .string else { return count * storage.width }
    let references = UnsafeBufferPointer(start: pointer(UInt64.self), count: count)
    return references.reduce(count * storage.width) { $0 + StringReference(bits: $1).length }
  }

  /// Consecutive numbers as a LONG vector.
  package static func rowNumbers(_ numbers: Range<Int>) throws -> Vector {
    let vector = try FixedVector(.long, count: numbers.count)
    let target = vector.pointer(Int.self)
    for index in 0..<numbers.count { target[index] = numbers.lowerBound &+ index }
    return vector
  }
}
