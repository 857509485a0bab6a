import WeirHost
import WeirLog
import WeirTables

/// The strings of a table's SYMBOL columns on disk: a log in the order of their codes.
///
/// Unused strings do no harm, so a crash between this file and the manifest needs no recovery.
final class SymbolFile {
  private(set) var symbols: SymbolDictionary
  private let path: String
  private let disk: any Disk
  private let identity: UInt64
  private var log: RecordLog
  /// How many of the strings are on the disk.
  private(set) var storedCount: Int
  /// Whether the file may still have the strings from before `removeAll`.
  private var isStale = false

  /// The strings that the file may have beyond two for each value of the table.
  private static let spareCount = 1 << 15

  private init(
    _ symbols: SymbolDictionary, _ path: String, _ disk: any Disk, _ identity: UInt64, _ log: RecordLog,
    storedCount: Int
  ) {
    self.symbols = symbols
    self.path = path
    self.disk = disk
    self.identity = identity
    self.log = log
    self.storedCount = storedCount
  }

  static func create(_ path: String, on disk: any Disk, identity: UInt64) throws -> SymbolFile {
    SymbolFile(
      SymbolDictionary(), path, disk, identity, try RecordLog.create(path, on: disk, identity: identity), storedCount: 1
    )
  }

  /// - Throws: `.io` when the file is missing or damaged, or has fewer than `count` strings.
  static func open(_ path: String, on disk: any Disk, identity: UInt64, count: Int) throws -> SymbolFile {
    let symbols = SymbolDictionary()
    // The symbols that a manifest counts were synced before it.
    let log = try RecordLog.open(path, on: disk, identity: identity, syncedBytes: symbols.count <= count ? .max : 0) {
      try SymbolStrings.decode($0, at: $1, into: symbols)
    }
    guard symbols.count >= count else {
      throw FilePlace(path, log.byteCount).damaged("\(count - symbols.count) symbols are missing")
    }
    return SymbolFile(symbols, path, disk, identity, log, storedCount: symbols.count)
  }

  /// - Throws: as `open`, but the file stays unchanged.
  static func verify(_ path: String, on disk: any Disk, identity: UInt64, count: Int) throws {
    let symbols = SymbolDictionary()
    try RecordLog.look(path, on: disk, identity: identity) { try SymbolStrings.decode($0, at: $1, into: symbols) }
    if symbols.count < count { throw FilePlace(path).damaged("\(count - symbols.count) symbols are missing") }
  }

  /// Brings the strings that are new to the disk.
  func store() throws {
    let count = symbols.count
    guard count > storedCount else { return }
    if log.isBroken || isStale {
      try rebuild(count)
    } else {
      try log.append(strings(storedCount..<count))
    }
    storedCount = count
  }

  /// Whether most strings are unused in a table with so many SYMBOL values.
  func isOversized(forValues count: Int) -> Bool { symbols.count > 2 * count + Self.spareCount }

  /// Begins a new dictionary. If the disk refuses, the old strings stay until the next call of `store`.
  /// - Precondition: the manifest on the disk needs none of them.
  func removeAll() {
    symbols = SymbolDictionary()
    storedCount = 1
    isStale = true
    do { try rebuild(1) } catch {
      // The change is committed, and unused strings do no harm.
    }
  }

  private func strings(_ codes: Range<Int>) -> [UInt8] {
    SymbolStrings.encoded(codes.map { symbols.text(of: Int32($0)) })
  }

  /// Replaces the file by one with the first strings of the dictionary.
  private func rebuild(_ count: Int) throws {
    let temporary = path + ".tmp"
    let fresh = try RecordLog.create(temporary, on: disk, identity: identity)
    try fresh.append(strings(1..<count))
    try onDisk {
      try disk.rename(temporary, to: path)
      try disk.syncDirectory(FilePath.parent(of: path))
    }
    fresh.path = path
    log = fresh
    isStale = false
  }
}
