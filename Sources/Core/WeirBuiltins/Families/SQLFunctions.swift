import WeirQueries
import WeirRuntime
import WeirTables

// Joins as functions. Lowering handles calls that are written out, with the tables' names, filters and metacode.
// These bodies run where the function is a value.
extension StandardCatalog {
  static let sqlFunctions: [Builtin] = [
    join(.equal, "leftTable, rightTable, matchingCols, [rightMatchingCols], [leftFilter], [rightFilter]"),
    join(.sortedEqual, "leftTable, rightTable, matchingCols, [rightMatchingCols], [leftFilter], [rightFilter]"),
    join(.left, "leftTable, rightTable, matchingCols, [rightMatchingCols], [leftFilter], [rightFilter]"),
    join(.leftFirst, "leftTable, rightTable, matchingCols, [rightMatchingCols], [leftFilter], [rightFilter]"),
    join(.right, "leftTable, rightTable, matchingCols, [rightMatchingCols], [leftFilter], [rightFilter]"),
    join(.full, "leftTable, rightTable, matchingCols, [rightMatchingCols], [leftFilter], [rightFilter]"),
    join(.asof, "leftTable, rightTable, matchingCols, [rightMatchingCols]"),
    join(.cross, "leftTable, rightTable"),
    join(.prefix, "leftTable, rightTable, matchingCols, [rightMatchingCols]"),
    windowJoin(.window),
    windowJoin(.prevailingWindow),
  ]

  @inline(never)
  private static func join(_ method: JoinMethod, _ parameters: String) -> Builtin {
    Builtin("\(method.rawValue)(\(parameters))", wantsArgumentNames: true) { call in
      try TableJoin.call(method, call)
    }.onRows([.sortedEqual, .right].contains(method) ? .sorting : .joining)
  }

  private static func windowJoin(_ method: JoinMethod) -> Builtin {
    Builtin("\(method.rawValue)(leftTable, rightTable, window, aggs, matchingCols, [rightMatchingCols])") { call in
      throw KernelError.unsupported("\(call.name) cannot be passed as a value yet; call it by its name")
    }.onRows(.joining)
  }
}
