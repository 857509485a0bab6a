import WeirHost

/// A piece of a record inside of one sector: checksum, length, kind, a mark, the record's number, and its bytes.
package struct LogFragment {
  enum Kind: UInt8 {
    /// What a log begins with.
    case header = 1
    case whole, first, middle, last

    /// The kind of a fragment of a record of this kind.
    func ofFragment(isFirst: Bool, isLast: Bool) -> Kind {
      switch (isFirst, isLast) {
      case (true, true): self
      case (true, false): .first
      case (false, false): .middle
      case (false, true): .last
      }
    }
  }

  /// What disks write whole. Those with larger sectors write several of these whole.
  package static let sectorBytes = 512
  static let headerBytes = 12
  static let mark: UInt8 = 0x57

  /// Records that one write may add.
  static let recordsPerWriteMax = 1 << 12

  /// The largest distance that a header can hold.
  static let distanceMax = 255 << 19

  /// A number of records in 12 bits: up to 2,047 as it is, above that 8 significant bits, rounded up.
  static func packedDistance(_ count: Int) -> Int {
    guard count >= 1 << 11 else { return count }
    var shift = 4
    while (count + (1 << shift) - 1) >> shift > 255 { shift += 1 }
    return 1 << 11 | (shift - 4) << 7 | ((count + (1 << shift) - 1) >> shift & 0x7F)
  }

  private static func distance(packed: Int) -> Int {
    packed < 1 << 11 ? packed : (packed & 0x7F | 0x80) << (packed >> 7 & 0xF + 4)
  }

  let checksum: UInt32
  let length: Int
  /// Nil for a number that no kind has.
  let kind: Kind?
  let mark: UInt8
  let number: UInt32
  /// Records before this one were synced when the fragment was written. Not more than the number of the first record
  /// that the same write added.
  let firstOfWrite: UInt32

  /// - Precondition: there are as many bytes as a header has.
  init(header bytes: UnsafeRawBufferPointer) {
    checksum = UInt32(littleEndian: bytes.loadUnaligned(as: UInt32.self))
    let size = UInt16(littleEndian: bytes.loadUnaligned(fromByteOffset: 4, as: UInt16.self))
    // No sector is longer than 9 bits tell, and kinds need 3: the other bits count the records before it in its write.
    length = Int(size & 0x1FF)
    kind = Kind(rawValue: bytes[6] & 7)
    mark = bytes[7]
    number = UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt32.self))
    let distance = LogFragment.distance(packed: Int(size >> 9) | Int(bytes[6] >> 3) << 7)
    firstOfWrite = number - min(number, UInt32(distance))
  }

  static func roundedUp(_ offset: Int) -> Int { (offset + sectorBytes - 1) / sectorBytes * sectorBytes }

  /// Where a fragment that comes behind `offset` begins: where its header and a byte have room.
  static func start(behind offset: Int) -> Int {
    let left = sectorBytes - offset % sectorBytes
    return left > headerBytes ? offset : offset + left
  }

  /// Bytes of a record that a fragment at `start` can hold.
  static func room(at start: Int) -> Int { sectorBytes - start % sectorBytes - headerBytes }
}

/// A place between two records of a log, from which those behind it can be read.
package struct LogPosition: Sendable, Equatable {
  /// Where the record before it ends.
  package let byteOffset: Int
  /// That of the record before it, from which the next one goes on.
  package let checksum: UInt32
  /// The number of the next record; nil where that record has to say it.
  let number: UInt32?

  /// The start of a file.
  static let start: LogPosition = LogPosition(byteOffset: 0, checksum: 0, number: 0)

  init(byteOffset: Int, checksum: UInt32, number: UInt32?) {
    (self.byteOffset, self.checksum, self.number) = (byteOffset, checksum, number)
  }
}

/// What a record's fragments depend on: how many records there are before it, and the checksum of the last fragment.
struct LogChain {
  /// Of the next record.
  var number: UInt32 = 0
  var checksum: UInt32 = 0

  /// Adds a record as fragments behind `bytes`, which begin at a sector.
  /// - Parameter recordsBefore: those that the same write adds before it.
  mutating func encode(_ record: [UInt8], _ kind: LogFragment.Kind, recordsBefore: Int, into bytes: inout [UInt8]) {
    record.withUnsafeBytes { record in
      var rest = record[...]
      var isFirst = true
      repeat {
        let start = LogFragment.start(behind: bytes.count)
        let piece = UnsafeRawBufferPointer(rebasing: rest.prefix(LogFragment.room(at: start)))
        rest = rest.dropFirst(piece.count)
        bytes.append(contentsOf: repeatElement(0, count: start + LogFragment.headerBytes - bytes.count))
        bytes.append(contentsOf: piece)
        let kind = kind.ofFragment(isFirst: isFirst, isLast: rest.isEmpty)
        bytes.withUnsafeMutableBytes { bytes in
          encode(
            piece, kind, recordsBefore: recordsBefore, into: UnsafeMutableRawBufferPointer(rebasing: bytes[start...]))
        }
        isFirst = false
      } while !rest.isEmpty
    }
    number += 1
  }

  /// Writes one fragment to the beginning of `target`.
  mutating func encode(
    _ piece: UnsafeRawBufferPointer, _ kind: LogFragment.Kind, recordsBefore: Int,
    into target: UnsafeMutableRawBufferPointer
  ) {
    let distance = LogFragment.packedDistance(recordsBefore)
    let size = UInt16(piece.count | (distance & 0x7F) << 9)
    target.storeBytes(of: size.littleEndian, toByteOffset: 4, as: UInt16.self)
    target[6] = kind.rawValue | UInt8(distance >> 7) << 3
    target[7] = LogFragment.mark
    target.storeBytes(of: number.littleEndian, toByteOffset: 8, as: UInt32.self)
    let end = LogFragment.headerBytes + piece.count
    if piece.count > 0 {
      UnsafeMutableRawBufferPointer(rebasing: target[LogFragment.headerBytes..<end]).copyMemory(from: piece)
    }
    checksum = Checksum.of(UnsafeRawBufferPointer(rebasing: target[4..<end]), start: checksum)
    target.storeBytes(of: checksum.littleEndian, as: UInt32.self)
  }
}
