import WeirTables

// Functions that give one of their arguments, or tell whether one is null.
extension ValueFunction {
  static let choices: [String: ValueFunction] = [
    "isnull": ValueFunction(1...1) { operands, _ in operands[0].nullTest(isNegated: false) },
    "isnotnull": ValueFunction(1...1) { operands, _ in operands[0].nullTest(isNegated: true) },
    "if": ValueFunction(3...3, taking: [.bool, nil]) { .choice([$0[0]], SeriesFunctions.unified($0[1...], $1)) },
    "nvl2": ValueFunction(3...3) { .choice([$0[0].nullTest(isNegated: true)], SeriesFunctions.unified($0[1...], $1)) },
    "nullif": ValueFunction(2...2) { operands, clock in
      .sharing(operands) { values in
        let compared = SeriesFunctions.comparable(values, clock)
        return .choice([.condition(.equal, compared[0], compared[1])], [.constant(.null, values[0].type), values[0]])
      }
    },
    "ifnull": firstValue(2...2), "nvl": firstValue(2...2), "coalesce": firstValue(1 ... .max),
    "least": ValueFunction(2 ... .max) { choosing(among: $0, $1) { extreme($0[...], isLeast: true) } },
    "greatest": ValueFunction(2 ... .max) { choosing(among: $0, $1) { extreme($0[...], isLeast: false) } },
  ]

  private static func firstValue(_ counts: ClosedRange<Int>) -> ValueFunction {
    ValueFunction(counts) { operands, clock in
      choosing(among: operands, clock) { operands in
        .sharing(operands) { values in .choice(values.dropLast().map { $0.nullTest(isNegated: true) }, values) }
      }
    }
  }

  /// Chooses among exact values. Only the chosen one has to fit the common type.
  private static func choosing(
    among operands: [VectorExpression], _ clock: SeriesClock, _ choose: ([VectorExpression]) -> VectorExpression
  ) -> VectorExpression {
    let (chosen, type) = (choose(SeriesFunctions.comparable(operands, clock)), SeriesFunctions.commonType(operands))
    return chosen.type == type ? chosen : chosen.converted(to: type, clock)
  }

  /// The least or greatest of operands of one type; null where one is null.
  private static func extreme(_ operands: ArraySlice<VectorExpression>, isLeast: Bool) -> VectorExpression {
    guard operands.count > 1 else { return operands[operands.startIndex] }
    let halves = [operands.prefix(operands.count / 2), operands.dropFirst(operands.count / 2)]
    return .sharing(halves.map { extreme($0, isLeast: isLeast) }) { pair in
      let conditions = [BinaryOperation.less, .greaterOrEqual].map { VectorExpression.condition($0, pair[0], pair[1]) }
      return .choice(conditions, (isLeast ? pair : pair.reversed()) + [.constant(.null, pair[0].type)])
    }
  }
}
