import WeirRuntime

// The merging of aggregates that have no `MergeForm`. Moments merge as in Chan, Golub and LeVeque, "Updating formulae
// and a pairwise algorithm for computing sample variances" (1979).
extension MergeFormula {
  /// An aggregate whose value is another aggregate of its values for the parts, which are `part`.
  @inline(never)
  static func again(_ call: String, _ merged: String, columns: Int = 1, option: String? = nil) -> MergeFormula {
    MergeFormula(columns, [("part", call)], merged: merged, option: option)
  }

  /// The two columns in the rows where both have a value.
  private static let x = "mask(double(X), isNull(Y))"
  private static let y = "mask(double(Y), isNull(X))"

  // MARK: Pairs

  static let covariance = moments("iif(sum(n) < 2, double(), \(scatter("x", "y")) \\ (sum(n) - 1))")
  static let populationCovariance = moments("\(scatter("x", "y")) \\ sum(n)")
  static let correlation = moments(
    "iif(sum(n) < 2 or nullFill(min(\(scatter("x", "x")), \(scatter("y", "y"))), 0) < 1e-12 * (sum(n) - 1), double(), "
      + "\(scatter("x", "y")) \\ (sqrt(\(scatter("x", "x"))) * sqrt(\(scatter("y", "y")))))")
  /// The means of equal values may differ in their last digit, so the range tells whether `Y` is constant.
  static let slope = moments(
    "iif(max(high) == min(low), double(), \(scatter("x", "y")) \\ \(scatter("y", "y")))",
    [("low", "min(\(y))"), ("high", "max(\(y))")])

  private static func moments(_ merged: String, _ further: [(String, String)] = []) -> MergeFormula {
    let partials = [
      ("n", "count(\(x))"), ("x", "avg(\(x))"), ("y", "avg(\(y))"), ("xx", "varp(\(x))"), ("yy", "varp(\(y))"),
      ("xy", "covarp(X, Y)"),
    ]
    return MergeFormula(2, partials + further, merged: merged)
  }

  /// The sum of the products of the distances from the means.
  @inline(never)
  private static func scatter(_ left: String, _ right: String) -> String {
    "wsum(\(left)\(right) + (\(left) - wavg(\(left), n)) * (\(right) - wavg(\(right), n)), n)"
  }

  static let tanimoto = products("1 - sum(xy) \\ (sum(xx) + sum(yy) - sum(xy))")
  static let cosine = products("sum(xy) \\ (sqrt(sum(xx)) * sqrt(sum(yy)))")

  private static func products(_ merged: String) -> MergeFormula {
    MergeFormula(2, [("xy", "wsum(X, Y)"), ("xx", "sum2(\(x))"), ("yy", "sum2(\(y))")], merged: merged)
  }

  // MARK: Higher moments

  private static let distance = "(mid - wavg(mid, n))"
  private static let second = "wavg(v + square(\(distance)), n)"
  private static let thirdOfPart = "nullFill(s, 0) * pow(v, 1.5)"

  static let skewness = shape(
    "wavg(\(thirdOfPart) + 3 * v * \(distance) + pow(\(distance), 3), n) \\ pow(\(second), 1.5)",
    unbiased: { "\($0) * sqrt(double(sum(n)) * (sum(n) - 1)) \\ (sum(n) - 2)" }, from: 3)
  static let kurtosis = shape(
    "wavg(nullFill(k, 0) * v * v + 4 * \(thirdOfPart) * \(distance) + 6 * v * square(\(distance)) "
      + "+ pow(\(distance), 4), n) \\ square(\(second))",
    unbiased: { "(sum(n) - 1) \\ (sum(n) - 2) \\ (sum(n) - 3) * ((sum(n) + 1) * \($0) - 3 * (sum(n) - 1)) + 3" },
    from: 4)

  /// - Parameter least: the number of values that the unbiased form needs.
  @inline(never)
  private static func shape(_ biased: String, unbiased: (String) -> String, from least: Int) -> MergeFormula {
    let partials = [
      ("n", "count(X)"), ("mid", "avg(X)"), ("v", "varp(X)"), ("s", "skew(X)"), ("k", "kurtosis(X)"),
      ("low", "min(double(X))"), ("high", "max(double(X))"),
    ]
    let value = "iif(bool(option), \(biased), iif(sum(n) < \(least), double(), \(unbiased("(\(biased))"))))"
    return MergeFormula(1, partials, merged: "iif(max(high) == min(low), double(), \(value))", option: "true")
  }

  // MARK: Positions

  /// For `imax` and its kin.
  /// - Parameter extreme: `max` or `min`.
  @inline(never)
  static func position(_ name: String, of extreme: String) -> MergeFormula {
    MergeFormula(
      1, [("place", "\(name)(X)"), ("best", "\(extreme)(X)"), ("n", "size(X)")],
      merged: "nullFill(int((place + cumsum(n) - n)[\(name)(best)]), -1)")
  }

  /// For `ifirstNot` and `ilastNot`.
  @inline(never)
  static func position(_ name: String) -> MergeFormula {
    MergeFormula(
      1, [("place", "i\(name)(X)"), ("n", "size(X)")],
      merged: "nullFill(int(\(name)(mask(place + cumsum(n) - n, place < 0))), -1)")
  }

  /// For `atImax` and `atImin`.
  @inline(never)
  static func element(_ name: String, at extreme: String) -> MergeFormula {
    MergeFormula(2, [("best", "\(extreme)(X)"), ("element", "\(name)(X, Y)")], merged: "\(name)(best, element)")
  }
}
