import WeirTables

/// Which rows of a partition belong together.
enum WindowRule {
  /// All of them.
  case whole
  /// The large rules are boxed, because a program is passed for each row.
  indirect case interval(IntervalRule)
  /// Rows whose distance is at most `tolerance` ticks.
  case session(tolerance: Int64)
  case state(StateRule)
  /// From a row where the first condition holds to one where the second does.
  indirect case event(EventRule)
  /// `size` rows, from every `step`th row on.
  case count(size: Int, step: Int)

  /// How many of the last windows a new row can belong to.
  var overlap: Int { if case .count(let size, let step) = self { size / step + 2 } else { 2 } }

  /// The ticks by which an interval or a session reaches beyond one of its rows at most; 0 for other windows.
  var reach: Int64 {
    switch self {
    case .interval(let rule):
      // A local day may have 25 hours.
      rule.length.ticks + (rule.length.months * 31 + (rule.isRegular ? 0 : 1)) * rule.clock.precision.ticksPerDay
    case .session(let tolerance): tolerance
    default: 0
    }
  }

  var isWhole: Bool { if case .whole = self { true } else { false } }
  var isInterval: Bool { if case .interval = self { true } else { false } }
  var isCount: Bool { if case .count = self { true } else { false } }
  var isState: Bool { if case .state = self { true } else { false } }
}

/// How the windows of a query or stream are found, and what is known of each.
struct PartitionProgram {
  struct Aggregate {
    let function: AggregateFunction
    /// The input that it reads; of `countRows` any.
    let input: Int
    let kind: AggregateKind

    init(function: AggregateFunction, input: Int) {
      (self.function, self.input, kind) = (function, input, function.kind)
    }

    /// The function if it chooses several rows of each window.
    var choosing: WholeFunction? {
      if case .whole(let function) = function, function.choosesRows { function } else { nil }
    }
  }

  var rule: WindowRule
  /// What is kept of each row.
  var inputs: [ValueForm]
  var aggregates: [Aggregate]
  let pool: TextPool
  /// Whether the row that ends an event window, or fills a count window, also closes it; otherwise a later one does.
  var closesWithLastRow = false
  /// Whether all windows with one start are output, as the events of a trigger are; otherwise only the first is.
  var outputsEqualStarts = false
  /// Whether each outer window has a book of its own, which should then be small.
  var hasManyBooks = false
  /// Whether the query may take a column or tag from the row that an aggregate has picked.
  var readsPickedRows = true
  /// Of windows that count; nil for all.
  var minimum: WindowMinimum?
  var layout = SavedRowLayout()
  /// A `Window` with at most so many rows computes its aggregates from them, which is cheaper than allocating states.
  let shortWindowRowsMax: Int = ExecutionMode.size(16, eager: 1)

  /// Whether a window is complete enough for a result.
  func shows(_ window: SeriesWindow) -> Bool { !window.isMissing && qualifies(window) }

  /// Whether `true_for` and `zeroth_state` let a window count.
  func qualifies(_ window: SeriesWindow) -> Bool {
    !window.isLeftOut && minimum?.holds(start: window.start, end: window.end, rowCount: window.rowCount) != false
  }

  /// The aggregate whose row the plain columns are taken from; nil for the first row of the window.
  var selecting: Int? {
    let picking = aggregates.indices.filter { aggregates[$0].function.picksRow }
    return picking.count == 1 ? picking[0] : nil
  }

  /// False for a row of a state window whose keys are all null.
  @inline(__always)
  func hasState(_ row: UnsafePointer<Word>) -> Bool {
    guard case .state(let rule) = rule else { return true }
    return row[RowStamp.wordCount + rule.input] != inputs[rule.input].nullWord
  }

  /// Whether a row counts in a window that encloses it.
  func counts(_ row: UnsafePointer<Word>) -> Bool {
    if case .state(let rule) = rule, !rule.countsNullRows { hasState(row) } else { true }
  }

  func makeStates() -> [AggregateAccumulator] {
    aggregates.map { AggregateAccumulator($0.kind, of: inputs[$0.input]) }
  }
}

extension PartitionProgram {
  /// Whether a value of a window also depends on the rows beside it.
  var looksBeyondWindows: Bool {
    aggregates.contains { if case .whole(let function) = $0.function { function.readsBorders } else { false } }
  }
}
