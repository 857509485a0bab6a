import WeirTables

extension SeriesFunctions {
  /// Functions that give one of their arguments, or tell whether one is null.
  static func choice(_ name: String, _ arguments: [VectorExpression], _ clock: SeriesClock) -> VectorExpression {
    switch name {
    case "isnull", "isnotnull": return arguments[0].nullTest(isNegated: name == "isnotnull")
    case "nullif":
      let type = commonType(arguments)
      return .sharing(arguments) { values in
        let compared = values.map { $0.converted(to: type, clock) }
        return .choice([.condition(.equal, compared[0], compared[1])], [.constant(.null, values[0].type), values[0]])
      }
    case "if", "nvl2":
      let type = commonType(Array(arguments[1...]))
      let condition = name == "if" ? arguments[0].converted(to: .bool, clock) : arguments[0].nullTest(isNegated: true)
      return .choice([condition], arguments[1...].map { $0.converted(to: type, clock) })
    default:
      let type = commonType(arguments)
      return .sharing(arguments.map { $0.converted(to: type, clock) }) { values in
        .choice(values.dropLast().map { $0.nullTest(isNegated: true) }, values)
      }
    }
  }
}
