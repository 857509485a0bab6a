import WeirHost

/// Reads the records of a log one by one, and tells a torn end from damage.
struct LogReader {
  struct Record {
    let kind: LogFragment.Kind
    let bytes: [UInt8]
    let place: FilePlace
  }

  private(set) var bytes: UnsafeRawBufferPointer
  private let path: String
  /// Whether a `SharedLog` wrote the file: a record that a killed process did not finish has eight zeros first.
  var isShared = false
  /// Behind the last whole record.
  var chain = LogChain()
  var end = 0
  /// The mapping that has the bytes; nil for a copy.
  private var source: (file: MappedFile, disk: any Disk)?
  /// The offset before which `evict` has released the pages.
  private var residentStart: Int = 0

  init(_ bytes: UnsafeRawBufferPointer, _ path: String) {
    self.bytes = bytes
    self.path = path
  }

  /// Reads a file as memory, which stays valid as long as the reader. A page that cannot be read has zeros, so code
  /// that takes zeros in `bytes` for an answer calls `requireRead`.
  init(mapping path: String, on disk: any Disk) throws(HostError) {
    let file: MappedFile = try disk.map(path)
    file.watch()
    self.init(file.bytes, path)
    source = (file, disk)
  }

  /// Goes on behind a record that somebody has read before.
  mutating func seek(to position: LogPosition) {
    end = min(position.byteOffset, bytes.count)
    chain = LogChain(number: position.number ?? numberOfNext, checksum: position.checksum)
    residentStart = min(residentStart, end)
  }

  private var numberOfNext: UInt32 {
    let start = LogFragment.start(behind: end)
    return start + LogFragment.headerBytes <= bytes.count ? header(at: start).number : 0
  }

  /// - Precondition: the file has a whole header there.
  func header(at offset: Int) -> LogFragment { LogFragment(header: UnsafeRawBufferPointer(rebasing: bytes[offset...])) }

  /// Checks that the device has delivered the bytes up to an offset. Those that a writer has cut off count as zeros.
  /// - Throws: `.io` that names the file.
  func requireRead(through offset: Int) throws {
    guard let source, case let lost = source.file.lostOffset, lost <= offset else { return }
    try onDisk {
      if try source.disk.status(of: path)?.size ?? .max > lost { throw HostError.deviceFailure("read", path) }
    }
  }

  /// Takes the pages that were read out of the resident memory, where they would count against its limit.
  mutating func evict() {
    guard end - residentStart >= 1 << 20, let base = bytes.baseAddress else { return }
    source?.file.evict(from: base + residentStart, to: base + end)
    residentStart = end
  }

  var position: LogPosition { LogPosition(byteOffset: end, checksum: chain.checksum, number: chain.number) }
  var place: FilePlace { FilePlace(path, end) }

  /// - Throws: `.io` for a length that no write leaves behind, not even one that a crash cut short: the file was cut
  ///   later, as by an interrupted copy.
  func requireWholeSectors() throws {
    guard bytes.count % LogFragment.sectorBytes != 0 else { return }
    throw FilePlace(path, bytes.count).damaged(
      "it ends within a sector of \(LogFragment.sectorBytes) bytes, so a part of it is missing")
  }

  /// Ignores the bytes after the last whole sector.
  mutating func dropPartialSector() {
    bytes = UnsafeRawBufferPointer(rebasing: bytes.dropLast(bytes.count % LogFragment.sectorBytes))
  }

  /// Whether there is something behind the last whole record that does not belong to it.
  var hasRest: Bool { bytes.count != LogFragment.roundedUp(end) || bytes[end...].contains { $0 != 0 } }

  /// The next record; nil behind the last one that is whole.
  /// - Throws: `.io` where the file is damaged.
  mutating func next() throws -> Record? {
    var (chain, offset) = (chain, end)
    var record: [UInt8] = []
    var kind: LogFragment.Kind?
    while true {
      offset = LogFragment.start(behind: offset)
      guard let (fragment, piece) = try fragment(at: offset, chain) else { return nil }
      let isFirst = kind == nil
      guard isFirst == (fragment.kind != .middle && fragment.kind != .last) else {
        throw FilePlace(path, offset).damaged("fragments of records are not in order")
      }
      if isFirst { kind = fragment.kind }
      record.append(contentsOf: UnsafeRawBufferPointer(rebasing: piece).assumingMemoryBound(to: UInt8.self))
      chain.checksum = fragment.checksum
      let start = end
      offset += LogFragment.headerBytes + fragment.length
      guard fragment.kind == .first || fragment.kind == .middle else {
        chain.number += 1
        (self.chain, end) = (chain, offset)
        return Record(kind: kind == .header ? .header : .whole, bytes: record, place: FilePlace(path, start))
      }
    }
  }

  /// The fragment at a place; nil where the writing ended.
  /// - Precondition: the file consists of whole sectors.
  func fragment(at offset: Int, _ chain: LogChain) throws -> (LogFragment, Slice<UnsafeRawBufferPointer>)? {
    let place = FilePlace(path, offset)
    guard offset + LogFragment.headerBytes <= bytes.count else { return nil }
    let sectorEnd = LogFragment.roundedUp(offset + 1)
    if bytes[offset..<min(sectorEnd, bytes.count)].allSatisfy({ $0 == 0 }) || isUnfinished(at: offset, chain) {
      try requireRead(through: offset)
      try requireEnd(behind: sectorEnd, chain)
      return nil
    }
    let fragment = header(at: offset)
    let start = offset + LogFragment.headerBytes
    guard fragment.mark == LogFragment.mark, fragment.number == chain.number, fragment.kind != nil,
      start + fragment.length <= sectorEnd
    else {
      throw place.damaged("there is no record where one is expected")
    }
    guard start + fragment.length <= bytes.count else { throw place.damaged("it ends within a record") }
    let checked = UnsafeRawBufferPointer(rebasing: bytes[offset + 4..<start + fragment.length])
    guard Checksum.of(checked, start: chain.checksum) == fragment.checksum else {
      throw place.damaged("the checksum of a record differs")
    }
    return (fragment, bytes[start..<start + fragment.length])
  }

  private func isUnfinished(at offset: Int, _ chain: LogChain) -> Bool {
    guard isShared, bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self) == 0 else { return false }
    let number = UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: offset + 8, as: UInt32.self))
    return number == chain.number || number == 0
  }

  /// - Throws: `.io` when a record of a later write is there: the missing record was synced before that write began.
  private func requireEnd(behind offset: Int, _ chain: LogChain) throws {
    var sector = offset
    while sector + LogFragment.headerBytes <= bytes.count {
      let fragment = header(at: sector)
      if fragment.mark == LogFragment.mark, fragment.kind != nil, fragment.firstOfWrite > chain.number {
        throw FilePlace(path, offset).damaged("a record is missing before later ones")
      }
      sector += LogFragment.sectorBytes
    }
  }
}
