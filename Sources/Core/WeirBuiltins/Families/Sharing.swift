import WeirRuntime
import WeirTables

// Tables that several sessions use, and changes of tables that are given as metacode.
extension StandardCatalog {
  static let sharing: [Builtin] = [
    Builtin("share(table, sharedName, [readonly=false])", sharesUnder: "sharedName") { call in
      try call.session.share(call[0], as: try call.string(1), isReadOnly: try call.bool(2, default: false))
      return .missing
    },
    Builtin("update!(mutable table, colNames, newValues, [filter])") { call in
      guard call[0].isAnyTable else { throw call.expected(0, "a table") }
      let filter = call.has(3) ? call[3].copy() : .missing
      guard filter.isMissing || !filter.elementType.isLiteral else {
        throw call.invalid(3, "must be a condition as metacode")
      }
      try MetacodeChange.update(call[0], try call.strings(1), call[2], where: filter, call.session)
      return call[0].copy()
    },
  ]
}
