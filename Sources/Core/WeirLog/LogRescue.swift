import WeirHost

/// Reads the intact records of a damaged log, which may have several files, and counts the losses.
///
///     let rescue = LogRescue(skipsBadRecords: false, on: disk)
///     try rescue.read(path) { record, _ in if rescue.isKeeping { kept.append(record) } }
///     print(rescue.summary)
package final class LogRescue {
  /// Whether the records after a bad one are kept.
  package var skipsBadRecords: Bool
  /// False from the bad record on at which the rescue stops.
  package private(set) var isKeeping = true
  /// Called at each gap with its bytes, and whether the log may have lost more than these.
  package var didFindGap: (_ bytes: [UInt8], _ isOpenEnded: Bool) throws -> Void = { _, _ in }
  package private(set) var gaps: [String] = []
  private var laterCount = 0
  private let disk: any Disk

  package init(skipsBadRecords: Bool, on disk: any Disk) {
    self.skipsBadRecords = skipsBadRecords
    self.disk = disk
  }

  /// The gaps, and the fate of the records after them.
  package var summary: String {
    let found = gaps.joined(separator: "; ")
    guard laterCount > 0 else { return found + "; no readable record follows" }
    let later = laterCount == 1 ? "1 readable record after it is" : "\(laterCount) readable records after it are"
    guard isKeeping else { return "\(found); \(later) left out" }
    return "\(found); \(later) kept; a skipped record may have been a delete, so deleted rows may be back"
  }

  package var hasLeftOutRecords: Bool { !isKeeping && laterCount > 0 }

  /// Reads an end mark. One with an unknown version counts as torn, because no checksum covers the version.
  package func mark(_ path: String) throws -> LogEndMark? {
    do { return try LogEndMark.read(path, on: disk) } catch is KernelError { return nil }
  }

  /// Keeps no further record.
  package func stop() { isKeeping = false }

  /// Notes lost records.
  package func noteGap(_ text: String, bytes: [UInt8] = [], isOpenEnded: Bool = true) throws {
    gaps.append(text)
    try didFindGap(bytes, isOpenEnded)
    if !skipsBadRecords { stop() }
  }

  /// Passes all intact records of a file to `body`, also those that are not kept.
  /// - Parameters:
  ///   - preamble: the number of first records that hold no data, with the header. Their loss is no gap.
  ///   - length: the end of the records by a `LogEndMark`.
  package func read(
    _ path: String, preamble: UInt32 = 1, length: Int = 0, _ body: ([UInt8], FilePlace) throws -> Void
  ) throws {
    guard try disk.exists(path) else { return try noteGap(FilePlace(path).missing.text) }
    var reader = try LogReader(mapping: path, on: disk)
    reader.isShared = true
    while true {
      let (number, start) = (reader.chain.number, reader.end)
      let next = Result { try reader.next() }
      if case .failure(let error) = next, ErrorCause.of(error) == .deviceFailure { throw error }
      if case .success(let record?) = next {
        guard number >= preamble else { continue }
        try body(record.bytes, record.place)
        if !gaps.isEmpty { laterCount += 1 }
      } else if reader.resynchronize() {
        guard reader.chain.number > preamble else { continue }
        let count = reader.chain.number - max(number, preamble)
        try noteGap(
          "'\(path)' has \(count == 1 ? "a bad record" : "\(count) bad records") at byte \(start)",
          bytes: Array(reader.bytes[start..<reader.end]), isOpenEnded: count > 1)
      } else {
        try reader.requireRead(through: reader.bytes.count)
        let isCut = reader.bytes.count < max(length, 1) || reader.bytes.count % LogFragment.sectorBytes != 0
        if case .success = next, start >= length, number >= preamble, !isCut { return }
        return try noteGap(
          "'\(path)' \(isCut ? "is cut short" : "has a bad record") at byte \(start)",
          bytes: Array(reader.bytes[start...].prefix(1 << 16)))
      }
    }
  }
}

extension LogReader {
  /// Moves to the first record after damage whose checksum continues that of a fragment before it.
  /// - Returns: false if there is none.
  fileprivate mutating func resynchronize() -> Bool {
    var seeds = [chain.checksum]
    // A fragment begins here even if its header is damaged.
    var expected = LogFragment.start(behind: end)
    var offset = expected
    while offset + LogFragment.headerBytes <= bytes.count {
      defer { offset += 1 }
      guard offset == expected || bytes[offset + 7] == LogFragment.mark else {
        let isBlank = offset + 16 <= bytes.count && bytes.loadUnaligned(fromByteOffset: offset + 8, as: Int64.self) == 0
        if isBlank, offset > expected { offset += 8 }
        continue
      }
      let fragment = LogFragment(header: UnsafeRawBufferPointer(rebasing: bytes[offset...]))
      let distance = Int(fragment.number) - Int(chain.number)
      guard offset == expected || (0...(offset - end) / LogFragment.headerBytes).contains(distance) else { continue }
      let last = min(offset + LogFragment.headerBytes + fragment.length, bytes.count)
      let checked = UnsafeRawBufferPointer(rebasing: bytes[offset + 4..<last])
      guard let seed = seeds.last(where: { Checksum.of(checked, start: $0) == fragment.checksum }) else {
        // Either the stored checksum is right, or the one of the contents.
        seeds = seeds.suffix(16) + [Checksum.of(checked, start: seeds[seeds.count - 1]), fragment.checksum]
        continue
      }
      if distance > 0, fragment.kind == .whole || fragment.kind == .first {
        chain = LogChain(number: fragment.number, checksum: seed)
        end = offset
        return true
      }
      seeds = [fragment.checksum]
      expected = LogFragment.start(behind: last)
      offset = expected - 1
    }
    return false
  }
}

extension RecordLog {
  /// Replaces a log by one with the records that `fill` adds. It may read the old file meanwhile.
  package static func rewrite(
    _ path: String, on disk: any Disk, identity: UInt64, _ fill: (_ add: ([UInt8]) throws -> Void) throws -> Void
  ) throws {
    let log = try create(path + ".new", on: disk, identity: identity)
    try fill { try log.append([$0], syncs: false) }
    try log.sync()
    try disk.rename(log.path, to: path)
  }
}
