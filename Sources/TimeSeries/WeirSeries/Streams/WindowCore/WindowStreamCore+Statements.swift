import WeirTables

// A passed window that continues keeps its result until the watermark passes it again. So a statement's end matters
// only if it is the last one at which a window is passed, and the window is not passed at the end of the batch. A step
// has to end there, and `mayReopenResults` then computes the result. All other results are replaced anyway.
//
// That holds for rows that follow all others of their partition. Any other statement is a step of its own.
extension WindowStreamCore {
  /// Whether `stepEnds` applies. It evaluates the expressions of each row once more.
  var joinsStatements: Bool {
    if case .maxDelay = options.trigger { return false }
    // With several keys, a window can continue after the next one has begun.
    if case .state(let rule) = query.program.rule, rule.keyCount > 1 { return false }
    return options.writesPassedWindows && query.runsOnAnyThread && !readsClock && !agenda.clockRule.isForced
      && Shortcut.joinedStatements.isOn
  }

  /// The end of a partition while a batch is searched.
  private struct Tail {
    /// The time and the table of its last row.
    var time: Int64 = .min
    var table: Word = .max
    /// The closing tick of its last window; `Int64.min` without windows.
    var closingTick: Int64 = .min
    /// The last statement with one of its rows.
    var statement: Int = -1
    /// Its last continuation since a statement that was a step of its own.
    var continuation: Continuation?
  }

  /// A statement with a row for a partition whose last window is passed.
  private struct Continuation {
    let statement: Int
    /// The previous statement with a row for the partition, and the closing tick since then.
    let previous: Int
    let closingTick: Int64
  }

  /// The rows that the conditions have left.
  private struct Arrivals {
    /// For each row the index of its `Tail`.
    var tails: [Int32] = []
    /// For each row the closing tick that it gives the last window; `Int64.min` if it does not extend that.
    var closingTicks: [Int64] = []
    /// For each statement the number of its rows.
    var counts: [Int]
  }

  /// Divides the rows of several statements into few steps that have the same results.
  /// - Parameter ends: for each statement the index after its last row.
  /// - Returns: those of `ends` at which a step has to end.
  /// - Precondition: `joinsStatements`, and the core has taken all earlier rows.
  func stepEnds(in rows: SeriesSource.Rows, among ends: [Int], now: Int64) throws -> [Int] {
    precondition(ends.last == rows.count, "a row belongs to no statement")
    let limits: [Int64] = limits(of: rows, before: ends)
    var tails: [Tail] = []
    var isAlone: [Bool] = Array(repeating: false, count: ends.count)
    let arrivals: Arrivals = try arrivals(of: rows, ends, now: now, tails: &tails, isAlone: &isAlone)
    var found: [Int] = []
    // The indices of the tails that have a continuation.
    var continued: [Int] = []
    // The first statement of the present step.
    var first: Int = 0
    func beginStep(at statement: Int) {
      if statement > first { found.append(ends[statement - 1]) }
      first = statement
    }
    var next: Int = 0
    for statement in 0...ends.count {
      if statement == ends.count || isAlone[statement] {
        var open: [Continuation] = []
        for index in continued {
          guard let last = tails[index].continuation.take() else { continue }
          if tails[index].closingTick >= limits[statement] { open.append(last) }
        }
        for one in open.sorted(by: { $0.statement < $1.statement }) {
          // The present step will do if the window had all its rows before it, and was passed.
          if first <= one.previous || limits[first] <= one.closingTick { beginStep(at: one.statement) }
        }
        continued.removeAll(keepingCapacity: true)
        beginStep(at: statement)
        guard statement < ends.count else { break }
        beginStep(at: statement + 1)
      }
      for _ in 0..<arrivals.counts[statement] {
        let index: Int = Int(arrivals.tails[next])
        let tail: Tail = tails[index]
        let isPassed: Bool = tail.closingTick != .min && tail.closingTick < limits[statement]
        if isPassed, !isAlone[statement], tail.statement != statement {
          if tail.continuation == nil { continued.append(index) }
          tails[index].continuation = Continuation(
            statement: statement, previous: tail.statement, closingTick: tail.closingTick)
        }
        tails[index].statement = statement
        tails[index].closingTick = max(tail.closingTick, arrivals.closingTicks[next])
        next += 1
      }
    }
    return found
  }

  /// The `threshold` before each statement, and after the last one; `Int64.min` before the first row.
  private func limits(of rows: SeriesSource.Rows, before ends: [Int]) -> [Int64] {
    let ticks = rows.ticks
    var limit: Int64 = threshold ?? .min
    var limits: [Int64] = [limit]
    var row: Int = 0
    for end in ends {
      while row < end {
        limit = max(limit, ticks[row].clampedDifference(options.watermark))
        row += 1
      }
      limits.append(limit)
    }
    return limits
  }

  /// - Parameters:
  ///   - tails: gets the partitions of the rows, with their closing ticks before the batch.
  ///   - isAlone: is set for the statements with a row that does not follow all others of its partition.
  private func arrivals(
    of rows: SeriesSource.Rows, _ ends: [Int], now: Int64, tails: inout [Tail], isAlone: inout [Bool]
  ) throws -> Arrivals {
    let tick: Int64 = clock.precision.ticks(ofNanoseconds: now)
    let kept: [Int]? = try indices(passing: rows, tick)
    var rows: SeriesSource.Rows = rows
    if let kept { try rows.keep(kept) }
    var arrivals: Arrivals = Arrivals(counts: Array(repeating: 0, count: ends.count))
    guard rows.count > 0 else { return arrivals }
    let columns: WordColumns = try WordColumns(rows, query.encoder, Intake(now: tick), firstCopy: nil)
    defer { withExtendedLifetime(columns) {} }
    let program: PartitionProgram = query.program
    // A row without a state extends a window only under `extend(1)`.
    var states: (words: UnsafePointer<Word>, stride: Int, null: Word)?
    if case .state(let rule) = program.rule, rule.side != .previous,
      case let (words, stride) = columns.input(rule.input)
    {
      states = (UnsafePointer(words), stride, program.inputs[rule.input].nullWord)
    }
    let lead: Int64 = program.closesWithLastRow ? 1 : 0
    let (numbers, partitions) = try tailNumbers(of: rows, now: tick)
    let sequences: SequenceBook? = book as? SequenceBook
    tails = partitions.map { partition in
      guard let sequences, let partition else { return Tail() }
      return tail(of: partition, in: sequences, allRowsExtend: states == nil, lead: lead)
    }
    let (times, lastEarlier) = (columns.times.pointer(Word.self), historyEnd ?? .min)
    arrivals.tails = numbers
    arrivals.closingTicks.reserveCapacity(rows.count)
    var statement: Int = 0
    for (index, table) in rows.tables.enumerated() {
      while ends[statement] <= kept?[index] ?? index { statement += 1 }
      let (number, time) = (Int(numbers[index]), times[index])
      if (time, table) > (tails[number].time, tails[number].table) {
        tails[number].time = time
        tails[number].table = table
      } else {
        isAlone[statement] = true
      }
      if time <= lastEarlier { isAlone[statement] = true }
      let extends: Bool = states.map { $0.words[index * $0.stride] != $0.null } ?? true
      arrivals.closingTicks.append(extends ? time - lead : .min)
      arrivals.counts[statement] += 1
    }
    return arrivals
  }

  /// Numbers the partitions of some rows in the order of their first rows.
  /// - Returns: the number of each row, and for each number the partition in the book; nil for a new one.
  private func tailNumbers(of rows: SeriesSource.Rows, now: Int64) throws -> (numbers: [Int32], partitions: [Int?]) {
    var (numbers, partitions): ([Int32], [Int?]) = ([], [])
    numbers.reserveCapacity(rows.count)
    if 8 * rows.count >= book.keys.count, let cached = (book as? SequenceBook)?.cachedPartitions(of: rows.tables) {
      var ofPartition: [Int32] = Array(repeating: -1, count: book.keys.count)
      for partition in cached {
        if ofPartition[Int(partition)] < 0 {
          ofPartition[Int(partition)] = Int32(partitions.count)
          partitions.append(Int(partition))
        }
        numbers.append(ofPartition[Int(partition)])
      }
      return (numbers, partitions)
    }
    let known: PartitionNumbers = book.partitionNumbers
    var own: PartitionNumbers = PartitionNumbers()
    try query.encoder.forEachKey(rows.batch(now: now)) { _, key in
      let number: Int = own.number(of: key)
      if number == partitions.count { partitions.append(known.knownNumber(of: key)) }
      numbers.append(Int32(number))
    }
    return (numbers, partitions)
  }

  /// - Parameter lead: the ticks by which the closing tick of a window precedes its end.
  private func tail(of partition: Int, in book: SequenceBook, allRowsExtend: Bool, lead: Int64) -> Tail {
    var tail: Tail = Tail()
    if let last = book.lines[partition].rows.last {
      tail.time = last.time
      tail.table = last.table
      if let end = allRowsExtend ? last.time : book.lines[partition].windows.last?.end { tail.closingTick = end - lead }
    }
    // Evicted and folded rows may be later than those in the book.
    let safeTick: Int64 = states.indices.contains(partition) ? states[partition].horizon?.safeTick ?? .min : .min
    if case let end = max(safeTick, book.folds(in: partition).end), end > tail.time {
      tail.time = end
      tail.table = .max
    }
    return tail
  }
}
