/// A window of a `PartitionLine`.
struct Window {
  /// `_wstart`; the windows of a partition differ in it, but for those of `count_window`.
  var start: Int64
  /// The time of the last row.
  var end: Int64
  var first: RowStamp
  var last: RowStamp
  var rowCount = 0
  /// Empty while the window is short: see `PartitionProgram.shortWindowRowsMax`.
  var states: [AggregateAccumulator] = []
  /// How many rows of the partition stand before the first one, for `count_window`.
  var firstNumber = 0
  /// An event window is open until a row meets its end condition. Until then it has no result.
  var isOpen = false
  /// Rows were added in another order than theirs.
  var isDisordered = false
  /// See `SeriesWindow`.
  var isLeftOut = false
  var state: Word = 0
  /// The number of consecutive rows, from the last row of an open event window on, that meet the end condition.
  var endStreakCount = 0

  init(first: RowStamp) {
    start = first.time
    end = first.time
    self.first = first
    last = first
  }

  var span: SeriesWindow {
    SeriesWindow(start: start, end: end, rowCount: rowCount, isMissing: isOpen, isLeftOut: isLeftOut, state: state)
  }

  mutating func setState(_ state: Word, _ rule: StateRule, _ program: PartitionProgram) {
    (self.state, isLeftOut) = (state, rule.isZeroth(state, program))
  }

  /// Takes in the rows of a later window.
  /// - Precondition: both have their states.
  mutating func merge(_ later: Window, _ program: PartitionProgram) {
    rowCount += later.rowCount
    (end, last) = (later.end, later.last)
    isDisordered = isDisordered || later.isDisordered
    for index in states.indices {
      let aggregate = program.aggregates[index]
      states[index].merge(later.states[index], aggregate.kind, program.inputs[aggregate.input], program.pool)
    }
  }

  @inline(__always)
  mutating func add(_ row: UnsafePointer<Int64>, _ program: PartitionProgram) {
    let stamp = RowStamp(row)
    rowCount += 1
    end = max(end, stamp.time)
    if program.pool.precedes(stamp, last) {
      isDisordered = true
      if program.pool.precedes(stamp, first) { first = stamp }
    } else {
      last = stamp
    }
    if !states.isEmpty { accumulate(row, program) }
  }

  private mutating func accumulate(_ row: UnsafePointer<Word>, _ program: PartitionProgram) {
    states.withUnsafeMutableBufferPointer { states in
      for index in states.indices {
        // A copy of the whole aggregate would retain its function.
        let (input, kind) = (program.aggregates[index].input, program.aggregates[index].kind)
        states[index].add(row[RowStamp.wordCount + input], of: row, kind, program.inputs[input], program.pool)
      }
    }
  }
}

/// Start and end of a window with rows.
struct SeriesWindow {
  /// `_wstart`.
  let start: Int64
  /// The first tick behind an interval; else the time of the last row.
  let end: Int64
  var rowCount = 0
  /// There is no such window: the end of an event is still to come, or none of the rows at its time counts in it.
  var isMissing = false
  /// The window has the zeroth state, or its start condition has not held long enough yet.
  var isLeftOut = false
  /// The state of a state window.
  var state: Word = 0
}
