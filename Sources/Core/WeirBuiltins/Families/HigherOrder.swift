import WeirRunning
import WeirRuntime
import WeirSyntax
import WeirTables

// Functions that take functions.
extension StandardCatalog {
  static let higherOrder: [Builtin] =
    (higherOrderElements + higherOrderGroups + higherOrderCalls).map(\.calling) + indexing.map(\.pure)

  /// One call per element, and the elements' neighbours.
  private static let higherOrderElements: [Builtin] = [
    Builtin("each(func, args...)") { call in
      try call.requireArguments(2)
      return try HigherOrder.each(
        try call.function(0), call.arguments + 1, count: call.count - 1, call.session, .defaultRule)
    }.takingRowByRow(1...),
    Builtin("peach(func, args...)") { call in
      try call.requireArguments(2)
      return try HigherOrder.each(
        try call.function(0), call.arguments + 1, count: call.count - 1, call.session, .defaultRule, isParallel: true)
    }.onRows(.moving),
    Builtin("loop(func, args...)") { call in
      try call.requireArguments(2)
      return try HigherOrder.each(try call.function(0), call.arguments + 1, count: call.count - 1, call.session, .tuple)
    }.onRows(.moving),
    Builtin("ploop(func, args...)") { call in
      try call.requireArguments(2)
      return try HigherOrder.each(
        try call.function(0), call.arguments + 1, count: call.count - 1, call.session, .tuple, isParallel: true)
    }.onRows(.moving),
    Builtin(
      "eachLeft(func, X, Y, [assembleRule], [consistent])"
    ) { call in try HigherOrder.eachLeft(try call.function(0), call[1], call[2], call.session, try call.assemblyRule(3))
    },
    Builtin("eachRight(func, X, Y, [assembleRule], [consistent])") { call in
      try HigherOrder.eachRight(try call.function(0), call[1], call[2], call.session, try call.assemblyRule(3))
    },
    Builtin("eachPre(func, X, [pre], [assembleRule], [consistent])") { call in
      try HigherOrder.eachPre(
        try call.function(0), call[1], call.argumentOrMissing(2), call.session, try call.assemblyRule(3))
    },
    Builtin("eachPost(func, X, [post], [assembleRule], [consistent])") { call in
      try HigherOrder.eachPost(
        try call.function(0), call[1], call.argumentOrMissing(2), call.session, try call.assemblyRule(3))
    },
    Builtin(
      "accumulate(func, [X], [init], [assembleRule], [consistent])",
      running: RunningForm(columns: [1], make: RunningFunction.accumulate)
    ) { call in
      try HigherOrder.accumulate(
        try call.function(0), call.argumentOrMissing(1), call.argumentOrMissing(2), call.session,
        try call.assemblyRule(3))
    },
    Builtin("reduce(func, [X], [init], [assembleRule], [consistent])") { call in
      try HigherOrder.reduce(try call.function(0), call.argumentOrMissing(1), call.argumentOrMissing(2), call.session)
    },
    Builtin("cross(func, X, [Y])", aliases: ["pcross"]) { call in
      try HigherOrder.cross(try call.function(0), call[1], call.argumentOrMissing(2), call.session)
    },
    Builtin("byRow(func, X, [Y])") { call in
      try HigherOrder.byRow(try call.function(0), call[1], call.argumentOrMissing(2), call.session)
    }
    .takingRows,
    Builtin("byColumn(func, X, [Y])", running: RunningForm(columns: 1..<2) { try .byColumn($0) }) { call in
      try HigherOrder.byColumn(try call.function(0), call[1], call.argumentOrMissing(2), call.session)
    },
    Builtin("all(func, args...)", isAggregate: true) { call in try Quantified.call(call, all: true) }
      .merging(by: .again("all(X)", "all(part)")),
    Builtin("any(func, args...)", isAggregate: true) { call in try Quantified.call(call, all: false) }
      .merging(by: .again("any(X)", "any(part)")),
  ]

  /// Groups and windows of rows.
  private static let higherOrderGroups: [Builtin] = [
    Builtin("groupby(func, funcArgs, groupingCol)", wantsArgumentNames: true) { call in
      try HigherOrder.groupby(
        try call.function(0), call[1], call[2], call.session, keyName: call.argumentName(2),
        argumentName: call.argumentName(1))
    }.onRows(.combining),
    Builtin(
      "contextby(func, funcArgs, groupingCol, [sortingCol], [semanticFilter=1], [containArgsOfHighOrderFunc=false])"
    ) { call in
      try HigherOrder.contextby(
        try call.function(0), call[1], call[2], sortingColumn: call.argumentOrMissing(3),
        columns: try call.int(4, default: 1),
        takesNested: try call.bool(5, default: false), call.session)
    }.onRows(.combining).inheritingConcurrency,
    Builtin(
      "segmentby(func, funcArgs, segment)", running: RunningForm(columns: [1, 2], make: RunningFunction.segmentby)
    ) { call in try HigherOrder.segmentby(try call.function(0), call[1], call[2], call.session) },
    Builtin("pivot(func, funcArgs, rowAlignCol, colAlignCol)") { call in
      try HigherOrder.pivot(try call.function(0), call[1], call[2], call[3], call.session)
    }.onRows(.combining),
    Builtin("regroup(X, label, func, [byRow=true])") { call in
      guard let matrix = call[0].matrix else { throw call.expected(0, "a matrix") }
      return try HigherOrder.regroup(
        try call.function(2), matrix, try call.vector(1), byRow: try call.bool(3, default: true), call.session)
    }.onRows(.combining),
    Builtin("rolling(func, funcArgs, window, [step=1], [fill='none'])") { call in
      guard !call.has(4) || call[4].stringValue == "none" else {
        throw call.invalid(4, "has a meaning in metrics of `streamEngineParser` only")
      }
      return try HigherOrder.rolling(
        try call.function(0), call[1], window: try call.int(2), step: try call.int(3, default: 1), call.session)
    }.onRows(.combining),
    Builtin(
      "moving(func, funcArgs, window, [minPeriods])", running: RunningForm(columns: [1], make: RunningFunction.moving)
    ) { call in
      try HigherOrder.moving(
        try call.function(0), call[1], call[2], minPeriods: call.has(3) && !call[3].isVoid ? try call.int(3) : nil,
        call.session)
    },
    Builtin("movingValid(func, funcArgs, window, [minPeriods], [combined=true])") { call in
      let window = try call.int(2)
      return try HigherOrder.movingValid(
        try call.function(0), call[1], window: window, minPeriods: try call.int(3, default: window),
        isCombined: try call.bool(4, default: true), call.session)
    },
    Builtin("window(func, funcArgs, range)", running: RunningForm(columns: [1], make: RunningFunction.window)) { call in
      if let matrix = call[1].matrix, matrix.isIndexed, let labels = matrix.rowLabels {
        try call.checkSpan(2, of: .vector(labels))
      }
      return try HigherOrder.window(try call.function(0), call[1], call[2], call.session)
    },
    Builtin(
      "tmoving(func, T, funcArgs, window, [excludedPeriod])",
      running: RunningForm(columns: [1, 2], make: RunningFunction.tmoving)
    ) { call in
      try call.checkSpan(3, of: call[1])
      let period = call.has(4) ? call[4].copy() : .void
      return try HigherOrder.tmoving(
        try call.function(0), try call.vector(1), call[2], call[3], excluding: period, call.session)
    },
    Builtin("twindow(func, funcArgs, T, range, [prevailing=false], [excludedPeriod])") { call in
      try call.checkSpan(3, of: call[2])
      let period = call.has(5) ? call[5].copy() : .void
      let prevailing = try call.int(4, default: 0)
      return try HigherOrder.twindow(
        try call.function(0), call[1], try call.vector(2), call[3], prevailing: prevailing, excluding: period,
        call.session)
    }.onRows(.combining),
    Builtin("aggrTopN(func, funcArgs, sortingCol, top, [ascending=true])", isAggregate: true) { call in
      try HigherOrder.aggrTopN(
        try call.function(0), call[1], try call.vectorOrScalar(2), call[3],
        isAscending: try call.bool(4, default: true), call.session)
    },
    Builtin("rowGroupby(func, funcArgs, groupingCol, [mode='tuple'], [ascending=true])") { call in
      let result = try HigherOrder.rowGroupby(
        try call.function(0), call[1], call[2], isAscending: try call.bool(4, default: true), call.session)
      return try RowGroups.shaped(result, try call.string(3, default: "tuple"))
    }.takingPivot,
  ]

  /// Calling in other ways.
  private static let higherOrderCalls: [Builtin] = [
    Builtin("call(func, args...)", aliases: ["pcall"]) { call in
      try call.requireArguments(1)
      return try FunctionCall.applyValue(call[0], call.arguments + 1, count: call.count - 1, session: call.session)
    },
    Builtin("unifiedCall(func, args)") { call in
      let arguments = try call.vector(1)
      let slab = ArgumentSlab(count: arguments.count)
      for index in 0..<arguments.count { slab[index] = arguments.cell(at: index) }
      return try call.session.call(try call.function(0), slab.cells, count: slab.count)
    },
    Builtin("nothrowCall(func, args...)", aliases: ["nothrow"]) { call in
      let function = try call.function(0)
      try call.session.checkArgumentCount(function, call.arguments + 1, call.count - 1)
      do {
        return try call.session.call(function, call.arguments + 1, count: call.count - 1)
      } catch let error as KernelError where error.kind == .interrupted {
        throw error
      } catch { return .void }
    },
    Builtin("compose(first, second)") { call in
      .function(ComposedFunction(try call.function(0), try call.function(1)))
    },
    Builtin("withNullFill(func, x, y, fillValue)") { call in
      try HigherOrder.withNullFill(try call.function(0), call[1], call[2], fill: call[3], call.session)
    },
    Builtin("nullCompare(func, X, Y)", rowwiseFrom: 3) { call in
      try HigherOrder.nullCompare(try call.function(0), call[1], call[2], call.session)
    },
    Builtin("talib(func, args...)") { call in
      try call.requireArguments(1)
      return try HigherOrder.talib(try call.function(0), call.arguments + 1, count: call.count - 1, call.session)
    }.startingBehindNulls,
  ]
}

extension Call {
  /// - Throws: `.arguments` unless there are at least `least`.
  fileprivate func requireArguments(_ least: Int) throws {
    guard count >= least else {
      throw KernelError.arguments("The function \(name) expects at least \(least) argument(s), got \(count)")
    }
  }

  /// The assembly rule at `index`, a letter or its number; a BOOL there, or the argument behind it, asks for the
  /// consistent rule.
  fileprivate func assemblyRule(_ index: Int) throws -> AssemblyRule {
    if try bool(index + 1, default: false) { return .columnar }
    guard has(index), !self[index].isVoid else { return .defaultRule }
    if self[index].elementType == .bool { return try bool(index, default: false) ? .columnar : .defaultRule }
    let letters: [AssemblyRule] = [.defaultRule, .columnar, .tuple, .consistent]
    if let text = self[index].stringValue {
      guard let rule = letters.first(where: { String($0.rawValue) == text }) else {
        throw invalid(index, "must be D, C, U or K")
      }
      return rule
    }
    let number = try int(index)
    guard letters.indices.contains(number) else { throw invalid(index, "must lie between 0 and 3") }
    return letters[number]
  }
}

/// `all` and `any` in both of their meanings.
private enum Quantified {
  static func call(_ call: borrowing Call, all isForAll: Bool) throws -> Cell {
    if let function = call[0].function, call.count > 1 {
      return try HigherOrder.quantified(
        function, call.arguments + 1, count: call.count - 1, all: isForAll, call.session)
    }
    guard call.count == 1 else { throw call.expected(0, "a function when there are further arguments") }
    if let matrix = call[0].matrix {
      let flags = try FixedVector(.bool, count: matrix.columns)
      for column in 0..<matrix.columns {
        flags.pointer(Int8.self)[column] = try holds(matrix.column(column), isForAll) ? 1 : 0
      }
      return .vector(flags)
    }
    if let table = call[0].table?.snapshot {
      let columns = try table.columns.map { try Vector.repeating(.bool(try holds($0, isForAll)), count: 1) }
      return .table(try Table(names: table.names, columns: columns))
    }
    let values =
      try call[0].pair?.elements ?? call[0].set?.elements ?? call[0].dictionary?.values ?? call.vectorOrScalar(0)
    guard let rows = try (values as? AnyVector).flatMap({ try TupleRows($0) }) else {
      return .bool(try holds(values, isForAll))
    }
    let flags = try FixedVector(.bool, count: rows.count)
    for row in 0..<rows.count { flags.pointer(Int8.self)[row] = try holds(rows[row], isForAll) ? 1 : 0 }
    return .vector(flags)
  }

  /// Whether all elements (or one) that are not null differ from zero.
  private static func holds(_ values: Vector, _ isForAll: Bool) throws -> Bool {
    for index in 0..<values.count where !values.isNull(at: index) {
      let isTrue = try values.cell(at: index).asDouble() != 0
      if isTrue != isForAll { return !isForAll }
    }
    return isForAll
  }
}

/// The forms in which `rowGroupby` gives its result.
private enum RowGroups {
  static func shaped(_ result: (keys: Vector, values: Vector), _ mode: String) throws -> Cell {
    switch mode {
    case "tuple": return .vector(AnyVector(vectors: [result.keys, result.values]))
    case "dict":
      return .dictionary(
        try DictionaryObject(
          keys: try StringVector(["key", "value"]), values: AnyVector(vectors: [result.keys, result.values]),
          isOrdered: true))
    case "table": return .table(try Table(names: ["key", "value"], columns: [result.keys, result.values]))
    default: throw KernelError.value("rowGroupby: `mode` must be tuple, dict or table")
    }
  }
}
