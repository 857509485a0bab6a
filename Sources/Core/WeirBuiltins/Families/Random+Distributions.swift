import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// Distributions: samples, cumulative probabilities, their inverses, densities.
extension StandardCatalog {
  /// A distribution by the end of its functions' names, its parameters, and how it comes from them; nil for parameters
  /// that make none.
  private struct Family: Sendable {
    let name: String
    let parameters: [String]
    /// The second argument is 0 for a family with one parameter.
    let make: @Sendable (Double, Double) -> Distribution?

    /// Without a closed form, an element may take a millisecond and more, and an interruption leaves it inexact.
    var isSlow: Bool { !["Normal", "Uniform", "Exp", "Weibull", "Logistic"].contains(name) }
  }

  private static let families: [Family] = [
    Family(name: "Normal", parameters: ["mean", "stdev"]) {
      $1 > 0 ? .normal(mean: $0, deviation: $1) : nil
    },
    Family(name: "Uniform", parameters: ["lower", "upper"]) {
      $0 < $1 ? .uniform(lower: $0, upper: $1) : nil
    },
    Family(name: "Exp", parameters: ["mean"]) { mean, _ in
      mean > 0 ? .exponential(mean: mean) : nil
    },
    Family(name: "Weibull", parameters: ["alpha", "beta"]) {
      $0 > 0 && $1 > 0 ? .weibull(shape: $0, scale: $1) : nil
    },
    Family(name: "Logistic", parameters: ["mean", "s"]) {
      $1 > 0 ? .logistic(mean: $0, scale: $1) : nil
    },
    Family(name: "Gamma", parameters: ["shape", "scale"]) {
      $0 > 0 && $1 > 0 ? .gamma(shape: $0, scale: $1) : nil
    },
    Family(name: "ChiSquare", parameters: ["df"]) { freedom, _ in
      freedom > 0 ? .chiSquare(freedom: freedom) : nil
    },
    Family(name: "Student", parameters: ["df"]) { freedom, _ in
      freedom > 0 ? .student(freedom: freedom) : nil
    },
    Family(name: "F", parameters: ["numeratorDF", "denominatorDF"]) {
      $0 > 0 && $1 > 0 ? .f(numerator: $0, denominator: $1) : nil
    },
    Family(name: "Beta", parameters: ["alpha", "beta"]) {
      $0 > 0 && $1 > 0 ? .beta(alpha: $0, beta: $1) : nil
    },
    Family(name: "Binomial", parameters: ["trials", "p"]) {
      $0 > 0 && $1 >= 0 && $1 <= 1 ? .binomial(trials: $0.rounded(.down), probability: $1) : nil
    },
    Family(name: "Poisson", parameters: ["mean"]) { mean, _ in
      mean > 0 ? .poisson(mean: mean) : nil
    },
    Family(name: "Zipf", parameters: ["num", "exponent"]) {
      $0 >= 1 && $1 >= 0 ? .zipf(count: $0.rounded(.down), exponent: $1) : nil
    },
  ]

  private static func parameter(_ call: borrowing Call, _ index: Int) throws -> Double {
    let value = try call.double(index)
    guard value.isFinite, !value.isNull else { throw call.invalid(index, "must be a number") }
    return value
  }

  private static func distribution(_ family: Family, _ call: borrowing Call) throws -> Distribution {
    let parameters = try family.parameters.indices.map { try parameter(call, $0) }
    guard let distribution = family.make(parameters[0], parameters.count > 1 ? parameters[1] : 0) else {
      throw KernelError.value(
        "\(call.name): \(family.parameters.map { "`\($0)`" }.joined(separator: " and ")) make no distribution")
    }
    return distribution
  }

  /// The distribution for a `ScalarForm`; nil where the body has to convert or to reject the parameters.
  private static func distribution(
    _ call: borrowing Call, parameterCount: Int, _ make: (Double, Double) -> Distribution?
  ) -> Distribution? {
    guard let first = call.words(0).number, let second = parameterCount > 1 ? call.words(1).number : 0,
      first.isFinite, second.isFinite, !first.isNull, !second.isNull
    else { return nil }
    return make(first, second)
  }

  /// - Parameter scalar: the function for a single number, which needs no table.
  private static func function(
    _ prefix: String, _ family: Family, scalar: @escaping @Sendable (Distribution, Double) -> Double,
    _ body: @escaping @Sendable (TabulatedDistribution, Double) -> Double
  ) -> Builtin {
    let name = prefix + family.name
    let (count, make, isSlow) = (family.parameters.count, family.make, family.isSlow)
    return Builtin("\(name)(\(family.parameters.joined(separator: ", ")), X)") { call in
      let rows = call[family.parameters.count].vector?.count ?? 0
      let distribution = TabulatedDistribution(try distribution(family, call), forRows: rows)
      return try mappingNumbersInPieces(call, family.parameters.count) {
        isSlow && StopFlag.isRaised ? .null : body(distribution, $0)
      }
    }.takingRowByRow(family.parameters.count).takingWholeColumns.onScalars(giving: .double) { call in
      guard let distribution = distribution(call, parameterCount: count, make) else { return nil }
      let result: RawCell? = ScalarForms.mapping(call.words(count)) { scalar(distribution, $0) }
      return isSlow && StopFlag.isRaised ? nil : result
    }
  }

  static let cumulativeDistributions: [Builtin] =
    families.map { function("cdf", $0, scalar: { $0.cumulative($1) }) { $0.cumulative($1) } } + [
      Builtin("cdfKolmogorov(X)") { call in
        try mappingNumbersInPieces(call, 0) { Distribution.kolmogorovTail($0) }
      }.takingRowByRow(0).onScalars(giving: .double) { call in
        ScalarForms.mapping(call.words(0)) { Distribution.kolmogorovTail($0) }
      }
    ]

  static let inverseDistributions: [Builtin] =
    families.filter { $0.name != "Zipf" }.map {
      function("inv", $0, scalar: { $0.inverse($1) }) { $0.inverse($1) }
    }

  static let densities: [Builtin] = families.filter { ["Normal", "ChiSquare", "F"].contains($0.name) }.map {
    function("pdf", $0, scalar: { $0.density($1) }) { $0.distribution.density($1) }
  }

  static let samplers: [Builtin] = families.filter { $0.name != "Zipf" }.map { family in
    let name = "rand" + family.name
    let (parameterCount, make, isSlow) = (family.parameters.count, family.make, family.isSlow)
    return Builtin("\(name)(\(family.parameters.joined(separator: ", ")), count)") { call in
      let count = try sampleCount(call, family.parameters.count)
      // A deviation of 0 has samples, but no density.
      if family.name == "Normal", try call.double(1) == 0 {
        return .vector(try Vector.repeating(.double(try parameter(call, 0)), count: count))
      }
      return .vector(try fill(call.session, Sampler(try distribution(family, call), count: count), count))
    }.onScalars(draws: true) { call in
      guard call.count == parameterCount, let distribution = distribution(call, parameterCount: parameterCount, make)
      else { return nil }
      let result: RawCell = ScalarForms.draw(from: distribution, call)
      return isSlow && StopFlag.isRaised ? nil : result
    }
  }
}
