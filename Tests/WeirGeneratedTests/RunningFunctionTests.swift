import TestSamples
import Testing
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

/// Every function that runs along rows gives for rows in batches what it gives for whole columns, to the last bit.
///
/// The functions come from the catalog, with the arguments of their examples; columns, groups and the borders of
/// batches are random.
@Suite struct RunningFunctionTests {
  /// Without `byColumn`, which goes along lists.
  private static let functions = ComputingCatalog.declarations.filter { $0.running != nil && $0.name != "byColumn" }

  @Test(arguments: functions.map(\.name))
  func batchesGiveWhatWholeColumnsGive(name: String) throws {
    let function = try #require(ComputingCatalog.functions.function(name))
    let example = try #require(ExampleCall(function.declaration), "the example of \(name) must call it by its name")
    for round in 0..<UInt64(Scale.rounds(6)) {
      let seed = Scale.seed &* 1_000_003 &+ round
      var trial = try RunningTrial(function, example, seed: seed, rowCount: round % 6 == 5 ? 3000 : 60)
      if let fault = try trial.fault() {
        Issue.record("\(name), WEIR_TEST_SEED=\(Scale.seed), round \(round): \(fault)")
      }
    }
  }

  /// Sums are centred anew every 65,536 rows.
  @Test(arguments: ["msum", "mvar", "mcorr", "mmax", "cumsum", "cumvar", "tmsum", "ema"].sampled(every: 4))
  func longColumnsGiveTheSame(name: String) throws {
    let function = try #require(ComputingCatalog.functions.function(name))
    let example = try #require(ExampleCall(function.declaration))
    var trial = try RunningTrial(function, example, seed: Scale.seed, rowCount: 140_000, groupCount: 1)
    if let fault = try trial.fault() { Issue.record("\(name), WEIR_TEST_SEED=\(Scale.seed): \(fault)") }
  }
}

/// One function with random columns.
private struct RunningTrial {
  private let function: BuiltinFunction
  private let session = SessionContext(host: .system, catalog: ComputingCatalog.functions, output: Silence())
  private var random: SeededRandom
  private let rowCount: Int
  private let groupCount: Int
  private let groups: [Int]
  /// The arguments that are the same for all rows; nil for a column.
  private var constants: [EmbeddedValue?] = []
  private var columns: [Vector] = []
  /// How many values the function gives for a row; nil for one.
  private var parts: Int?

  init(_ function: BuiltinFunction, _ example: ExampleCall, seed: UInt64, rowCount: Int, groupCount: Int? = nil) throws
  {
    self.function = function
    self.rowCount = rowCount
    var random = SeededRandom(seed: seed)
    let count = groupCount ?? random.below(5) + 1
    self.groupCount = count
    groups = (0..<rowCount).map { _ in random.below(count) }
    for text in try RunningTrial.inOrder(example.arguments, function) {
      let index = constants.count
      if function.declaration.running?.columns.contains(index) == true {
        let parameters = function.parameters.list
        columns.append(try Self.column(parameters[min(index, parameters.count - 1)].name, rowCount, &random))
        constants.append(nil)
      } else if text.isEmpty {
        constants.append(EmbeddedValue(.missing))
      } else if function.parameters.list[index].name == "window", text.allSatisfy(\.isNumber) {
        constants.append(EmbeddedValue(.int(random.below(20) + 1)))
      } else {
        constants.append(
          EmbeddedValue(try session.evaluate(CodeObject(try session.parseMetacode(text, of: function.name)))))
      }
    }
    self.random = random
  }

  /// The arguments in the order of the parameters; empty for one that is left out.
  private static func inOrder(_ arguments: [String], _ function: BuiltinFunction) throws -> [String] {
    var ordered: [String] = []
    for argument in arguments {
      var index = ordered.count
      var text = argument
      if let (keyword, value) = keyword(argument) {
        index = try #require(function.parameters.index(of: keyword))
        text = value
      }
      while ordered.count <= index { ordered.append("") }
      ordered[index] = text
    }
    return ordered
  }

  private static func keyword(_ argument: String) -> (String, String)? {
    let parts = argument.split(separator: "=", maxSplits: 1)
    guard parts.count == 2, parts[0].allSatisfy({ $0.isLetter || $0.isNumber }) else { return nil }
    return (String(parts[0]), String(parts[1]))
  }

  /// Times ascend; other columns have some nulls, and values that occur more than once.
  private static func column(_ name: String, _ count: Int, _ random: inout SeededRandom) throws -> Vector {
    if name.lowercased().hasSuffix("membership") {
      let groups = try FixedVector(.int, count: count)
      for row in 0..<count { groups.pointer(Int32.self)[row] = Int32(random.below(2)) }
      return groups
    }
    let isTime = name == "T"
    let type: ElementType =
      isTime
      ? random.element(of: [.timestamp, .int])
      : random.element(of: [.double, .double, .int, .long, .float, .short, .decimal64])
    let column = try Vector.empty(type, capacity: count, scale: type == .decimal64 ? 2 : 0)
    let (range, offset) = (random.element(of: [5, 1000]), random.element(of: [0.0, 1e6]))
    var time = 1000
    for _ in 0..<count {
      if isTime {
        time += random.below(3)
        try column.append(.long(Int64(time)))
      } else if random.below(6) == 0 {
        try column.append(.null(type))
      } else {
        let whole = Double(random.below(range) - range / 3)
        try column.append(
          .double(type == .short ? whole : (whole + (type.isFloating ? random.nextUnit() : 0)) + offset))
      }
    }
    return column
  }

  /// What differs; nil for nothing.
  mutating func fault() throws -> String? {
    let whole =
      try groupCount == 1
      ? [value(of: columns)]
      : (0..<groupCount).map { group in
        let rows = groups.indices.filter { groups[$0] == group }
        return value(of: try columns.map { try $0.gather(rows) })
      }
    guard whole.allSatisfy({ $0 != nil }) else { return refusal() }
    var running = try running()
    parts = running.partCount
    var seen = [Int](repeating: 0, count: groupCount)
    var start = 0
    while start < rowCount {
      let count = min(rowCount - start, random.below(2) == 0 ? 1 : random.below(max(rowCount / 4, 2)) + 1)
      if random.below(8) == 0, start > 0 {
        let states = try running.encode()
        running = try self.running()
        try running.decode(states)
      }
      let values = try step(running, start..<start + count)
      for row in 0..<count {
        let group = groups[start + row]
        if let fault = difference(values, row, whole[group], seen[group]) {
          return "row \(start + row) of group \(group): \(fault)"
        }
        seen[group] += 1
      }
      start += count
    }
    return try faultAfterRemoval(running, whole)
  }

  /// A group that was removed begins anew.
  private mutating func faultAfterRemoval(_ running: RunningFunction, _ whole: [Vector?]) throws -> String? {
    let group = random.below(groupCount)
    running.remove(group)
    let rows = groups.indices.filter { groups[$0] == group }
    guard !rows.isEmpty else { return nil }
    let values = try running.step(
      try columns.map { try $0.gather(rows) }, BatchGroups(rowCount: rows.count, group: group))
    for row in rows.indices {
      if let fault = difference(values, row, whole[group], row) {
        return "row \(row) after the removal of its group: \(fault)"
      }
    }
    return nil
  }

  private func step(_ running: RunningFunction, _ rows: Range<Int>) throws -> Vector {
    try running.step(
      columns.map { $0.slice(rows.lowerBound, rows.count) }, BatchGroups(Array(groups[rows]), groupCount: groupCount))
  }

  /// Columns that the function refuses must be refused row by row too.
  private func refusal() -> String? {
    do {
      _ = try step(try running(), 0..<rowCount)
      return "the function refuses whole columns of \(columns.map(\.type.name)), but not batches"
    } catch { return nil }
  }

  private func difference(_ values: Vector, _ row: Int, _ whole: Vector?, _ place: Int) -> String? {
    guard let whole else { return "there is no result to compare with" }
    if let parts, whole.count == parts {
      return (0..<parts).lazy.compactMap { part in
        difference(of: values.cell(at: part).vector, row, whole.cell(at: part).vector, place)
      }.first
    }
    return difference(of: values, row, whole, place)
  }

  private func difference(of values: Vector?, _ row: Int, _ whole: Vector?, _ place: Int) -> String? {
    guard let values, let whole else { return "there is no column to compare" }
    let value = values.cell(at: row)
    let expected = whole.cell(at: place)
    // Functions that call others give vectors of VOID while nothing but nulls has come.
    if whole.type == .void, value.isNull { return nil }
    guard values.type == whole.type else { return "the type is \(values.type.name), not \(whole.type.name)" }
    if value.isHeap || expected.isHeap ? value.text == expected.text : value.bits == expected.bits { return nil }
    return "\(value.text) (\(value.bits)) instead of \(expected.text) (\(expected.bits))"
  }

  // MARK: The function

  private func arguments(_ columns: [Vector]) -> ArgumentList {
    let arguments = ArgumentList(capacity: constants.count)
    var next = 0
    for constant in constants {
      if let constant {
        arguments.push(constant.cell.copy())
      } else {
        arguments.push(.vector(columns[next]))
        next += 1
      }
    }
    return arguments
  }

  /// Nil when the function refuses the columns.
  private func value(of columns: [Vector]) -> Vector? {
    let arguments = arguments(columns)
    return (try? session.callFromOutside(function, arguments.base, count: arguments.count).vector) ?? nil
  }

  private func running() throws -> RunningFunction {
    let arguments = arguments(columns.map { $0.slice(0, 0) })
    return try #require(try function.running(arguments, in: session))
  }
}

private final class Silence: OutputSink {
  func show(_ value: borrowing Cell, in session: SessionContext) {}
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}
}
