import CKernels
import WeirTables

/// The states of all aggregates in the slices of an `IntervalBook`.
///
/// A stream has a slice for each partition and interval, so the common states take only the words that they need.
struct SliceStates {
  private enum Layout {
    /// One word each. An extreme does not know its row.
    case count, extreme
    /// An `IntegerState` or a `RealState`.
    case integers, reals
    case accumulator
    /// No state, because each slice counts its rows.
    case rowCount
  }

  private typealias IntegerState = (low: UInt64, high: Int64, count: Int64)
  private typealias RealState = (sum: RealSum, count: Int64)

  private struct Step {
    let input: Int
    let kind: AggregateKind
    let form: ValueForm
    let layout: Layout
    /// The index of the state among the words or the accumulators of a slice.
    let offset: Int

    var isInWords: Bool { layout != .accumulator && layout != .rowCount }
  }

  private let steps: [Step]
  private let words: ChunkedMemory<Word>
  private let accumulators: ChunkedMemory<AggregateAccumulator>
  private let wordCount: Int
  private let accumulatorCount: Int
  /// The words of a slice without rows.
  private let emptyWords: [Word]
  private let pool: TextPool

  init(_ program: PartitionProgram) {
    var (wordCount, accumulatorCount) = (0, 0)
    let steps: [Step] = program.aggregates.map { aggregate in
      let (kind, form) = (aggregate.kind, program.inputs[aggregate.input])
      let isExtreme = (kind == .least || kind == .greatest) && form != .text && !form.isDecimal
      let (layout, bytes): (Layout, Int) =
        switch AggregateAccumulator(kind, of: form) {
        case .count where kind == .countRows: (.rowCount, 0)
        case .count: (.count, MemoryLayout<Word>.stride)
        case .integers: (.integers, MemoryLayout<IntegerState>.stride)
        case .reals where form == .real: (.reals, MemoryLayout<RealState>.stride)
        case .pick where isExtreme && !program.readsPickedRows: (.extreme, MemoryLayout<Word>.stride)
        default: (.accumulator, 0)
        }
      let offset = layout == .accumulator ? accumulatorCount : wordCount
      if layout == .accumulator { accumulatorCount += 1 }
      wordCount += bytes / MemoryLayout<Word>.stride
      return Step(input: aggregate.input, kind: kind, form: form, layout: layout, offset: offset)
    }
    var empty = [Word](repeating: 0, count: wordCount)
    empty.withUnsafeMutableBufferPointer { words in
      guard let start = words.baseAddress else { return }
      for step in steps where step.isInWords {
        Self.store(AggregateAccumulator(step.kind, of: step.form), at: start + step.offset)
      }
    }
    self.steps = steps
    emptyWords = empty
    (self.wordCount, self.accumulatorCount) = (wordCount, accumulatorCount)
    words = ChunkedMemory(width: wordCount, isSmall: program.hasManyBooks)
    accumulators = ChunkedMemory(width: accumulatorCount, isSmall: program.hasManyBooks)
    pool = program.pool
  }

  var sliceBytes: Int {
    wordCount * MemoryLayout<Word>.size + accumulatorCount * MemoryLayout<AggregateAccumulator>.stride
  }

  /// Makes room for one more slice, which the caller clears.
  func addSlice() {
    if wordCount > 0 { _ = words.extend(1) }
    if accumulatorCount > 0 { _ = accumulators.extend(1) }
  }

  func clear(_ slice: Int) {
    for index in emptyWords.indices { words[slice][index] = emptyWords[index] }
    guard accumulatorCount > 0 else { return }
    for step in steps where step.layout == .accumulator {
      accumulators[slice][step.offset] = AggregateAccumulator(step.kind, of: step.form)
    }
  }

  func set(_ states: [AggregateAccumulator], in slice: Int) {
    for (state, step) in zip(states, steps) where step.layout != .rowCount { store(state, step, slice) }
  }

  func state(of aggregate: Int, in slice: Int, rowCount: Int) -> AggregateAccumulator {
    steps[aggregate].layout == .rowCount ? .count(Int64(rowCount)) : load(steps[aggregate], slice)
  }

  @inline(__always)
  private func load(_ step: Step, _ slice: Int) -> AggregateAccumulator {
    if step.layout == .accumulator { return accumulators[slice][step.offset] }
    let state = UnsafeRawPointer(words[slice] + step.offset)
    switch step.layout {
    case .integers:
      let (low, high, count) = state.load(as: IntegerState.self)
      return .integers(sum: Int128(_low: low, _high: high), count: count)
    case .reals:
      let (sum, count) = state.load(as: RealState.self)
      return .reals(sum, count: count)
    case .extreme:
      let word = state.load(as: Word.self)
      return .pick(word: word, row: word == step.form.nullWord ? nil : RowStamp(time: 0), number: -1)
    default: return .count(state.load(as: Word.self))
    }
  }

  @inline(__always)
  private func store(_ value: AggregateAccumulator, _ step: Step, _ slice: Int) {
    if step.layout == .accumulator {
      accumulators[slice][step.offset] = value
      return
    }
    Self.store(value, at: words[slice] + step.offset)
  }

  @inline(__always)
  private static func store(_ value: AggregateAccumulator, at state: UnsafeMutableRawPointer) {
    switch value {
    case .integers(let sum, let count): state.storeBytes(of: (sum._low, sum._high, count), as: IntegerState.self)
    case .reals(let sum, let count): state.storeBytes(of: (sum, count), as: RealState.self)
    case .count(let word), .pick(let word, _, _): state.storeBytes(of: word, as: Word.self)
    default: preconditionFailure("the state has no layout of its own")
    }
  }

  // MARK: Rows

  /// Adds one entry of the book.
  func add(_ row: UnsafePointer<Word>, number: Int, to slice: Int) {
    for step in steps where step.layout != .rowCount {
      var state = load(step, slice)
      state.add(row[RowStamp.wordCount + step.input], of: row, number: number, step.kind, step.form, pool)
      store(state, step, slice)
    }
  }

  /// Takes an entry out again.
  /// - Returns: false when the rows that are left have to be added anew.
  func remove(_ row: UnsafePointer<Word>, from slice: Int) -> Bool {
    steps.allSatisfy { step in
      if step.layout == .rowCount { return true }
      let word = row[RowStamp.wordCount + step.input]
      if step.layout == .extreme { return word == step.form.nullWord || word != words[slice][step.offset] }
      var state = load(step, slice)
      defer { store(state, step, slice) }
      return state.remove(word, of: row, step.kind, step.form, pool)
    }
  }

  /// The slices of so many rows stay in the first-level cache while one aggregate after the other visits them.
  private static let blockRows = 128

  /// Adds rows aggregate by aggregate.
  /// - Parameter number: the entry that the first row has or will get.
  func add(_ rows: WordColumns, number: Int, to slices: [Int32]) {
    for step in steps where step.layout == .accumulator { accumulate(rows, number: number, to: slices, step) }
    guard wordCount > 0 else { return }
    withUnsafeTemporaryAllocation(of: UnsafeMutablePointer<Word>.self, capacity: Self.blockRows) { buffer in
      guard let targets = buffer.baseAddress else { return }
      for first in stride(from: 0, to: slices.count, by: Self.blockRows) {
        let count = min(Self.blockRows, slices.count - first)
        for row in 0..<count {
          let target = words[Int(slices[first &+ row])]
          weir_prefetch(target)
          (targets + row).initialize(to: target)
        }
        for step in steps where step.isInWords {
          let (input, stride) = rows.input(step.input)
          add(input + first * stride, stride: stride, count: count, to: targets, step)
        }
      }
    }
  }

  /// Adds some rows to the states of one aggregate.
  /// - Parameter targets: for each row the words of its slice.
  @inline(never)
  private func add(
    _ input: UnsafePointer<Word>, stride: Int, count: Int, to targets: UnsafePointer<UnsafeMutablePointer<Word>>,
    _ step: Step
  ) {
    let (form, null, offset, isLeast) = (step.form, step.form.nullWord, step.offset, step.kind == .least)
    @inline(__always) func addAll<State: BitwiseCopyable>(_ add: (inout State, Word) -> Void) {
      for row in 0..<count where input[row &* stride] != null {
        let address = UnsafeMutableRawPointer(targets[row] + offset)
        var state = address.load(as: State.self)
        add(&state, input[row &* stride])
        address.storeBytes(of: state, as: State.self)
      }
    }
    switch step.layout {
    case .count: addAll { (count: inout Int64, _) in count &+= 1 }
    case .extreme where form == .unsigned:
      addAll { (best: inout Word, word) in
        if best == null || form.precedes(word, best, pool) == isLeast { best = word }
      }
    case .extreme where form == .real:
      addAll { (best: inout Word, word) in
        best = best == null || (Self.real(word) < Self.real(best)) == isLeast ? word : best
      }
    // A branch on the comparison would often be mispredicted in short windows.
    case .extreme where isLeast: addAll { (best: inout Word, word) in best = min(word, best == null ? .max : best) }
    case .extreme: addAll { (best: inout Word, word) in best = max(word, best == null ? .min : best) }
    case .integers:
      addAll { (state: inout IntegerState, word) in
        let sum = Int128(_low: state.low, _high: state.high) &+ form.whole(word, pool)
        state = (sum._low, sum._high, state.count &+ 1)
      }
    case .reals:
      addAll { (state: inout RealState, word) in
        state.sum.add(Self.real(word))
        state.count &+= 1
      }
    case .accumulator, .rowCount: preconditionFailure("the state is not among the words")
    }
  }

  private static func real(_ word: Word) -> Double { Double(bitPattern: UInt64(bitPattern: word)) }

  private func accumulate(_ rows: WordColumns, number: Int, to slices: [Int32], _ step: Step) {
    let (input, stride) = rows.input(step.input)
    let picksRow = if case .pick = AggregateAccumulator(step.kind, of: step.form) { true } else { false }
    withUnsafeTemporaryAllocation(of: Word.self, capacity: RowStamp.wordCount) { buffer in
      guard let stamp = buffer.baseAddress else { return }
      for (row, slice) in slices.enumerated() {
        if picksRow { rows.writeStamp(of: row, to: stamp) }
        accumulators[Int(slice)][step.offset].add(
          input[row &* stride], of: stamp, number: number &+ row, step.kind, step.form, pool)
      }
    }
  }
}
