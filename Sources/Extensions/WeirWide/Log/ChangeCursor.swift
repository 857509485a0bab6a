import WeirHost
import WeirLog

/// A position in the log of a partition: after the record with this time.
struct ChangePosition: Sendable {
  /// 0 before the first record.
  var time: Int64 = 0
  /// The start of that record in its file. It only saves a search, and is checked before use.
  var start: LogPosition?

  /// `time`, or `time:offset:checksum`.
  var text: String { "\(time)" + (start.map { ":\($0.byteOffset):\($0.checksum)" } ?? "") }
}

extension ChangePosition {
  /// Reads `text`; nil for anything else.
  init?(_ text: Substring) {
    let fields = text.split(separator: ":", omittingEmptySubsequences: false)
    guard let time = Int64(fields[0]), time >= 0 else { return nil }
    self.init(time: time)
    guard fields.count > 1 else { return }
    guard fields.count == 3, let offset = UInt32(fields[1]), let checksum = UInt32(fields[2]) else { return nil }
    start = LogPosition(byteOffset: offset, checksum: checksum)
  }
}

/// Reads the records of a partition in their order, with one file mapped at a time.
final class ChangeCursor {
  private let files: ShardFiles
  private let earliest: Int64
  /// After the last record that was returned or passed over.
  private(set) var position: ChangePosition
  private var file: SharedLogCursor?
  /// The time of the last record in `file`.
  private var fileEnd: Int64 = 0

  /// - Parameter earliest: files whose records are all older are passed over, as are files that were dropped.
  init(_ files: ShardFiles, after position: ChangePosition = ChangePosition(), earliest: Int64 = 0) {
    (self.files, self.position, self.earliest) = (files, position, earliest)
  }

  /// The next record, valid until the next call; nil when there is none before the time `end`.
  ///
  /// It never reads past `files.lastTime`, so a writer may append meanwhile.
  /// - Throws: `HostError` when the disk fails, after which the call can be repeated; `.io` for a damaged file.
  func next(before end: Int64 = .max) throws -> WriteRecord? {
    while position.time < files.lastTime {
      guard let file, position.time < fileEnd else {
        try openFile()
        continue
      }
      let start = file.position
      guard let bytes = try file.next() else { throw file.place.damaged("its last records are missing") }
      let record = try WriteRecord(bytes)
      guard record.time > position.time else { continue }
      guard record.time < end else {
        file.position = start
        return nil
      }
      position = ChangePosition(time: record.time, start: start)
      return record
    }
    return nil
  }

  private func openFile() throws {
    file = nil
    let times = files.logTimes
    let index = max(0, times.partitionPoint(where: { $0 <= position.time || $0 < earliest }) - 1)
    let opened = try files.open(.log, times[index])
    if position.time <= times[index] {
      position = ChangePosition(time: times[index])
    } else if let start = position.start {
      let first = opened.position
      opened.position = start
      // A wrong hint may look like damage. Real damage is found again on the way from the first record.
      if (try? opened.next().map { try WriteRecord($0).time }) != position.time { opened.position = first }
    }
    (file, fileEnd) = (opened, index + 1 < times.count ? times[index + 1] : files.lastTime)
  }
}
