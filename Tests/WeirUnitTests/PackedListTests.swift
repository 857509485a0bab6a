import Testing
import WeirHost
import WeirStorage
import WeirTables

/// Tests of array vectors, elements of 16 bytes and patched integers in the files of databases.
@Suite struct PackedListTests {
  /// Values in one of the shapes that the encodings tell apart, with a few outliers.
  private static func values(
    _ type: ElementType, count: Int, period: Int, _ random: inout SeededRandom
  ) throws -> Vector {
    let vector: FixedVector = try FixedVector(type, count: count, scale: type.isDecimal ? 2 : 0)
    let halves: Int = type.storage == .wide ? 2 : 1
    let factor: Int64 = [1, 1, 7, 100, 1 << 20].randomElement(using: &random) ?? 1
    let distance: Int = halves * ([0, 1, period].randomElement(using: &random) ?? 0)
    let outliers: [Int64] = [.min, .max, .min + 1, 0, -1, 1 << 40, 12345]
    let rarity: Int = [20, 500, .max].randomElement(using: &random) ?? 1
    var words: [Int64] = []
    for index in 0..<count * halves {
      let before: Int64 = distance > 0 && index >= distance ? words[index - distance] : 1000
      words.append(before + factor * Int64.random(in: -3...3, using: &random))
      let isOutlier: Bool = Int.random(in: 0..<rarity, using: &random) == 0
      let word: Int64 = isOutlier ? outliers[index % outliers.count] : words[index]
      switch type.storage {
      case .int8: vector.pointer(Int8.self)[index] = Int8(clamping: word)
      case .int16: vector.pointer(Int16.self)[index] = Int16(clamping: word)
      case .int32: vector.pointer(Int32.self)[index] = Int32(clamping: word)
      case .float: vector.pointer(Float.self)[index] = word == .min ? .null : Float(word) / 4
      case _ where type == .double || type == .point:
        vector.raw.storeBytes(of: word == .min ? .null : Double(word) / 100, toByteOffset: 8 * index, as: Double.self)
      default: vector.raw.storeBytes(of: word, toByteOffset: 8 * index, as: Int64.self)
      }
    }
    return vector
  }

  /// - Returns: the disk, and the path of the column's file.
  private static func stored(_ column: Vector) throws -> (disk: MemoryDisk, path: String) {
    let disk: MemoryDisk = MemoryDisk()
    try PackedColumnTests.table(on: disk, like: column).append([column])
    return (disk, try #require(try PackedColumnTests.files(below: "/home/weir/dfs/packed", on: disk).first))
  }

  private static func read(_ disk: MemoryDisk) throws -> Vector {
    try PackedColumnTests.table(on: disk).rows(in: nil).columns[0]
  }

  @Test(arguments: [ElementType.char, .short, .int, .long, .float, .double, .uuid, .decimal128, .point])
  func seededColumnsComeBackBitForBit(type: ElementType) throws {
    var packedCount: Int = 0
    for seed in 0..<8 {
      var random: SeededRandom = SeededRandom(seed: UInt64(seed) << 8 | UInt64(type.rawValue))
      let period: Int = [1, 1, 2, 3, 3, 10, 10, 5000][seed]
      var offsets: [Int] = [0]
      while offsets[offsets.count - 1] < 9000 {
        let isRagged: Bool = seed == 4 || seed == 6 && offsets.count % 50 == 0
        offsets.append(offsets[offsets.count - 1] + (isRagged ? Int.random(in: 0...3, using: &random) : period))
      }
      let values: Vector = try Self.values(type, count: offsets[offsets.count - 1], period: period, &random)
      let (disk, path) = try Self.stored(seed < 2 ? values : ArrayVector(offsets: offsets, values: values))
      let read: Vector = try Self.read(disk)
      let lists: ArrayVector? = read as? ArrayVector
      #expect(lists?.offsets == (seed < 2 ? nil : offsets), "seed \(seed)")
      #expect(read.type == type && read.scale == values.scale)
      #expect(PackedColumnTests.bits(lists?.values ?? read) == PackedColumnTests.bits(values), "seed \(seed)")
      if try disk.copiedContents(of: path).suffix(8).elementsEqual("weircol4".utf8) { packedCount += 1 }
    }
    #expect(packedCount >= 3)
  }

  /// Ten levels of a price that moves by a cent, and jumps in every hundredth row.
  private static func book(_ type: ElementType, rows: Int) throws -> ArrayVector {
    let cents: Vector = try FixedVector.ofIntegers(.long, count: rows * 10) { index in
      let row: Int = index / 10
      return Int64(row / 100 * 7919 + row * row % 7 / 4 + index % 10 * 37)
    }
    return ArrayVector(offsets: (0...rows).map { $0 * 10 }, values: try cents.cast(to: type))
  }

  @Test(arguments: [ElementType.int, .double, .decimal128]) func aBookTakesFewBits(type: ElementType) throws {
    let (disk, path) = try Self.stored(try Self.book(type, rows: 5000))
    #expect(try disk.copiedContents(of: path).count < 5000 * 4)
  }

  /// The change is the polynomial of CRC-32C, so the checksums pass and the decoders get the wrong bytes.
  @Test(arguments: [ElementType.int, .decimal128]) func noDamageCrashes(type: ElementType) throws {
    let (disk, path) = try Self.stored(try Self.book(type, rows: 450))
    let bytes: [UInt8] = try disk.copiedContents(of: path)
    var errorCount: Int = 0
    for offset in 0..<bytes.count - 5 where offset < 90 || offset % 7 == 0 {
      var changed: [UInt8] = bytes
      for (index, byte) in [0xF1, 0x76, 0xEC, 0x05, 0x01].enumerated() { changed[offset + index] ^= UInt8(byte) }
      try disk.write(changed, to: path)
      do { #expect(try Self.read(disk).count == 450) } catch is KernelError { errorCount += 1 }
      changed[offset] ^= 1
      try disk.write(changed, to: path)
      #expect(throws: KernelError.self, "offset \(offset)") { try Self.read(disk) }
    }
    #expect(errorCount > 30)
  }
}
