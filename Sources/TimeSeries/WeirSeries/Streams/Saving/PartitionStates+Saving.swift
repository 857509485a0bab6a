import WeirLog

// The states of a range of partitions are saved field by field, and numbered from the start of that range. The fields
// lie in three records, because later formats have added some.
extension PartitionStates {
  func saveWritten(of partitions: Range<Int>, _ encoder: inout ByteEncoder) {
    encoder.add(partitions.map { self[$0].written })
  }

  mutating func restoreWritten(of partitions: Range<Int>, _ decoder: inout ByteDecoder) throws {
    for (partition, starts) in zip(partitions, try decoder.states(SortedTimes.self)) {
      self[partition].written = starts
    }
  }

  func saveHorizons(of partitions: Range<Int>, _ encoder: inout ByteEncoder) {
    encoder.add(words: records(of: partitions) { $0.horizon.map { [$0.firstTick, $0.firstStart, $0.safeTick] } })
  }

  mutating func restoreHorizons(of partitions: Range<Int>, _ decoder: inout ByteDecoder) throws {
    for words in try decoder.records(width: 4) {
      self[try decoder.partition(words[0], among: partitions)].horizon =
        WindowHorizon(firstTick: words[1], firstStart: words[2], safeTick: words[3])
    }
  }

  /// Saves the borders and the kept entries.
  /// - Parameter tagged: pairs of a negative tag and a value, which share the list of the borders.
  func saveHistory(of partitions: Range<Int>, tagged: [Word], _ book: any WindowBook, _ encoder: inout ByteEncoder) {
    var words = tagged
    for border in PartitionState.Border.allCases where border != .loadedTick && contains(border) {
      words += records(of: partitions, tag: Word(border.rawValue)) { $0[border].map { [$0] } }
    }
    encoder.add(words: words)
    encoder.add(words: records(of: partitions) { $0[.loadedTick].map { [$0] } })
    encoder.add(words: records(of: partitions) { $0.horizon.map { [$0.lowestTick] } })
    let keeping = partitions.filter { !self[$0].keptEntries.isEmpty }
    encoder.add(UInt64(keeping.count))
    for partition in keeping {
      encoder.add(UInt64(partition - partitions.lowerBound))
      book.program.layout.save(self[partition].keptEntries, &encoder)
    }
  }

  /// - Returns: the tagged pairs.
  mutating func restoreHistory(
    of partitions: Range<Int>, _ book: any WindowBook, _ decoder: inout ByteDecoder
  ) throws -> [[Word]] {
    let pairs = try decoder.records(width: 2)
    for words in pairs where words[0] >= 0 {
      guard let border = PartitionState.Border(rawValue: Int(words[0] >> 32)) else {
        throw decoder.next.damaged("a stream has an unknown border of its windows")
      }
      self[try decoder.partition(words[0] & 0xffff_ffff, among: partitions)][border] = words[1]
    }
    for words in try decoder.records(width: 2) {
      self[try decoder.partition(words[0], among: partitions)][.loadedTick] = words[1]
    }
    for words in try decoder.records(width: 2) {
      self[try decoder.partition(words[0], among: partitions)].horizon?.lowestTick = words[1]
    }
    for _ in 0..<(try decoder.count()) {
      let number = try decoder.number(Word.self)
      let entries = try book.program.layout.restore(&decoder, width: book.entryWidth)
      self[try decoder.partition(number, among: partitions)].keptEntries = entries
    }
    return pairs.filter { $0[0] < 0 }
  }

  /// The number and the words of each partition that has some.
  /// - Parameter tag: goes into the upper half of the numbers.
  private func records(of partitions: Range<Int>, tag: Word = 0, _ words: (PartitionState) -> [Word]?) -> [Word] {
    var records: [Word] = []
    for partition in partitions {
      guard let own = words(self[partition]) else { continue }
      records.append(tag << 32 | Word(partition - partitions.lowerBound))
      records += own
    }
    return records
  }
}

extension ByteDecoder {
  /// The partition that was saved under a number.
  func partition(_ number: Word, among partitions: Range<Int>) throws -> Int {
    guard number >= 0, number < partitions.count else { throw next.damaged("a stream has no partition \(number)") }
    return partitions.lowerBound + Int(number)
  }
}
