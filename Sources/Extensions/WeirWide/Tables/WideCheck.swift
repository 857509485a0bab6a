import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// Checks and rescues the wide tables of a home.
package enum WideCheck {
  package static func run(_ check: HomeCheck) throws {
    let disk = check.disk
    check.cover(check.path("wide"))
    for table in try WideStore.directories(in: check.directory, on: disk) {
      let (owner, path) = (WideManifest.owner(in: table), WideManifest.path(in: table))
      var manifest: WideManifest?
      try check.attempt(of: owner) {
        manifest = try WideManifest.read(in: table, on: disk)
      } rescue: { rescue in
        if try rescue.correct(manifest: path) { return manifest = try WideManifest.read(in: table, on: disk) }
        try Inventory(of: check.directory, on: disk).remove(path)
        try rescue.leaveOut(table, consequence: "lost with all its rows")
      }
      // A drop that was cut short leaves files without a manifest.
      guard let manifest else { continue }
      for name in (0...manifest.schema.splitPoints.count).map(WideSchema.shardName) {
        let files = ShardFiles(directory: FilePath.join(table, name), disk: disk)
        try check.attempt(of: "\(owner), partition \(name)") {
          if try disk.exists(path) { try files.verify() }
        } rescue: {
          try files.rewrite(check, $0)
        }
      }
    }
  }

  package static func addUnlisted(in home: DatabaseHome) throws {
    for table in try WideStore.directories(in: home.directory, on: home.disk) {
      try home.inventory.addUnlisted(WideManifest.path(in: table), of: WideManifest.owner(in: table), as: .manifest)
    }
  }
}

extension ShardFiles {
  fileprivate func verify() throws {
    var files = self
    try files.refresh()
    if files.snapshotTime > 0 { try verifySnapshot(files.snapshotTime) }
    try verifyLogs(files.logTimes)
    if let last = files.logTimes.last { try FramedFile.verify(path(.log, last), as: .log, on: disk) }
  }

  private func verifySnapshot(_ time: Int64) throws {
    let file = try open(.rows, time)
    while let bytes = try file.next() {
      if bytes.isEmpty { return }
      try Interruption.check()
    }
    throw file.place.damaged("its end is missing")
  }

  /// Checks that each log but the last ends where the next one begins.
  private func verifyLogs(_ times: [Int64]) throws {
    for (time, next) in zip(times, times.dropFirst()) {
      let file = try open(.log, time)
      var last = time
      while let bytes = try file.next() { last = try WriteRecord(bytes).time }
      guard last == next else { throw file.place.damaged("its last records are missing, or the file after it") }
      try Interruption.check()
    }
  }

  /// Replaces the files by a snapshot and logs with the readable records.
  fileprivate func rewrite(_ check: HomeCheck, _ rescue: HomeRescue) throws {
    try disk.makeDirectories(directory)
    let names = try disk.list(directory)
    let (logs, snapshots) = (Self.times(of: .log, in: names), Self.times(of: .rows, in: names))
    var base = snapshots.last ?? logs.first ?? 0
    let history = logs.filter { $0 < base }
    let hasHistory = try check.failure { try verifyLogs(history + [base]) } == nil
    if base > 0, try check.failure(of: { try verifySnapshot(base) }) != nil {
      if hasHistory, logs.first == 0 {
        for time in snapshots { try remove(.rows, time) }
        rescue.report("the logs replace the snapshot '\(path(.rows, base))'")
        base = 0
      } else {
        try rewriteSnapshot(base, rescue)
      }
    }
    if !hasHistory {
      for time in history { try remove(.log, time) }
      rescue.report("lost the change log up to \(Self.text(base)), because \(rescue.reason)")
    }
    try rewriteLogs([base] + logs.filter { $0 > base }, rescue)
  }

  private func rewriteSnapshot(_ time: Int64, _ rescue: HomeRescue) throws {
    // A snapshot has no deletes, so each of its records stands alone.
    let log = LogRescue(skipsBadRecords: true, on: disk)
    let new = try create(.rows, time) { new in
      try log.read(path(.rows, time), preamble: 2) { record, _ in
        if !record.isEmpty { try record.withUnsafeBytes { try new.append($0) } }
      }
      try [UInt8]().withUnsafeBytes { try new.append($0) }
    }
    try trim(new)
    rescue.report("lost cells that were written up to \(Self.text(time)), because \(log.gaps.first ?? rescue.reason)")
  }

  /// Joins the records of some logs in the first one.
  private func rewriteLogs(_ times: [Int64], _ rescue: HomeRescue) throws {
    let log = rescue.makeLogRescue()
    let mark = try log.mark(markPath)
    let marked = [mark?.fileNumber].compactMap { $0 }.filter { $0 > times[times.count - 1] }
    var last = times[0]
    var passedGaps = 0
    var ranges: [String] = []
    let new = try create(.log, times[0]) { new in
      for time in times + marked {
        if time > last, passedGaps == log.gaps.count {
          try log.noteGap("records before '\(path(.log, time))' are missing")
        }
        let length = mark?.fileNumber == time ? mark?.byteCount : nil
        try log.read(path(.log, time), preamble: 2, length: length ?? 0) { record, _ in
          guard log.isKeeping else { return }
          let time = try record.withUnsafeBytes { try WriteRecord($0).time }
          if passedGaps < log.gaps.count { ranges.append("between \(Self.text(last)) and \(Self.text(time))") }
          try record.withUnsafeBytes { try new.append($0) }
          last = time
          passedGaps = log.gaps.count
        }
      }
    }
    try trim(new)
    for time in times.dropFirst() { try remove(.log, time) }
    try disk.removeTree(markPath)
    if passedGaps < log.gaps.count { ranges.append("after \(Self.text(last))") }
    if !ranges.isEmpty { rescue.report("lost the writes \(ranges.joined(separator: ", ")): \(log.summary)") }
  }

  private static func text(_ time: Int64) -> String {
    time == 0 ? "its creation" : Cell.integer(time / 1000, .timestamp).text + " UTC"
  }
}
