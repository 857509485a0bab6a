import WeirHost
import WeirLog

extension HomeCheck {
  /// Checks the MVCC table whose columns and log are in a folder, if there is one.
  func checkVersionedTable(in folder: String) throws {
    let place = try TablePlace(FilePath.parent(of: folder), FilePath.name(of: folder))
    let copy: SpareManifest = place.manifestWithSpare(on: disk)
    guard try disk.exists(place.symbols) || disk.exists(place.manifest) || copy.exists() else { return }
    let files = try disk.paths(in: folder, of: .file).filter {
      $0 == place.endMark || TablePlace.isOwn(FilePath.name(of: $0))
    }
    guard !files.isEmpty else { return }
    for path in files + [place.symbols, place.manifest] { cover(path) }
    let owner: String = "the MVCC table \(place.name)"
    try attempt(of: owner) {
      guard try place.isThere(on: disk) else { return try TableFiles.requireNoRows(place, disk) }
      let manifest = try verifyColumns(of: place)
      let length = try TableFiles.endMark(of: manifest, place, disk)
      try FramedFile.verify(log: place.log(manifest.logNumber), upTo: length, on: disk)
    } rescue: { [self] rescue in
      _ = try repair(copy, rescue) { _ = try TableManifest.read(place, on: disk) }
      guard try failure(of: { try rescueLog(of: place, rescue) }) != nil else { return }
      for path in files + [copy.spare] { try disk.removeTree(path) }
      try rescue.leaveOut(place.symbols, place.manifest, consequence: "lost with all its rows")
    }
    if try place.isThere(on: disk) { try checkSpare(copy, of: owner) }
  }

  private func verifyColumns(of place: TablePlace) throws -> TableManifest {
    let manifest = try TableManifest.read(place, on: disk)
    try SymbolFile.verify(place.symbols, on: disk, identity: manifest.identity, count: manifest.symbolCount)
    for piece in manifest.columns.flatMap(\.pieces) {
      try ColumnFile.verify(place.column(piece.number), on: disk, identity: piece.identity)
    }
    return manifest
  }

  private func rescueLog(of place: TablePlace, _ rescue: HomeRescue) throws {
    let manifest = try TableManifest.read(place, on: disk)
    // The records of the log have their own strings.
    if manifest.symbolCount == 1 { _ = try SymbolFile.create(place.symbols, on: disk, identity: manifest.identity) }
    let path = place.log(manifest.logNumber)
    // Records name rows by their positions, so none can follow a gap.
    let log = LogRescue(skipsBadRecords: false, on: disk)
    let length = try log.mark(place.endMark).flatMap { $0.fileNumber == manifest.logNumber ? $0.byteCount : nil } ?? 0
    try RecordLog.rewrite(path, on: disk, identity: manifest.logIdentity) { add in
      try log.read(path, length: length) { record, _ in if log.isKeeping { try add(record) } }
    }
    try disk.removeTree(place.endMark)
    let rowCount = try TableFiles.open(place, on: disk, StorageLimits()) { _ in nil }.table.rowCount
    guard !log.gaps.isEmpty else { return rescue.report("its files are written anew, with all rows") }
    rescue.report("lost the changes after a state with \(rowCount) rows: \(log.summary)")
  }
}
