import WeirRuntime

/// A value for each row, computed from the columns of a plan. Columns are numbered across all tables of the query.
package indirect enum PlanValue {
  case column(Int)
  /// A bound expression, with the value of each cell that it reads.
  case computed(BoundTerm, [Input])
  /// Whether all conditions of one of the branches hold.
  case anyOf([[PlanValue]])

  package struct Input {
    let cell: Int
    let value: PlanValue
  }

  var column: Int? { if case .column(let index) = self { index } else { nil } }

  /// The columns that it reads, perhaps with repetitions.
  package var columns: [Int] {
    switch self {
    case .column(let index): [index]
    case .computed(_, let inputs): inputs.flatMap(\.value.columns)
    case .anyOf(let branches): branches.joined().flatMap(\.columns)
    }
  }

  /// A copy of the value with each column replaced; nil when one has no replacement.
  func replacingColumns(_ replacement: (Int) -> PlanValue?) -> PlanValue? {
    switch self {
    case .column(let index): return replacement(index)
    case .computed(let term, let inputs):
      let replaced = inputs.compactMap { input in
        input.value.replacingColumns(replacement).map { Input(cell: input.cell, value: $0) }
      }
      return replaced.count == inputs.count ? .computed(term, replaced) : nil
    case .anyOf(let branches):
      let replaced = branches.map { $0.compactMap { $0.replacingColumns(replacement) } }
      return replaced.joined().count == branches.joined().count ? .anyOf(replaced) : nil
    }
  }
}
