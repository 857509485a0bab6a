import WeirHost
import WeirLog
import WeirTables

extension SortedTimes: SavedState {
  func save(_ encoder: inout ByteEncoder) { encoder.add(words: times) }
  init(saved decoder: inout ByteDecoder) throws { self.init(try decoder.words()) }
}

extension MinHeap<DueWindow>: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(words: elements.flatMap { [$0.time, Int64($0.partition), $0.start] })
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init()
    let words = try decoder.words()
    for place in stride(from: 0, to: words.count - words.count % 3, by: 3) {
      insert(DueWindow(time: words[place], partition: Int(words[place + 1]), start: words[place + 2]))
    }
  }
}

extension Set<WindowID>: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    let sorted = sorted { ($0.partition, $0.start) < ($1.partition, $1.start) }
    encoder.add(words: sorted.flatMap { [Int64($0.partition), $0.start] })
  }

  init(saved decoder: inout ByteDecoder) throws {
    let words = try decoder.words()
    self = Set(
      stride(from: 0, to: words.count - words.count % 2, by: 2).map {
        WindowID(partition: Int(words[$0]), start: words[$0 + 1])
      })
  }
}

extension LateRows: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(UInt64(count))
    encoder.add(words: newest.flatMap { [$0.time, $0.delay, $0.arrival, $0.reason.rawValue] })
  }

  init(saved decoder: inout ByteDecoder) throws {
    let count = try decoder.count()
    let words = try decoder.words()
    self.init(
      stride(from: 0, to: words.count - words.count % 4, by: 4).map {
        Entry(
          time: words[$0], delay: words[$0 + 1], arrival: words[$0 + 2],
          reason: Reason(rawValue: words[$0 + 3]) ?? .expired)
      }, count: count)
  }
}

extension PartitionNumbers: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(UInt64(keys.count))
    encoder.add(words: keys.words)
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init()
    let count = try decoder.count()
    let words = try decoder.words()
    let width = count > 0 ? words.count / count : 0
    words.withUnsafeBufferPointer { words in
      for row in 0..<count { _ = number(of: UnsafeBufferPointer(rebasing: words[row * width..<(row + 1) * width])) }
    }
  }
}

extension TextPool {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(UInt64(count))
    for number in 0..<count { encoder.add(text(Int64(number))) }
  }

  func restore(_ decoder: inout ByteDecoder) throws {
    let texts = try (0..<decoder.count()).map { _ in try decoder.text() }
    // The texts are saved only with the first partition of a trigger.
    if texts.count > 2 { setTexts(texts) }
  }
}

// MARK: Rows

extension SeriesSource.Rows: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(words: tables)
    encoder.add(UInt32(columns.count))
    for column in columns {
      encoder.add(StoredType(of: column))
      encoder.add(UInt64(column.count))
      encoder.add(elements: column)
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    tables = try decoder.words()
    columns = []
    for _ in 0..<(try decoder.number(UInt32.self)) {
      let type = try decoder.storedType()
      columns.append(try decoder.elements(type, count: try decoder.count()))
    }
  }
}

extension StreamInput: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    for rows in [deleted, replaced] {
      encoder.add(isTrue: rows != nil)
      rows?.save(&encoder)
    }
    inserted.save(&encoder)
    stored.save(&encoder)
  }

  init(saved decoder: inout ByteDecoder) throws {
    deleted = try decoder.truth() ? SeriesSource.Rows(saved: &decoder) : nil
    replaced = try decoder.truth() ? SeriesSource.Rows(saved: &decoder) : nil
    inserted = try SeriesSource.Rows(saved: &decoder)
    stored = try SeriesSource.Rows(saved: &decoder)
  }
}

extension TimeOrderedRows {
  func save(_ encoder: inout ByteEncoder, _ layout: SavedRowLayout) {
    var words: [Word] = []
    words.reserveCapacity(count * width)
    forEach(from: start) { row in
      words.append(contentsOf: UnsafeBufferPointer(start: row, count: width))
      return true
    }
    layout.save(words, &encoder)
  }

  /// Adds the rows that were saved.
  mutating func restore(_ decoder: inout ByteDecoder, _ layout: SavedRowLayout) throws {
    try layout.restore(&decoder, width: width).withUnsafeBufferPointer { words in
      guard let start = words.baseAddress else { return }
      for place in stride(from: 0, to: words.count - words.count % width, by: width) { insertDistinct(start + place) }
    }
  }
}
