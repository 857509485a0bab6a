import WeirLog

extension WindowFold: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    previous.save(&encoder)
    encoder.add(endTick)
    prefix.save(&encoder)
    encoder.add(UInt64(rowCount))
    encoder.add(words: tables.sorted())
    encoder.add(words: pickedEntries)
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init(
      previous: try RowStamp(saved: &decoder), endTick: try decoder.number(), prefix: try WindowPrefix(saved: &decoder),
      rowCount: try decoder.count(), tables: Set(try decoder.words()), pickedEntries: try decoder.words())
    guard previous.time < endTick else { throw decoder.next.damaged("a part of a window ends before it begins") }
  }
}

extension WindowPrefix: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    first.save(&encoder)
    last.save(&encoder)
    encoder.add(UInt64(rowCount))
    encoder.add(states)
    for index in states.indices {
      encoder.add(isTrue: centered[index] != nil)
      guard let (origin, state) = centered[index] else { continue }
      encoder.add(origin.bitPattern)
      state.save(&encoder)
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init(
      first: try RowStamp(saved: &decoder), last: try RowStamp(saved: &decoder), rowCount: try decoder.count(),
      states: try decoder.states())
    for index in states.indices where try decoder.truth() {
      centered[index] = (Double(bitPattern: try decoder.number()), try AggregateAccumulator(saved: &decoder))
    }
  }
}

extension RowStamp: SavedState {
  func save(_ encoder: inout ByteEncoder) { for word in [time, table, second, copy] { encoder.add(word) } }

  init(saved decoder: inout ByteDecoder) throws {
    self.init(
      time: try decoder.number(), table: try decoder.number(), second: try decoder.number(), copy: try decoder.number())
  }
}

// An accumulator is a list of words, of which the first tells the case.
extension AggregateAccumulator: SavedState {
  func save(_ encoder: inout ByteEncoder) { encoder.add(words: words) }

  /// A number that all states of one aggregate share.
  var savedCase: Word { if case .pick = self { 7 } else { words[0] } }

  private var words: [Word] {
    switch self {
    case .none: [0]
    case .count(let count): [1, count]
    case .integers(let sum, let count): [2, count, Word(bitPattern: sum._low), sum._high]
    case .decimals(let sum, let count): [3, count, Word(bitPattern: sum._low), sum._high]
    case .reals(let sum, let count): [4, count] + sum.words
    case .moments(let sum, let squares, let count): [5, count] + sum.words + squares.words
    case .range(let low, let high, let count):
      [6, count, Word(bitPattern: low.bitPattern), Word(bitPattern: high.bitPattern)]
    case .pick(let word, nil, _): [7, word]
    case .pick(let word, let row?, _): [8, word, row.time, row.table, row.second, row.copy]
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    let (place, words) = (decoder.next, try decoder.words())
    func real(_ index: Int) -> Double { Double(bitPattern: UInt64(bitPattern: words[index])) }
    func sum() -> Int128 { Int128(_low: UInt64(bitPattern: words[2]), _high: words[3]) }
    switch (words.first, words.count) {
    case (0, 1): self = .none
    case (1, 2): self = .count(words[1])
    case (2, 4): self = .integers(sum: sum(), count: words[1])
    case (3, 4): self = .decimals(sum: sum(), count: words[1])
    case (4, 6): self = .reals(RealSum(words, at: 2), count: words[1])
    case (5, 10): self = .moments(RealSum(words, at: 2), squares: RealSum(words, at: 6), count: words[1])
    case (6, 4): self = .range(low: real(2), high: real(3), count: words[1])
    case (7, 2): self = .pick(word: words[1], row: nil, number: -1)
    case (8, 6):
      let row = RowStamp(time: words[2], table: words[3], second: words[4], copy: words[5])
      self = .pick(word: words[1], row: row, number: -1)
    default: throw place.damaged("an aggregate has an unknown state")
    }
  }
}
