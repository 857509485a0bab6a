import WeirSyntax
import WeirTables

/// Functions that look at the rows of a partition in their order, and may choose some of them.
package enum SequenceFunction: String, CaseIterable {
  case diff, csum, mavg, derivative, statecount, stateduration, lag, lead
  case fillForward = "fill_forward"
  // Those that choose rows
  case tail, unique, sample

  package static let names = Set(allCases.map(\.rawValue))

  var argumentCounts: ClosedRange<Int> {
    switch self {
    case .csum, .unique, .fillForward: 1...1
    case .diff: 1...2
    case .mavg, .sample: 2...2
    case .tail, .lag, .lead: 2...3
    case .derivative, .statecount: 3...3
    case .stateduration: 3...4
    }
  }

  /// Whether there is a value for each row: such functions can stand side by side.
  var isRowwise: Bool {
    switch self {
    case .diff, .csum, .mavg, .derivative, .statecount, .stateduration, .lag, .lead, .fillForward: true
    case .tail, .unique, .sample: false
    }
  }

  /// Whether only one row counts at each moment: that with the smallest second column of the key.
  var readsOneRowAtATime: Bool { self == .diff || self == .derivative }

  /// Whether TDengine refuses two rows with one timestamp.
  var needsDistinctTimes: Bool { [.diff, .csum, .mavg, .derivative, .statecount, .stateduration].contains(self) }

  func accepts(_ type: DataType) -> Bool {
    switch self {
    case .tail, .unique, .sample, .lag, .lead, .fillForward: true
    case .diff: type.isNumeric || type.form == .time
    default: type.isNumeric
    }
  }

  /// The argument that is a unit of time.
  var unitIndex: Int? {
    switch self {
    case .derivative: 1
    case .stateduration: 3
    default: nil
    }
  }

  /// What a whole number among the parameters may be, by its place behind the input.
  func range(ofParameter index: Int) -> ClosedRange<Int64>? {
    switch (self, index) {
    case (.diff, 0): 0...3
    case (.mavg, 0), (.sample, 0): 1...1000
    case (.lag, 0), (.lead, 0): 1...1_000_000_000
    case (.tail, 0): 1...100
    case (.tail, 1): 0...100
    case (.derivative, 1): 0...1
    default: nil
    }
  }
}
