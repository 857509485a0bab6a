import WeirAnalytics
import WeirQueries
import WeirRuntime
import WeirSeries
import WeirSyntax

// The limits on operators and functions.
extension PortabilityRule {
  static let expressions: [PortabilityRule] = [
    Self(
      "script-function", "a query has no functions or operators of the script language",
      .expression { part, _ in
        if case .over = part.kind { return false }
        return part.isScript && part.subquery == nil && part.distinctOperand == nil && !part.isCall(among: ["distinct"])
      }),
    Self(
      "argument-type", "a function takes arguments of its own types only: use `cast`",
      .expression { part, query in
        guard let call = part.call, let parameters = FunctionSignature.parameters[call.name] else { return false }
        return call.arguments.operands.enumerated().contains { index, argument in
          let taken = parameters[min(index, parameters.count - 1)]
          return query.type(of: argument).map { taken.isDisjoint(with: .init($0)) } ?? false
        }
      }),
    Self(
      "argument-count", "no argument is left out, and `histogram` has four",
      .expression { part, _ in
        guard let call = part.call else { return false }
        return call.arguments.contains { $0.value == nil } || (call.name == "histogram" && call.arguments.count != 4)
      }),
    Self(
      "histogram",
      "`histogram` ends with 0 or 1; its bins are a list, or three numbers and `infinity` as true or false",
      .expression { part, _ in
        guard part.call?.name == "histogram", case let arguments = part.sqlOperands, arguments.count == 4 else {
          return false
        }
        guard [0, 1].contains(arguments[3].wholeNumber) else { return true }
        // The statement reports a string that is no JSON.
        guard case .constant(.string(let bins)) = arguments[2].kind,
          let document = try? JSONParser.document(bins.text.lowercased()), case .object(let members) = document
        else { return false }
        if case .bool? = document.member("infinity") { return members.count != 4 }
        return true
      }),
    Self(
      "constant-argument",
      "functions that follow the time of rows take no NULL, `interp` and `unique` no constant, `elapsed` only the key",
      .expression { part, query in
        guard let name = part.call?.name, FunctionSignature.alongTime.contains(name), let first = part.sqlOperands.first
        else { return false }
        if name == "elapsed" { return query.column(first)?.mayBeKey == false }
        if case .constant = first.kind, first.seriesName == nil, name == "interp" || name == "unique" { return true }
        return !["twa", "tail"].contains(name) && part.sqlOperands.contains(where: \.isNullConstant)
      }),
    Self(
      "time-unit", "the unit of `timediff`, `elapsed` and `stateduration` is one of 1b, 1u, 1a, 1s, 1m, 1h, 1d and 1w",
      .expression { part, _ in
        guard let call = part.call, let index = ["timediff": 2, "elapsed": 1, "stateduration": 3][call.name],
          let unit = call.arguments.operands.dropFirst(index).first
        else { return false }
        return unit.duration.map { $0.count != 1 } ?? (unit.wholeNumber != nil)
      }),
    Self(
      "pattern-operand", "`like`, `match` and `nmatch` test strings",
      .expression { part, query in
        guard case .infix(let left, let word, _) = part.kind,
          ["like", "match", "nmatch", "regexp"].contains(word.seriesName?.seriesText), let type = query.type(of: left)
        else { return false }
        return type.form != .text || type.kind == .varbinary
      }),
    Self(
      "arithmetic-operand", "there is no arithmetic with VARBINARY, or of a timestamp with a string or a timestamp",
      .expression { part, query in
        guard case .binary(let operation, let left, let right) = part.kind, operation.isArithmetic else { return false }
        let types = [left, right].compactMap(query.type)
        if types.contains(where: { $0.kind == .varbinary }) { return true }
        return types.count == 2 && types.contains(.timestamp) && !types.contains(where: \.isNumeric)
      }),
    Self(
      "logical-operand", "`and`, `or` and `not` take conditions, not numbers",
      .expression { part, query in
        switch part.kind {
        case .binary(.and, _, _), .binary(.or, _, _), .unary(.not, _):
          part.sqlOperands.contains { $0.isNullConstant || query.type(of: $0) ?? .bool != .bool }
        default: false
        }
      }),
    Self(
      "case-types", "`case` mixes JSON and GEOMETRY with no other type, and VARBINARY only with strings",
      .expression { part, query in
        guard case .caseWhen(let cases) = part.kind else { return false }
        let results = cases.branches.map(\.value) + [cases.otherwise].compactMap(\.self)
        let kinds = Set(results.compactMap { query.type(of: $0)?.kind })
        return kinds.count > 1 && !kinds.isDisjoint(with: [.json, .varbinary, .geometry])
          && !kinds.isSubset(of: [.varchar, .nchar, .varbinary])
      }),
  ]
}

extension Expression {
  fileprivate var isNullConstant: Bool { if case .constant(.null) = kind { true } else { false } }
}
