import WeirAnalytics
import WeirHost
import WeirLog
import WeirStorage

/// The file in `notify/` that keeps the queues of a stream with `on_failure_pause`. The outbox's monitor guards it.
///
/// It is a `RecordLog`. The first record has the mark, the hold flag, and the number of records that were written with
/// it. These form a snapshot, which must be whole. Each later record is a `NoticeQueue.Change`. It is not synced, so it
/// survives the end of the process, but not a power failure.
///
/// Format 5 is text: the line `held` or `ready`, then one line for each event, with the index of its route.
final class OutboxFile {
  struct Contents {
    var isHolding = false
    /// By the index of the route.
    var queues: [Int: NoticeQueue] = [:]
    /// The error at which reading has stopped; nil for a whole file.
    var damage: (any Error)?
  }

  private enum RecordKind: UInt8 { case add = 1, begin, confirm }

  /// The error of the last write. The file gets no changes until `replace` succeeds.
  private(set) var failure: String?
  private let path: String
  private let disk: any Disk
  private var log: RecordLog?
  private var snapshotBytes = 0

  private static let mark: FormatMark = "weirout1"
  private static let folder = "notify"
  private static let draftSuffix = ".tmp"
  private static let logIdentity: UInt64 = 0
  private static let slackBytes = 4 << 20

  init(of stream: SeriesStream, in home: DatabaseHome) {
    path = FilePath.join(home.directory, "\(Self.folder)/\(stream.created)-\(stream.number)")
    disk = home.disk
  }

  private var draftPath: String { path + Self.draftSuffix }
  /// The name under which `load` keeps a copy of a damaged file.
  var damagedPath: String { path + ".damaged" }

  // MARK: Writing

  /// Whether the file lacks changes, or has many records that a snapshot would not need.
  var needsReplacing: Bool { failure != nil || (log?.byteCount ?? 0) > 2 * snapshotBytes + Self.slackBytes }

  /// Adds a change. An error becomes `failure`.
  /// - Precondition: after a `load` that found a file, `replace` was called.
  func append(_ change: NoticeQueue.Change, route: Int) {
    guard failure == nil else { return }
    do {
      if log == nil { try write(snapshot: [], isHolding: false) }
      try log?.append([Self.record(change, route: route)], syncs: false)
    } catch { failure = "\(error)" }
  }

  /// Replaces the file by a durable snapshot, or removes it if there is nothing to keep.
  /// - Throws: `.io`, which also becomes `failure`.
  func replace(with queues: [NoticeQueue], isHolding: Bool) throws {
    let records = queues.enumerated().flatMap { route, queue in queue.changes.map { Self.record($0, route: route) } }
    do {
      if records.isEmpty, !isHolding { try remove() } else { try write(snapshot: records, isHolding: isHolding) }
      failure = nil
    } catch {
      failure = "\(error)"
      throw error
    }
  }

  func remove() throws {
    log = nil
    try onDisk { for file in [draftPath, path] where try disk.exists(file) { try disk.remove(file) } }
  }

  func close() { log = nil }

  private func write(snapshot: [[UInt8]], isHolding: Bool) throws {
    var header = ByteEncoder()
    header.add(Self.mark.bytes)
    header.add(isTrue: isHolding)
    header.add(UInt64(snapshot.count))
    let records = [header.bytes] + snapshot
    try onDisk {
      try disk.makeDurableDirectories(FilePath.parent(of: path))
      let new = try RecordLog.create(draftPath, on: disk, identity: Self.logIdentity)
      for first in stride(from: 0, to: records.count, by: RecordLog.recordsMax) {
        try new.append(Array(records[first...].prefix(RecordLog.recordsMax)))
      }
      try disk.rename(draftPath, to: path)
      try disk.syncDirectory(FilePath.parent(of: path))
      new.path = path
      log = new
      snapshotBytes = new.byteCount
    }
  }

  private static func record(_ change: NoticeQueue.Change, route: Int) -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(UInt64(route))
    switch change {
    case .add(let events):
      encoder.add(RecordKind.add.rawValue)
      encoder.add(UInt64(events.count))
      for event in events { encoder.add(event) }
    case .begin(let message):
      encoder.add(RecordKind.begin.rawValue)
      encoder.add(message.id)
      encoder.add(message.timestamp)
      encoder.add(UInt64(message.eventCount))
    case .confirm: encoder.add(RecordKind.confirm.rawValue)
    }
    return encoder.bytes
  }

  // MARK: Reading

  /// Reads the file of an earlier process. Of a damaged file it returns the readable events, and keeps a copy.
  /// - Returns: nil if there is no file.
  /// - Throws: `.io` for a file that cannot be read, or that a newer version has written.
  func load() throws -> Contents? {
    guard try onDisk({ try disk.exists(path) }) else { return nil }
    var contents = try Self.read(path, on: disk)
    guard contents.damage != nil else { return contents }
    let bytes = try onDisk { try disk.contents(of: path) }
    try onDisk { try disk.replace(damagedPath, with: bytes) }
    guard !Self.isText(bytes) else { return contents }
    // A log that ends within a sector is refused as a whole, so its records are read from a padded copy.
    let page = 4096
    try onDisk { try disk.replace(draftPath, with: bytes + [UInt8](repeating: 0, count: page - bytes.count % page)) }
    let readable = try Self.readLog(draftPath, on: disk)
    contents.isHolding = readable.isHolding
    contents.queues = readable.queues
    return contents
  }

  /// Checks all outboxes of a home for `weir verify`.
  static func verify(in home: DatabaseHome, _ check: HomeCheck) throws {
    let directory = FilePath.join(home.directory, folder)
    guard try home.disk.exists(directory) else { return }
    for name in try home.disk.list(directory).sorted() where !name.hasSuffix(draftSuffix) {
      let path = FilePath.join(directory, name)
      check.cover(path)
      try check.attempt(of: "the unsent events of a stream") {
        // A server removes the file when its events have left.
        if try home.disk.exists(path), let damage = try read(path, on: home.disk).damage { throw damage }
      } rescue: { rescue in
        try rescue.leaveOut(path)
      }
    }
  }

  private static func isText(_ bytes: [UInt8]) -> Bool {
    ["held\n", "ready\n"].contains { bytes.starts(with: $0.utf8) }
  }

  private static func read(_ path: String, on disk: any Disk) throws -> Contents {
    let bytes = try onDisk { try disk.contents(of: path) }
    return isText(bytes) ? readText(bytes, path) : try readLog(path, on: disk)
  }

  private static func readLog(_ path: String, on disk: any Disk) throws -> Contents {
    var contents = Contents()
    // The records of the snapshot that are still to come; nil before the header.
    var missingCount: Int?
    var refusal: (any Error)?
    do {
      try RecordLog.look(path, on: disk, identity: logIdentity) { bytes, place in
        var decoder = ByteDecoder(bytes, at: place)
        if let count = missingCount {
          missingCount = max(0, count - 1)
          return try apply(&decoder, to: &contents)
        }
        do { try mark.matches(bytes, in: path) } catch { refusal = error }
        guard try decoder.run(mark.bytes.count).elementsEqual(mark.bytes) else {
          throw place.damaged("it is no file of events")
        }
        contents.isHolding = try decoder.truth()
        missingCount = try decoder.count()
      }
      if missingCount != 0 { throw KernelError(.io, "the file '\(path)' is damaged: its last events are missing") }
    } catch  where !error.isShortage { contents.damage = error }
    if let refusal { throw refusal }
    return contents
  }

  private static func apply(_ decoder: inout ByteDecoder, to contents: inout Contents) throws {
    let place = decoder.next
    let route = try decoder.count()
    let change: NoticeQueue.Change
    switch RecordKind(rawValue: try decoder.number()) {
    case .add: change = .add(try (0..<decoder.count()).map { _ in try decoder.text() })
    case .begin:
      change = .begin(.init(id: try decoder.text(), timestamp: try decoder.number(), eventCount: try decoder.count()))
    case .confirm: change = .confirm
    case nil: throw place.damaged("there is no such record")
    }
    guard contents.queues[route, default: NoticeQueue()].permits(change) else {
      throw place.damaged("a record does not fit the events before it")
    }
    contents.queues[route, default: NoticeQueue()].apply(change)
  }

  /// Reads format 5. It has no checksums, so only a line that is no event shows damage.
  private static func readText(_ bytes: [UInt8], _ path: String) -> Contents {
    var contents = Contents(isHolding: bytes.starts(with: "held".utf8))
    for line in bytes.split(separator: 0x0A).dropFirst() {
      let index = line.prefix { $0 != 0x20 }
      guard let route = Int(String(decoding: index, as: UTF8.self)),
        let event = String(validating: line.dropFirst(index.count + 1), as: UTF8.self),
        case .object? = try? JSONParser.document(event)
      else {
        contents.damage = contents.damage ?? FilePlace(path, line.startIndex).damaged("a line is no event")
        continue
      }
      contents.queues[route, default: NoticeQueue()].apply(.add([event]))
    }
    return contents
  }
}
