import WeirHost

extension SegmentedLog {
  /// Reads what is left of a log that cannot be opened, without changing it: the entries that nothing contradicts, in
  /// their order.
  ///
  /// Behind damage a fragment is believed when the next one has a checksum that goes on from its own.
  /// - Returns: whether the last entry that was written is among them.
  /// - Throws: `.io` for files that cannot be read at all; what `body` throws.
  package static func salvage(
    _ directory: String, on disk: any Disk, _ body: (Entry) throws -> Void
  ) throws -> Bool {
    let files = SegmentFiles(directory, disk, 0)
    var isEndKnown = true
    for number in try onDisk({ try disk.list(directory) }).compactMap(SegmentFiles.number).sorted() {
      let path = files.path(number)
      let bytes = try onDisk { try disk.copiedContents(of: path) }
      isEndKnown = try bytes.withUnsafeBytes { try salvage($0, path, body) }
    }
    return isEndKnown
  }

  private static func salvage(
    _ bytes: UnsafeRawBufferPointer, _ path: String, _ body: (Entry) throws -> Void
  ) throws -> Bool {
    try RecordLog.refuseNewerFormat(bytes, path)
    var reader = LogReader(bytes, path)
    while true {
      let found: LogReader.Record?
      do { found = try reader.next() } catch {
        guard reader.skipDamage() else { return false }
        continue
      }
      guard let found else { return true }
      guard found.kind == .whole else { continue }
      let entry = try SegmentFiles.entry(found)
      if entry.count > 0 { try body(entry) }
    }
  }
}

extension LogReader {
  /// Goes on at the first record behind damage whose beginning can be trusted.
  /// - Returns: false where there is none.
  mutating func skipDamage() -> Bool {
    var sector = LogFragment.roundedUp(end + 1)
    while sector + LogFragment.headerBytes <= bytes.count {
      if let (chain, end) = trusted(at: sector) {
        (self.chain, self.end) = (chain, end)
        return true
      }
      sector += LogFragment.sectorBytes
    }
    return false
  }

  /// The end of a record that has a fragment at `offset`, if the fragments from there on confirm each other.
  private func trusted(at offset: Int) -> (LogChain, Int)? {
    var fragment = LogFragment(header: UnsafeRawBufferPointer(rebasing: bytes[offset...]))
    guard fragment.mark == LogFragment.mark, fragment.kind != nil else { return nil }
    var end = offset + LogFragment.headerBytes + fragment.length
    while true {
      var chain = LogChain()
      let isLast = fragment.kind == .whole || fragment.kind == .last
      (chain.number, chain.checksum) = (fragment.number + (isLast ? 1 : 0), fragment.checksum)
      let next = LogFragment.start(behind: end)
      guard let (confirmed, piece) = try? self.fragment(at: next, chain) else { return nil }
      if isLast { return (chain, end) }
      fragment = confirmed
      end = next + LogFragment.headerBytes + piece.count
    }
  }
}
