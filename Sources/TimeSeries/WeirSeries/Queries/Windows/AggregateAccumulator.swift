import WeirTables

/// What an aggregate knows of the rows that it has seen. Rows may come in any order.
enum AggregateAccumulator: BitwiseCopyable {
  case count(Int64)
  case integers(sum: Int128, count: Int64)
  case reals(RealSum, count: Int64)
  /// In units of the last digit.
  case decimals(sum: Int128, count: Int64)
  case moments(RealSum, squares: RealSum, count: Int64)
  case range(low: Double, high: Double, count: Int64)
  /// The row that is the answer so far; `number` is for whoever added it.
  case pick(word: Word, row: RowStamp?, number: Int)
  /// Of a function that reads the rows when it is asked.
  case none

  init(_ function: AggregateKind, of form: ValueForm) {
    switch function {
    case .countRows, .count: self = .count(0)
    case .sum, .average:
      self =
        switch form {
        case .real, .text: .reals(RealSum(), count: 0)
        case .decimal: .decimals(sum: 0, count: 0)
        case .boolean, .integer, .time, .unsigned: .integers(sum: 0, count: 0)
        }
    case .deviation, .sampleDeviation, .variance, .sampleVariance:
      self = .moments(RealSum(), squares: RealSum(), count: 0)
    case .spread: self = .range(low: .infinity, high: -.infinity, count: 0)
    case .least, .greatest, .first, .last, .lastRow: self = .pick(word: form.nullWord, row: nil, number: -1)
    case .whole: self = .none
    }
  }

  /// - Parameters:
  ///   - word: the input's value in the row.
  ///   - row: the words of the row.
  ///   - number: finds the row again.
  @inline(__always)
  mutating func add(
    _ word: Word, of row: UnsafePointer<Word>, number: Int = -1, _ function: AggregateKind, _ form: ValueForm,
    _ pool: TextPool
  ) {
    if word == form.nullWord, function != .countRows, function != .lastRow { return }
    switch self {
    case .count(let count): self = .count(count + 1)
    case .integers(let sum, let count): self = .integers(sum: sum + form.whole(word, pool), count: count + 1)
    case .reals(var sum, let count):
      sum.add(form.number(word, pool))
      self = .reals(sum, count: count + 1)
    case .decimals(let sum, let count):
      self = .decimals(sum: DecimalValue.sum(sum, ValueForm.units(word, pool)), count: count + 1)
    case .moments(var sum, var squares, let count):
      let value = form.number(word, pool)
      sum.add(value)
      squares.addSquare(value)
      self = .moments(sum, squares: squares, count: count + 1)
    case .range(let low, let high, let count):
      let value = form.number(word, pool)
      self = .range(low: min(low, value), high: max(high, value), count: count + 1)
    case .pick(let best, let place, _):
      let stamp = RowStamp(row)
      if let place {
        guard AggregateAccumulator.isBetter(word, stamp, than: best, place, function, form, pool) else { return }
      }
      self = .pick(word: word, row: stamp, number: number)
    case .none: return
    }
  }

  /// Of equal values the earliest row is picked.
  private static func isBetter(
    _ word: Word, _ row: RowStamp, than best: Word, _ place: RowStamp, _ function: AggregateKind,
    _ form: ValueForm, _ pool: TextPool
  ) -> Bool {
    switch function {
    case .first: return pool.precedes(row, place)
    case .last, .lastRow: return pool.precedes(place, row)
    default: break
    }
    if word == best { return pool.precedes(row, place) }
    let isLess = form.precedes(word, best, pool)
    return function == .least ? isLess : !isLess
  }

  /// Takes a row out again.
  /// - Returns: false when the rows that are left have to be added anew.
  mutating func remove(
    _ word: Word, of row: UnsafePointer<Word>, _ function: AggregateKind, _ form: ValueForm, _ pool: TextPool
  ) -> Bool {
    if word == form.nullWord, function != .countRows, function != .lastRow { return true }
    switch self {
    case .count(let count): self = .count(count - 1)
    case .integers(let sum, let count): self = .integers(sum: sum - form.whole(word, pool), count: count - 1)
    case .reals(var sum, let count):
      guard sum.remove(form.number(word, pool)) else { return false }
      self = .reals(count == 1 ? RealSum() : sum, count: count - 1)
    case .decimals(let sum, let count):
      guard sum.magnitude < DecimalValue.unitsEnd.magnitude else { return false }
      self = .decimals(sum: sum - ValueForm.units(word, pool), count: count - 1)
    case .moments(var sum, var squares, let count):
      let value = form.number(word, pool)
      guard sum.remove(value), squares.removeSquare(value) else { return false }
      self = .moments(count == 1 ? RealSum() : sum, squares: count == 1 ? RealSum() : squares, count: count - 1)
    case .range(let low, let high, let count):
      let value = form.number(word, pool)
      guard value > low, value < high else { return false }
      self = .range(low: low, high: high, count: count - 1)
    case .pick(_, let picked, _): return picked != RowStamp(row)
    case .none: return true
    }
    return true
  }

  /// Adds what another accumulator of the same function knows of other rows.
  mutating func merge(
    _ other: AggregateAccumulator, _ function: AggregateKind, _ form: ValueForm, _ pool: TextPool
  ) {
    switch (self, other) {
    case (.count(let count), .count(let more)): self = .count(count + more)
    case (.integers(let sum, let count), .integers(let otherSum, let more)):
      self = .integers(sum: sum + otherSum, count: count + more)
    case (.reals(var sum, let count), .reals(let otherSum, let more)):
      sum.merge(otherSum)
      self = .reals(sum, count: count + more)
    case (.decimals(let sum, let count), .decimals(let otherSum, let more)):
      self = .decimals(sum: DecimalValue.sum(sum, otherSum), count: count + more)
    case (.moments(var sum, var squares, let count), .moments(let otherSum, let otherSquares, let more)):
      sum.merge(otherSum)
      squares.merge(otherSquares)
      self = .moments(sum, squares: squares, count: count + more)
    case (.range(let low, let high, let count), .range(let otherLow, let otherHigh, let more)):
      self = .range(low: min(low, otherLow), high: max(high, otherHigh), count: count + more)
    case (.pick(let best, let place, _), .pick(let word, let row, _)):
      guard let row else { return }
      if let place, !AggregateAccumulator.isBetter(word, row, than: best, place, function, form, pool) { return }
      self = other
    default: return
    }
  }

  /// The row that a selection function has picked.
  var pickedRow: RowStamp? { if case .pick(_, let row, _) = self { row } else { nil } }

  /// The number that came with that row; nil where none was picked.
  var pickedNumber: Int? { if case .pick(_, .some, let number) = self { number } else { nil } }

  /// Whether rows have to be added again in their order.
  var dependsOnOrder: Bool {
    switch self {
    case .reals(let sum, _): return sum.dependsOnOrder
    case .moments(let sum, let squares, let count):
      guard count > 0, !sum.dependsOnOrder else { return sum.dependsOnOrder }
      // Where the squares differ in their last digits only, those digits are the result.
      let deviation = squares.difference(to: sum.squared(dividedBy: Double(count)))
      return deviation.magnitude < (squares.value ?? 0) * 0x1p-30
    default: return false
    }
  }

  /// Whether the values are so large and close that their squares have lost the digits of the variance.
  var hasCancelled: Bool {
    guard case .moments(let sum, _, let count) = self, count > 1 else { return false }
    return (sum.value ?? 0).magnitude > Double(count) * 0x1p26 && dependsOnOrder
  }

  /// The state of some rows in their order. Where a variance cancels, it is that of the distances from the first value.
  /// - Parameter forEachRow: gives the words and the number of each row.
  static func computed(
    _ aggregate: PartitionProgram.Aggregate, _ program: PartitionProgram,
    forEachRow: ((UnsafePointer<Word>, Int) -> Void) -> Void
  ) -> AggregateAccumulator {
    let (kind, form, index) = (aggregate.kind, program.inputs[aggregate.input], RowStamp.wordCount + aggregate.input)
    var state = AggregateAccumulator(kind, of: form)
    forEachRow { row, number in state.add(row[index], of: row, number: number, kind, form, program.pool) }
    guard state.hasCancelled else { return state }
    state = AggregateAccumulator(kind, of: form)
    var origin: Double?
    forEachRow { row, _ in
      guard row[index] != form.nullWord else { return }
      let value = form.number(row[index], program.pool)
      origin = origin ?? value
      state.add(Word(bitPattern: (value - (origin ?? 0)).bitPattern), of: row, kind, .real, program.pool)
    }
    return state
  }

  /// - Parameter form: of the input.
  func result(_ function: AggregateKind, _ form: ValueForm, _ pool: TextPool) -> Scalar {
    switch self {
    case .count(let count): return .integer(count)
    case .integers(let sum, let count):
      guard count > 0 else { return .null }
      guard function == .sum else { return .real(DecimalScale.double(sum, scale: 0) / Double(count)) }
      return form == .unsigned ? Scalar(whole: sum) : .integer(Int64(truncatingIfNeeded: sum))
    case .reals(let sum, let count):
      guard count > 0, let value = sum.value else { return .null }
      return .real(function == .sum ? value : value / Double(count))
    case .decimals(let sum, let count):
      guard count > 0, case .decimal(let scale) = form else { return .null }
      if function == .sum { return .decimal(DecimalValue(units: sum, scale: scale)) }
      let digits = AggregateFunction.averageScale(scale)
      let factor = DecimalValue.power(digits - scale)
      return .decimal(DecimalValue(units: DecimalValue.scaled(sum, by: factor, over: Int128(count)), scale: digits))
    case .moments(let sum, let squares, let count):
      let isSample = function == .sampleDeviation || function == .sampleVariance
      guard count > (isSample ? 1 : 0) else { return .null }
      let deviation = squares.difference(to: sum.squared(dividedBy: Double(count)))
      // Equal values leave only the rounding errors of the sums, which have 106 bits.
      let noise: Double = (squares.value ?? 0) * 0x1p-104 * Double(count)
      let variance = (deviation >= noise ? deviation : 0) / Double(isSample ? count - 1 : count)
      let result = function == .variance || function == .sampleVariance ? variance : variance.squareRoot()
      return result.isFinite ? .real(result) : .null
    case .range(let low, let high, let count): return count > 0 ? .real(high - low) : .null
    case .pick(let word, _, _): return form.scalar(word, pool)
    case .none: return .null
    }
  }
}

extension ValueForm {
  /// A word of an integer that is not null.
  @inline(__always)
  func whole(_ word: Word, _ pool: TextPool) -> Int128 {
    word < 0 && self == .unsigned ? ValueForm.unsigned(word, pool) : Int128(word)
  }

  /// A word that is not null as a number.
  @inline(__always)
  func number(_ word: Word, _ pool: TextPool) -> Double {
    switch self {
    case .boolean, .integer, .time: Double(word)
    case .unsigned: word < 0 ? DecimalScale.double(whole(word, pool), scale: 0) : Double(word)
    case .real: Double(bitPattern: UInt64(bitPattern: word))
    case .text: pool.text(word).withBytes(TextNumber.leading)
    case .decimal(let scale): DecimalScale.double(ValueForm.units(word, pool), scale: scale)
    }
  }

  /// The order of two values that are not null.
  func precedes(_ left: Word, _ right: Word, _ pool: TextPool) -> Bool {
    switch self {
    case .boolean, .integer, .time: left < right
    case .unsigned: whole(left, pool) < whole(right, pool)
    case .real: Double(bitPattern: UInt64(bitPattern: left)) < Double(bitPattern: UInt64(bitPattern: right))
    case .text: pool.text(left).bytesPrecede(pool.text(right))
    case .decimal: ValueForm.units(left, pool) < ValueForm.units(right, pool)
    }
  }
}
