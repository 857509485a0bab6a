import WeirRuntime
import WeirTables

/// A running function over columns whose types are not known before the first rows, such as results of a user's
/// function. It is made when these rows come.
final class LateTypedFunction {
  private let make: (_ samples: [Vector]) throws -> RunningFunction
  /// For each column whether its type is unknown.
  private let isUnknown: [Bool]
  /// Empty vectors of the types that `function` takes.
  private var samples: [Vector]
  /// Made for assumed types until `isTyped`.
  private var function: RunningFunction
  private var isTyped = false
  /// The type of the results for the integers that have come so far; nil once there was a fraction. The function itself
  /// computes with DOUBLE, so that its states can take fractions later.
  private var integerResult: Vector?
  /// Restored states that wait for the first rows.
  private var savedStates: [Vector] = []
  /// The value of the function for no rows, with the assumed types.
  let sample: Vector

  /// - Parameter samples: with assumed types for the unknown columns.
  /// - Throws: the error of `make` for these types, when other common types do not help either.
  init(
    _ samples: [Vector], isUnknown: [Bool], _ make: @escaping (_ samples: [Vector]) throws -> RunningFunction
  ) throws {
    func attempt(_ samples: [Vector]) throws -> ([Vector], RunningFunction, Vector) {
      let function = try make(samples)
      return (samples, function, try function.step(samples, BatchGroups([], groupCount: 0)))
    }
    var outcome = Result { try attempt(samples) }
    for type in [ElementType.bool, .long, .timestamp, .string] {
      guard case .failure = outcome else { break }
      let others = try zip(samples, isUnknown).map { try $1 ? Vector.empty(type) : $0 }
      if let made = try? attempt(others) { outcome = .success(made) }
    }
    (self.make, self.isUnknown) = (make, isUnknown)
    (self.samples, function, sample) = try outcome.get()
  }

  var running: RunningFunction {
    RunningFunction(
      partCount: function.partCount, isAtomic: function.isAtomic,
      step: { [self] columns, rows in
        let columns = try typed(columns)
        return try narrowed(try function.step(columns, rows))
      },
      check: { [self] columns, rows in
        let columns = try typed(columns)
        try function.check(columns, rows)
      }, remove: { [self] in function.remove($0) }, encode: { [self] in isTyped ? try function.encode() : savedStates },
      decode: { [self] in (savedStates, isTyped) = ($0, false) })
  }

  /// Converts a batch to the types of the function, which the first rows determine.
  /// - Throws: `.type` for a column that cannot be converted without loss.
  private func typed(_ columns: [Vector]) throws -> [Vector] {
    if !isTyped, columns.first?.isEmpty == false { try begin(with: columns) }
    return try columns.enumerated().map { index, column in
      let model = samples[index]
      if isUnknown[index], column.type.category == .floating { integerResult = nil }
      guard isUnknown[index], column.type != model.type || column.scale != model.scale else { return column }
      guard model.type.category != .integral || column.type.category != .floating else {
        throw KernelError.type("a function returns a \(model.type.name) for some rows and a fraction for others")
      }
      return try model.followed(by: column)
    }
  }

  private func begin(with columns: [Vector]) throws {
    let exact = columns.indices.map {
      isUnknown[$0] && columns[$0].type != .void ? columns[$0].slice(0, 0) : samples[$0]
    }
    let wide = try exact.indices.map { try isUnknown[$0] ? exact[$0].modelForLaterRows() : exact[$0] }
    func made(for samples: [Vector]) throws -> (RunningFunction, [Vector]) {
      let function = try make(samples)
      if !savedStates.isEmpty { try function.decode(savedStates) }
      return (function, samples)
    }
    // Some functions take integers only, and saved states may be those of integers.
    (function, samples) = try (try? made(for: wide)) ?? made(for: exact)
    let result = try? make(exact).step(exact, BatchGroups([], groupCount: 0))
    integerResult = result?.type.category == .integral && result?.storage != .array ? result : nil
    (savedStates, isTyped) = ([], true)
  }

  private func narrowed(_ values: Vector) throws -> Vector {
    guard let integerResult, values.storage == .double else { return values }
    // Restored states may have fractions of an earlier run.
    let numbers = UnsafeBufferPointer(start: values.pointer(Double.self), count: values.count)
    return numbers.allSatisfy { $0 == $0.rounded() } ? try integerResult.followed(by: values) : values
  }
}

extension Vector {
  /// An empty vector for all results of a user's function whose first results are these. Small integers and NULL
  /// become DOUBLE, because later results may be fractions.
  func modelForLaterRows() throws -> Vector {
    let isNumber = type == .void || storage != .array && type.isNumeric && type != .long && !type.isDecimal
    return try isNumber ? Vector.empty(.double) : emptyLike(capacity: 0)
  }
}
