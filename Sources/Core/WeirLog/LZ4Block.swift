import WeirHost

/// The block format of LZ4: runs of plain bytes, each followed by a copy of bytes that came before.
/// - Source: `lz4_Block_format.md` of the LZ4 project.
package enum LZ4Block {
  private static let matchMin = 4
  /// The last match begins so many bytes before the end, or earlier.
  private static let matchStartMargin = 12
  /// The last bytes are plain.
  private static let plainTail = 5
  private static let distanceMax = 65_535
  private static let hashBits = 14
  /// Between two looks at whether to stop: some milliseconds.
  private static let bytesPerLook = 1 << 20

  /// - Returns: nil where the block would not be shorter than `source`, and after a request to stop.
  package static func compress(_ source: UnsafeRawBufferPointer) -> [UInt8]? {
    guard let start = source.baseAddress, source.count > matchStartMargin, source.count <= Int(Int32.max) else {
      return nil
    }
    let block = [UInt8](unsafeUninitializedCapacity: source.count) { target, count in
      count = compress(start, source.count, into: target) ?? 0
    }
    return block.isEmpty ? nil : block
  }

  /// A block without matches, which is a little longer than `source`.
  package static func stored(_ source: UnsafeRawBufferPointer) -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: source.count + source.count / 255 + 3) { target, count in
      var writer = BlockWriter(target: target)
      let hasRoom: Bool = writer.addLast(source)
      precondition(hasRoom, "the block has room for the bytes and their length")
      count = writer.count
    }
  }

  /// - Returns: how many bytes were written; nil where `target`, which is as long as the source, has no room.
  private static func compress(
    _ source: UnsafeRawPointer, _ count: Int, into target: UnsafeMutableBufferPointer<UInt8>
  ) -> Int? {
    var writer = BlockWriter(target: target)
    return withUnsafeTemporaryAllocation(of: Int32.self, capacity: 1 << hashBits) { places -> Int? in
      places.initialize(repeating: -1)
      var (plainStart, position, nextLook) = (0, 0, bytesPerLook)
      while position < count - matchStartMargin {
        if position >= nextLook {
          if StopFlag.isRaised { return nil }
          nextLook = position + bytesPerLook
        }
        let word = source.loadUnaligned(fromByteOffset: position, as: UInt32.self)
        let hash = Int((word &* 2_654_435_761) >> UInt32(32 - hashBits))
        let candidate = Int(places[hash])
        places[hash] = Int32(truncatingIfNeeded: position)
        guard candidate >= 0, position - candidate <= distanceMax,
          source.loadUnaligned(fromByteOffset: candidate, as: UInt32.self) == word
        else {
          // Where nothing matches for long, the steps grow.
          position += 1 + (position - plainStart) >> 6
          continue
        }
        var length = matchMin
        while position + length + 8 <= count - plainTail,
          source.loadUnaligned(fromByteOffset: candidate + length, as: UInt64.self)
            == source.loadUnaligned(fromByteOffset: position + length, as: UInt64.self)
        { length += 8 }
        while position + length < count - plainTail,
          source.load(fromByteOffset: candidate + length, as: UInt8.self)
            == source.load(fromByteOffset: position + length, as: UInt8.self)
        { length += 1 }
        let plain = UnsafeRawBufferPointer(start: source + plainStart, count: position - plainStart)
        guard writer.add(plain, distance: position - candidate, length: length) else { return nil }
        position += length
        plainStart = position
      }
      let rest = UnsafeRawBufferPointer(start: source + plainStart, count: count - plainStart)
      return writer.addLast(rest) ? writer.count : nil
    }
  }

  /// - Parameter count: of the bytes that were compressed.
  /// - Throws: `.io` for bytes that are no such block.
  package static func decompress(
    _ block: UnsafeRawBufferPointer, count: Int, at place: FilePlace
  ) throws -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: count) { target, written in
      let bytes = UnsafeMutableRawBufferPointer(start: target.baseAddress, count: count)
      guard decompress(block, into: bytes) == count else { throw damaged(place) }
      written = count
    }
  }

  /// - Parameter start: the number of bytes that earlier blocks have written. The block may copy from them.
  /// - Returns: the end of the bytes written; nil for bytes that are no block, or that expand to more than `target`.
  package static func decompress(
    _ block: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer, after start: Int = 0
  ) -> Int? {
    var (reader, written) = (BlockReader(block: block), start)
    while !reader.isAtEnd {
      reader.copyShortSequences(into: target, written: &written)
      guard let plain = reader.plainRun(), plain.count <= target.count - written else { return nil }
      UnsafeMutableRawBufferPointer(rebasing: target[written...]).copyMemory(from: plain)
      written += plain.count
      if reader.isAtEnd { break }
      guard let match = reader.match(), match.distance > 0, match.distance <= written,
        match.length <= target.count - written
      else { return nil }
      // The copy may overlap what it copies, so it takes no more bytes at a time than the distance.
      var offset = written
      written += match.length
      while match.distance >= 8, offset < written, offset &+ 8 <= target.count {
        let word = target.loadUnaligned(fromByteOffset: offset &- match.distance, as: UInt64.self)
        target.storeBytes(of: word, toByteOffset: offset, as: UInt64.self)
        offset &+= 8
      }
      while offset < written {
        target[offset] = target[offset &- match.distance]
        offset &+= 1
      }
    }
    return written
  }

  private static func damaged(_ place: FilePlace) -> KernelError { place.damaged("its compressed bytes are no block") }

  // A token has the length of the plain run in its upper half, and that of the match, less 4, in its lower half.
  // Lengths from 15 on go on in bytes of their own, up to one below 255.

  private struct BlockWriter {
    let target: UnsafeMutableBufferPointer<UInt8>
    private(set) var count = 0

    init(target: UnsafeMutableBufferPointer<UInt8>) { self.target = target }

    mutating func add(_ plain: UnsafeRawBufferPointer, distance: Int, length: Int) -> Bool {
      let length = length - matchMin
      guard addPlain(plain, matchNibble: UInt8(min(length, 15)), bytesBehind: 2 + length / 255 + 1) else {
        return false
      }
      target[count] = UInt8(truncatingIfNeeded: distance)
      target[count + 1] = UInt8(truncatingIfNeeded: distance >> 8)
      count += 2
      addRest(of: length)
      return true
    }

    mutating func addLast(_ plain: UnsafeRawBufferPointer) -> Bool {
      addPlain(plain, matchNibble: 0, bytesBehind: 0) && count < target.count
    }

    private mutating func addPlain(_ plain: UnsafeRawBufferPointer, matchNibble: UInt8, bytesBehind: Int) -> Bool {
      guard count + 1 + plain.count / 255 + 1 + plain.count + bytesBehind <= target.count else { return false }
      target[count] = UInt8(min(plain.count, 15)) << 4 | matchNibble
      count += 1
      addRest(of: plain.count)
      UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(target)[count...]).copyMemory(from: plain)
      count += plain.count
      return true
    }

    private mutating func addRest(of length: Int) {
      guard length >= 15 else { return }
      var rest = length - 15
      while rest >= 255 {
        target[count] = 255
        count += 1
        rest -= 255
      }
      target[count] = UInt8(rest)
      count += 1
    }
  }

  private struct BlockReader {
    let block: UnsafeRawBufferPointer
    private var offset = 0
    private var matchNibble = 0

    init(block: UnsafeRawBufferPointer) { self.block = block }

    var isAtEnd: Bool { offset == block.count }

    private mutating func byte() -> Int? {
      guard offset < block.count else { return nil }
      defer { offset += 1 }
      return Int(block[offset])
    }

    private mutating func length(_ nibble: Int) -> Int? {
      guard nibble == 15 else { return nibble }
      var length = nibble
      while let next = byte() {
        length += next
        if next < 255 { return length }
      }
      return nil
    }

    /// Decodes sequences whose lengths fit into their token, with copies of a fixed size. It leaves the last bytes of
    /// the block and of the target, and every fault, to the caller.
    @inline(__always)
    mutating func copyShortSequences(into target: UnsafeMutableRawBufferPointer, written: inout Int) {
      guard let source = block.baseAddress, let start = target.baseAddress else { return }
      while offset &+ 18 <= block.count, written &+ 40 <= target.count {
        let token = Int(source.load(fromByteOffset: offset, as: UInt8.self))
        let (plain, length) = (token &>> 4, token & 15)
        let distance = Int(
          UInt16(littleEndian: source.loadUnaligned(fromByteOffset: offset &+ 1 &+ plain, as: UInt16.self)))
        guard plain < 15, length < 15, distance >= 8, distance <= written &+ plain else { return }
        (start + written).copyMemory(from: source + (offset &+ 1), byteCount: 16)
        let match = start + (written &+ plain)
        match.copyMemory(from: match - distance, byteCount: 8)
        (match + 8).copyMemory(from: match + 8 - distance, byteCount: 8)
        (match + 16).copyMemory(from: match + 16 - distance, byteCount: 2)
        offset &+= 3 &+ plain
        written &+= plain &+ length &+ matchMin
      }
    }

    mutating func plainRun() -> UnsafeRawBufferPointer? {
      guard let token = byte(), let count = length(token >> 4), count <= block.count - offset else { return nil }
      matchNibble = token & 15
      defer { offset += count }
      return UnsafeRawBufferPointer(rebasing: block[offset..<offset + count])
    }

    mutating func match() -> (distance: Int, length: Int)? {
      guard let low = byte(), let high = byte(), let length = length(matchNibble) else { return nil }
      return (low | high << 8, length + matchMin)
    }
  }
}
