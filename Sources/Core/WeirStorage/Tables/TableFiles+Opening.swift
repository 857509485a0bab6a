import WeirHost
import WeirLog
import WeirTables

extension TableFiles {
  /// Makes the files of a table.
  ///
  /// - Parameters:
  ///   - columns: how the manifest is to describe the columns; without pieces.
  ///   - identity: a number that no other table has.
  /// - Throws: `.value` when there is such a table, `.io`, `.unsupported`.
  static func create(
    _ place: TablePlace, on disk: any Disk, _ table: TableSnapshot, _ columns: [ManifestColumn], identity: UInt64,
    _ limits: StorageLimits
  ) throws -> TableFiles {
    try requireAbsent(place, disk)
    try onDisk { try disk.makeDurableDirectories(place.folder) }
    let lock: any FileLock = try lock(place, on: disk)
    // Another process may have made the table before this one got the lock.
    try requireAbsent(place, disk)
    do {
      return try createNew(place, lock, on: disk, table, columns, identity: identity, limits)
    } catch {
      // The manifest makes a table of files; the others are overwritten when the table is made again.
      do {
        let copy: SpareManifest = place.manifestWithSpare(on: disk)
        if try copy.exists() {
          try disk.remove(copy.spare)
          try disk.syncDirectory(place.folder)
        }
        try withExtendedLifetime(lock) { try disk.remove(place.manifest) }
      } catch {
        // Most likely it was not there yet; and what hindered the table is the error to tell.
      }
      throw error
    }
  }

  private static func requireAbsent(_ place: TablePlace, _ disk: any Disk) throws {
    guard try !place.isThere(on: disk) else {
      throw KernelError.value(
        "The MVCC table \(place.name) already exists in \(place.directory). `loadMvccTable` opens it.")
    }
    try requireNoRows(place, disk)
  }

  /// Refuses to overwrite a table that has lost its manifest. An interrupted `create` leaves only the first log, empty,
  /// and no spare copy of the manifest.
  static func requireNoRows(_ place: TablePlace, _ disk: any Disk) throws {
    let names = try onDisk { try disk.status(of: place.folder)?.kind == .directory ? try disk.list(place.folder) : [] }
    let spare: String = FilePath.name(of: place.manifestWithSpare(on: disk).spare)
    for name in names where name == spare || TablePlace.isOwn(name) && name.hasSuffix(".log") {
      let file = FilePath.join(place.folder, name)
      guard try file != place.log(0) || RecordLog.hasRecords(file, on: disk) else { continue }
      throw KernelError(
        .io,
        "the file '\(place.manifest)' is missing, and '\(place.folder)' holds rows of the MVCC table \(place.name); "
          + "restore the file, or remove the directory to begin anew")
    }
  }

  private static func createNew(
    _ place: TablePlace, _ lock: any FileLock, on disk: any Disk, _ table: TableSnapshot, _ columns: [ManifestColumn],
    identity: UInt64, _ limits: StorageLimits
  ) throws -> TableFiles {
    var manifest = TableManifest(
      identity: identity, version: 0, nextNumber: 1, logNumber: 0, symbolCount: 1, columns: columns)
    // The mark of a table that was removed by hand.
    try onDisk { if try disk.exists(place.endMark) { try disk.remove(place.endMark) } }
    let symbols = try SymbolFile.create(place.symbols, on: disk, identity: identity)
    for (index, column) in table.columns.enumerated() where table.rowCount > 0 {
      let number = manifest.nextNumber
      manifest.nextNumber += 1
      let written = try ColumnFile.write(
        column, to: place.column(number), on: disk, symbols: symbols.symbols, syncs: false)
      manifest.columns[index].pieces = [ManifestPiece(number: number, identity: written, rowCount: table.rowCount)]
    }
    try symbols.store()
    manifest.symbolCount = symbols.storedCount
    let log = try RecordLog.create(place.log(manifest.logNumber), on: disk, identity: manifest.logIdentity)
    // The symbols' name has to be there before the manifest's.
    try onDisk { try disk.sync(manifest.columnNumbers.sorted().map(place.column) + [place.folder, place.directory]) }
    // The spare follows the durable manifest, so that it proves the table's existence.
    try ManifestFile.replace(place.manifest, kind: TableManifest.kind, with: try manifest.encoded(), on: disk)
    try onDisk { try place.manifestWithSpare(on: disk).renew() }
    return TableFiles(place, lock, on: disk, manifest, log, symbols, limits)
  }

  /// Opens the files of a table.
  ///
  /// A change that the table has in common with others, and that was interrupted, is made or dropped, as the table says
  /// that decided it.
  /// - Parameter others: the tables of this process, by what tells them from others (`TablePlace.key`).
  /// - Throws: `.value` when there is no such table, `.io` when a file of it is missing or damaged, or when it depends
  ///   on a table that cannot be found.
  static func open(
    _ place: TablePlace, on disk: any Disk, _ limits: StorageLimits, among others: (String) -> TableFiles?
  ) throws -> (files: TableFiles, table: TableSnapshot, columns: [ManifestColumn]) {
    guard try place.isThere(on: disk) else {
      throw KernelError.value("The MVCC table \(place.name) does not exist in \(place.directory).")
    }
    return try open(place, try lock(place, on: disk), on: disk, limits, among: others)
  }

  private static func open(
    _ place: TablePlace, _ lock: any FileLock, on disk: any Disk, _ limits: StorageLimits,
    among others: (String) -> TableFiles?
  ) throws -> (files: TableFiles, table: TableSnapshot, columns: [ManifestColumn]) {
    let manifest = try TableManifest.read(place, on: disk)
    // A process that was killed, or that the disk refused, may have put it there and not have seen it through.
    try onDisk {
      try disk.makeDurableDirectories(place.directory)
      try disk.makeDurableDirectories(place.folder)
    }
    let symbols = try SymbolFile.open(place.symbols, on: disk, identity: manifest.identity, count: manifest.symbolCount)
    var replay = LogReplay(
      try manifest.columns.map { try read($0, place, disk, symbols.symbols) }, decisions: manifest.decisions)
    let mark = try endMark(of: manifest, place, disk)
    let log = try RecordLog.open(place.log(manifest.logNumber), on: disk, identity: manifest.logIdentity, mark: mark) {
      try replay.take($0, at: $1)
    }
    if let (prepared, start) = replay.prepared {
      if try !DecisionSearch(disk).isMade(
        prepared.batch, for: place, TableFiles.participant(manifest.identity, place), among: others)
      {
        // The mark covers the record only if the coordinator was restored from an older copy.
        if mark?.byteCount == log.byteCount {
          try onDisk {
            try disk.remove(place.endMark)
            try disk.sync([place.folder])
          }
        }
        try log.removeLast()
        replay.drop()
      } else if case .manifest(let next) = prepared.change {
        try replace(manifest, of: place, by: next, start, on: disk)
        return try open(place, lock, on: disk, limits, among: others)
      } else {
        try replay.settle()
        log.note()
      }
    }
    let columns: [Vector] = try replay.currentColumns()
    guard columns.allSatisfy({ $0.count == columns[0].count }) else {
      throw FilePlace(place.manifest).damaged("the columns differ in length")
    }
    try removeLeftovers(place, manifest, disk)
    let table = try TableSnapshot(names: manifest.columns.map(\.name), columns: columns)
    return (TableFiles(place, lock, on: disk, manifest, log, symbols, limits, replay), table, manifest.columns)
  }

  /// Nil when there is no mark, or only that of an earlier log.
  static func endMark(of manifest: TableManifest, _ place: TablePlace, _ disk: any Disk) throws -> LogEndMark? {
    let mark = try onDisk { try LogEndMark.read(place.endMark, on: disk) }
    return mark?.fileNumber == Int64(truncatingIfNeeded: manifest.logNumber) ? mark : nil
  }

  /// Replaces the manifest by a prepared one. It names another log, which has no prepared records.
  private static func replace(
    _ manifest: TableManifest, of place: TablePlace, by next: [UInt8], _ start: FilePlace, on disk: any Disk
  ) throws {
    let decoded = try next.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: start)
      return try TableManifest(&decoder)
    }
    guard decoded.identity == manifest.identity, decoded.logNumber != manifest.logNumber else {
      throw start.damaged("the manifest in it is that of another table")
    }
    try place.replaceManifest(with: next, on: disk)
  }

  /// The rows of a column that are in files.
  private static func read(
    _ column: ManifestColumn, _ place: TablePlace, _ disk: any Disk, _ symbols: SymbolDictionary
  ) throws -> Vector {
    var rows: Vector?
    for piece in column.pieces {
      let path = place.column(piece.number)
      let read = try ColumnFile.read(path, on: disk, symbols: symbols, identity: piece.identity)
      guard read.count == piece.rowCount, column.shape.isShape(of: read) else {
        throw FilePlace(path).damaged("it is not the column that the table has")
      }
      if let rows { try rows.append(contentsOf: read) } else { rows = read }
    }
    return try rows ?? column.shape.emptyColumn()
  }

  /// Deletes files that a crash left in the table's folder.
  private static func removeLeftovers(_ place: TablePlace, _ manifest: TableManifest, _ disk: any Disk) throws {
    let used = Set(manifest.columnNumbers.map(place.column) + [place.log(manifest.logNumber)])
    try onDisk {
      let leftovers: [String] = try disk.list(place.folder).filter(TablePlace.isOwn)
        .map { FilePath.join(place.folder, $0) }.filter { !used.contains($0) }
      let copy: SpareManifest = place.manifestWithSpare(on: disk)
      // Later records of the log would not fit a spare that a crash has left behind.
      if try copy.exists() { try copy.renew() }
      for file in leftovers { try disk.remove(file) }
    }
  }
}

extension ColumnLayout {
  /// A column without rows.
  func emptyColumn() throws -> Vector {
    isList ? try ArrayVector(type, scale: scale) : try Vector.empty(type, scale: scale)
  }

  func isShape(of column: Vector) -> Bool {
    column.type == type && column.scale == scale && (column.storage == .array) == isList
  }
}
