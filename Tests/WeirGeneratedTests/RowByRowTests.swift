import TestSamples
import Testing
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

/// A function that is declared to go row by row gives for the parts of a column the parts of its result. Stream engines
/// rely on it. Every built-in that does so is declared.
@Suite struct RowByRowTests {
  private static let examples = ComputingCatalog.declarations.filter { $0.running == nil && !$0.isAggregate }
    .compactMap { ExampleCall($0) }.filter(\.isWholeScript)

  /// Functions of functions, code, files and models, and those that engines know in another way.
  private static let others: Set = [
    "at", "cells", "eachAt", "eachLeft", "eachRight", "eval", "exists", "kroghInterpolateFitPredict", "loop", "peach",
    "ploop", "predict", "rpc", "sqlColAlias", "subtuple", "symbolCode",
  ]

  @Test func partsOfColumnsGivePartsOfResults() throws {
    for example in Self.examples {
      guard let declared = example.declaredColumns else { continue }
      for round in 0..<UInt64(Scale.rounds(10)) {
        // Scalars may stand beside columns.
        var random = SeededRandom(seed: Scale.seed &+ round)
        let columns = declared.filter { _ in declared.count == 1 || random.below(2) == 0 }
        var trial = try RowTrial(example, columns: columns, seed: Scale.seed &* 1_000_003 &+ round)
        if case .different(let fault) = trial.outcome() {
          Issue.record("\(example.function.name), WEIR_TEST_SEED=\(Scale.seed), round \(round): \(fault)")
        }
      }
    }
  }

  /// Long columns are shared among threads, and narrow ranges of values are tabulated.
  @Test func longColumnsGiveWhatShortOnesGive() throws {
    var compared = 0
    for example in Self.examples.sampled(every: 10) {
      guard let columns = example.declaredColumns else { continue }
      var trial = try RowTrial(example, columns: columns, seed: Scale.seed)
      switch try trial.outcome(ofCopies: 900) {
      case .same: compared += 1
      case .different(let fault): Issue.record("\(example.function.name), WEIR_TEST_SEED=\(Scale.seed): \(fault)")
      case .refused: break
      }
    }
    #expect(compared > Sample.count(200, small: 12))
  }

  @Test func everyFunctionThatGoesRowByRowIsDeclared() throws {
    let undeclared = Self.examples.filter { $0.declaredColumns == nil && !Self.others.contains($0.function.name) }
    let missing = undeclared.compactMap { example -> String? in
      let places = Array(example.arguments.indices)
      let columns = (places.map { [$0] } + [places]).last { Self.goesRowByRow(example, $0) }
      return columns.map { "\(example.function.name) \($0)" }
    }
    #expect(missing.sorted() == [], "their declarations need `takingRowByRow` with these arguments")
  }

  private static func goesRowByRow(_ example: ExampleCall, _ columns: [Int]) -> Bool {
    (0..<UInt64(12)).allSatisfy { seed in
      // Arguments such as `>` are no expressions of their own.
      guard var trial = try? RowTrial(example, columns: columns, seed: seed) else { return false }
      if case .same = trial.outcome() { return true }
      return false
    }
  }
}

extension ExampleCall {
  /// The arguments that are declared to be taken row by row; nil for none.
  fileprivate var declaredColumns: [Int]? {
    if function.tests != nil || function.isElementwise { return [0] }
    if let columns = function.rowArguments { return columns.clamped(to: arguments.indices).map { $0 } }
    return function.rowwiseFrom == nil ? nil : Array(arguments.indices)
  }
}

/// One call with random columns.
private struct RowTrial {
  enum Outcome {
    case same
    case different(String)
    /// The function does not take the columns, or gives no column.
    case refused
  }

  private static let rowCount = 24
  private let function: Function
  private let session = SessionContext(host: .system, catalog: ComputingCatalog.functions, output: Silence())
  private var random: SeededRandom
  private var arguments: [(value: EmbeddedValue, isColumn: Bool)] = []

  init(_ example: ExampleCall, columns: [Int], seed: UInt64) throws {
    function = try #require(ComputingCatalog.functions.function(example.function.name))
    random = SeededRandom(seed: seed)
    for (index, text) in example.arguments.enumerated() {
      guard !text.isEmpty else {
        arguments.append((EmbeddedValue(.missing), false))
        continue
      }
      let value = try session.evaluate(CodeObject(try session.parseMetacode(text, of: function.name)))
      let model = try value.isScalar ? Vector.repeating(value, count: 1) : value.vector
      guard columns.contains(index), let model, model.count > 0 else {
        arguments.append((EmbeddedValue(value), false))
        continue
      }
      arguments.append((EmbeddedValue(.vector(try RowTrial.column(like: model, &random))), true))
    }
  }

  /// Values of the example, and others of their type.
  private static func column(like model: Vector, _ random: inout SeededRandom) throws -> Vector {
    let column = try model.emptyLike(capacity: rowCount)
    for _ in 0..<rowCount {
      let value = model.cell(at: random.below(model.count))
      switch random.below(4) {
      case 0 where model.storage != .array && model.storage != .any:
        try column.append(.null(model.type, scale: model.scale))
      case 1 where model.type.isNumeric: try column.append(.int(random.below(9)))
      case 1 where model.type.isTemporal:
        try column.append(.integer(value.rawInteger + Int64(random.below(90)), model.type))
      case 1 where model.type.isLiteral: try column.append(.string(random.element(of: ["", "a", "B7", "12", "a b"])))
      default: try column.append(value)
      }
    }
    return column
  }

  mutating func outcome() -> Outcome {
    guard arguments.contains(where: \.isColumn), let whole = try? value(0..<RowTrial.rowCount),
      whole.count == RowTrial.rowCount
    else { return .refused }
    var start = 0
    while start < RowTrial.rowCount {
      let end = min(start + random.below(6), RowTrial.rowCount)
      guard let part = try? value(start..<end) else { return .different("rows \(start)..<\(end) are refused") }
      guard part.count == end - start else { return .different("\(end - start) rows have \(part.count) values") }
      for row in start..<end {
        let (value, expected) = (
          ValueWalk.textOrReason { try ConsoleDisplay.text(part.cell(at: row - start)) },
          ValueWalk.textOrReason { try ConsoleDisplay.text(whole.cell(at: row)) }
        )
        if value != expected { return .different("\(value) instead of \(expected) in row \(row)") }
      }
      start = end
    }
    return .same
  }

  /// Compares the result for the columns with some rows of that for many copies of them.
  mutating func outcome(ofCopies copies: Int) throws -> Outcome {
    let count = RowTrial.rowCount
    guard arguments.contains(where: \.isColumn), let short = try? value(0..<count), short.count == count
    else { return .refused }
    let positions = (0..<count * copies).map { $0 % count }
    guard let long = try value({ try $0.gather(positions) }), long.count == positions.count, long.type == short.type
    else { return .different("the long result has another length or type") }
    let middle = positions.count / 2
    for row in [0..<count, middle - count..<middle + count, positions.count - count..<positions.count].joined() {
      let value = try ConsoleDisplay.text(long.cell(at: row))
      let expected = try ConsoleDisplay.text(short.cell(at: row % count))
      if value != expected { return .different("\(value) instead of \(expected) in row \(row)") }
    }
    return .same
  }

  private func value(_ rows: Range<Int>) throws -> Vector? { try value { $0.slice(rows.lowerBound, rows.count) } }

  /// - Parameter rows: chooses the rows of a column.
  private func value(_ rows: (Vector) throws -> Vector) throws -> Vector? {
    let list = ArgumentList(capacity: arguments.count)
    for (value, isColumn) in arguments {
      let column = isColumn ? try value.cell.vector.map(rows) : nil
      list.push(column.map { .vector($0) } ?? value.cell.copy())
    }
    return try session.callFromOutside(function, list.base, count: list.count).vector
  }
}

private final class Silence: OutputSink {
  func show(_ value: borrowing Cell, in session: SessionContext) {}
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}
}
