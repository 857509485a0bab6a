import WeirAnalytics
import WeirRuntime
import WeirTables

// Rows and those before or behind them.
extension StandardCatalog {
  static let shifting: [Builtin] = [
    Builtin(
      "prev(X)", axis: .vector, isConcurrent: true,
      running: RunningForm(columns: 0..<1) { call in
        try .shifting(by: 1, like: try call.vector(0)) { try Shifting.moved($0, by: $1) }
      }
    ) { call in .vector(try Shifting.moved(try call.vectorOrScalar(0), by: 1)) }.using(by: .choosing),
    Builtin("next(X)", axis: .vector, isConcurrent: true) { call in
      .vector(try Shifting.moved(try call.vectorOrScalar(0), by: -1))
    }.using(by: .choosing),
    Builtin(
      "move(X, steps)", aliases: ["shift"], isConcurrent: true,
      running: RunningForm(columns: 0..<1) { call in
        try .shifting(by: try earlierSteps(call), like: try call.vector(0)) { try Shifting.moved($0, by: $1) }
      }
    ) { call in
      if let matrix = call[0].matrix, let duration = call[1].durationValue {
        return .matrix(try LabelledWindow.moved(matrix, by: duration, call))
      }
      let steps = try call.int(1)
      return try SeriesForms.each(call, 0) { .vector(try Shifting.moved($0, by: steps)) }
    }.using(by: .choosing),
    Builtin(
      "deltas(X, [n=1])", isConcurrent: true,
      running: RunningForm(columns: 0..<1) { call in
        try .shifting(by: try earlierSteps(call, default: 1), like: try call.vector(0)) {
          try Shifting.differences($0, $1)
        }
      }
    ) { call in
      let steps = try call.int(1, default: 1)
      let threads = call.session.host.threads
      return try SeriesForms.each(call, 0) { .vector(try Shifting.differences($0, steps, threads: threads)) }
    }.using(by: .measuring),
    Builtin(
      "ratios(X)", axis: .vector, isConcurrent: true,
      running: RunningForm(columns: 0..<1) { call in
        try .shifting(by: 1, like: try call.vector(0)) { try Shifting.ratios($0, $1, minus: 0) }
      }
    ) { call in .vector(try Shifting.ratios(try call.vectorOrScalar(0), 1, minus: 0)) },
    Builtin(
      "prevState(X)", axis: .vector, isConcurrent: true,
      running: RunningForm(columns: 0..<1) { try .previousState(like: try $0.vector(0)) }
    ) { call in .vector(try Shifting.neighbouringState(try call.vectorOrScalar(0), backwards: false)) },
    Builtin("nextState(X)", axis: .vector, isConcurrent: true) { call in
      .vector(try Shifting.neighbouringState(try call.vectorOrScalar(0), backwards: true))
    },
  ]
  /// The second argument of a function that goes along rows as they come.
  /// - Throws: `.value` when it is negative.
  static func earlierSteps(_ call: borrowing Call, default fallback: Int? = nil) throws -> Int {
    let steps = try fallback.map { try call.int(1, default: $0) } ?? call.int(1)
    guard steps >= 0 else { throw call.invalid(1, "must not be negative: those rows are still to come") }
    return steps
  }
}
