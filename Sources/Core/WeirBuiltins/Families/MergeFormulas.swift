import WeirRuntime

// The merging of aggregates that have no `MergeForm`. Moments merge as in Chan, Golub and LeVeque, "Updating formulae
// and a pairwise algorithm for computing sample variances" (1979). Each part counts from its first value, because the
// mean of large and nearly equal values, such as timestamps, would lose their differences.
extension MergeFormula {
  /// An aggregate whose value is another aggregate of its values for the parts, which are `part`.
  @inline(never)
  static func again(_ call: String, _ merged: String, columns: Int = 1, option: String? = nil) -> MergeFormula {
    MergeFormula(columns, [("part", call)], merged: merged, options: option.map { [$0] } ?? [])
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
  static let slope = moments("\(scatter("x", "y")) \\ \(scatter("y", "y"))")

  private static func moments(_ merged: String) -> MergeFormula {
    let partials = [
      ("x0", "firstNot(\(x))"), ("y0", "firstNot(\(y))"), ("n", "count(\(x))"), ("x", "avg(\(x) - x0)"),
      ("y", "avg(\(y) - y0)"), ("xx", "varp(\(x) - x0)"), ("yy", "varp(\(y) - y0)"), ("xy", "covarp(X, Y)"),
    ]
    return MergeFormula(2, partials, originCount: 2, merged: requiring("xy", merged))
  }

  /// Null if a part has values but no `moment`, because one of them is infinite. A sum would skip that part.
  private static func requiring(_ moment: String, _ merged: String) -> String {
    "iif(count(\(moment)) < sum(n > 0), double(), \(merged))"
  }

  /// The distance of the mean of each part from the mean of all.
  @inline(never)
  private static func distance(of name: String) -> String {
    let mean = "\(name)0 - firstNot(\(name)0) + \(name)"
    return "(\(mean) - wavg(\(mean), n))"
  }

  /// The sum of the products of the distances from the means.
  @inline(never)
  private static func scatter(_ left: String, _ right: String) -> String {
    "wsum(\(left)\(right) + \(distance(of: left)) * \(distance(of: right)), n)"
  }

  /// The weights of a part may add up to zero, so the parts give sums instead of means.
  static let weightedCovariance: MergeFormula = {
    let (x, y) = ("mask(\(MergeFormula.x), isNull(W))", "mask(\(MergeFormula.y), isNull(W))")
    let w = "mask(double(W), isNull(X) or isNull(Y))"
    func offset(_ name: String) -> String {
      let origin = "(\(name)0 - firstNot(\(name)0))"
      return "(\(origin) - sum(\(name)w + \(origin) * weight) \\ sum(weight))"
    }
    let partials = [
      ("x0", "firstNot(\(x))"), ("y0", "firstNot(\(y))"), ("n", "count(\(w))"), ("weight", "sum(\(w))"),
      ("xw", "wsum(\(x) - x0, \(w))"), ("yw", "wsum(\(y) - y0, \(w))"), ("xy", "wsum((\(x) - x0) * (\(y) - y0), \(w))"),
      // An infinity times zero is NaN, which `count` skips.
      ("infinite", "count(\(x) * 0 + \(y) * 0 + \(w) * 0) < count(\(w))"),
    ]
    let (a, b) = (offset("x"), offset("y"))
    let merged = "sum(xy + \(a) * yw + \(b) * xw + \(a) * \(b) * weight) \\ sum(weight) * sum(n) \\ (sum(n) - 1)"
    return MergeFormula(3, partials, originCount: 2, merged: "iif(any(infinite), double(), \(merged))")
  }()

  static let tanimoto = products("1 - sum(xy) \\ (sum(xx) + sum(yy) - sum(xy))")
  static let cosine = products("sum(xy) \\ (sqrt(sum(xx)) * sqrt(sum(yy)))")

  private static func products(_ merged: String) -> MergeFormula {
    MergeFormula(2, [("xy", "wsum(X, Y)"), ("xx", "sum2(\(x))"), ("yy", "sum2(\(y))")], merged: merged)
  }

  // MARK: Higher moments

  private static let shift = distance(of: "x")
  private static let second = "wavg(v + square(\(shift)), n)"
  private static let thirdOfPart = "nullFill(s, 0) * pow(v, 1.5)"

  static let skewness = shape(
    "wavg(\(thirdOfPart) + 3 * v * \(shift) + pow(\(shift), 3), n) \\ pow(\(second), 1.5)",
    unbiased: { "\($0) * sqrt(double(sum(n)) * (sum(n) - 1)) \\ (sum(n) - 2)" }, from: 3)
  static let kurtosis = shape(
    "wavg(nullFill(k, 0) * v * v + 4 * \(thirdOfPart) * \(shift) + 6 * v * square(\(shift)) "
      + "+ pow(\(shift), 4), n) \\ square(\(second))",
    unbiased: { "(sum(n) - 1) \\ (sum(n) - 2) \\ (sum(n) - 3) * ((sum(n) + 1) * \($0) - 3 * (sum(n) - 1)) + 3" },
    from: 4)

  /// - Parameter least: the number of values that the unbiased form needs.
  @inline(never)
  private static func shape(_ biased: String, unbiased: (String) -> String, from least: Int) -> MergeFormula {
    let partials = [
      ("x0", "firstNot(double(X))"), ("n", "count(X)"), ("x", "avg(double(X) - x0)"), ("v", "varp(double(X) - x0)"),
      ("s", "skew(double(X) - x0)"), ("k", "kurtosis(double(X) - x0)"),
    ]
    let value = "iif(bool(option), \(biased), iif(sum(n) < \(least), double(), \(unbiased("(\(biased))"))))"
    return MergeFormula(1, partials, originCount: 1, merged: requiring("v", value), options: ["true"])
  }

  // MARK: Order and ranks

  /// The parts are monotonic, and so are their first and last values in turn.
  @inline(never)
  static func monotonic(_ name: String) -> MergeFormula {
    let turns = "til(2 * size(head))"
    return MergeFormula(
      1, [("holds", "\(name)(X)"), ("head", "first(X)"), ("tail", "last(X)")],
      merged: "all(holds) and \(name)(join(head, tail)[\(turns) / 2 + \(turns) % 2 * size(head)])")
  }

  /// A streak goes on through the parts in which no value ends it.
  static let positiveStreak: MergeFormula = {
    let ends = "nullFill(long(X), 1) <= 0"
    let partials = [
      ("best", "maxPositiveStreak(X)"), ("head", "nullFill(sum(mask(long(X), cumsum(\(ends)) > 0)), 0)"),
      ("tail", "nullFill(last(cumPositiveStreak(X)), 0)"), ("isCut", "any(\(ends))"),
    ]
    let carried = "cumsum(tail) - cummax(iif(isCut, cumsum(tail) - tail, 0))"
    return MergeFormula(1, partials, merged: "max(max(best, best * 0 + head + nullFill(prev(\(carried)), 0)))")
  }()

  /// The score is `option`, and the method `option2`. Excel's method interpolates between the neighbours of the score.
  static let percentileRank: MergeFormula = {
    let (x, score) = ("double(X)", "double(option)")
    let partials = [
      ("below", "max(mask(\(x), \(x) >= \(score)))"), ("above", "min(mask(\(x), \(x) <= \(score)))"), ("n", "count(X)"),
      ("less", "count(mask(\(x), \(x) >= \(score)))"), ("same", "count(mask(\(x), \(x) != \(score)))"),
      ("atBelow", "count(mask(\(x), \(x) != below))"), ("atAbove", "count(mask(\(x), \(x) != above))"),
    ]
    let (atBelow, atAbove) = ("wsum(atBelow, below == max(below))", "wsum(atAbove, above == min(above))")
    let (low, high) = ("(sum(less) - \(atBelow)) \\ (sum(n) - \(atBelow))", "sum(less) \\ (sum(n) - \(atAbove))")
    let excel =
      "iif(sum(same) > 0, nullFill(sum(less) \\ (sum(n) - sum(same)), 1.0), "
      + "\(low) + (\(high) - \(low)) * (\(score) - max(below)) \\ (min(above) - max(below)))"
    let counted =
      "[sum(same) + (sum(same) > 0), 0, 2 * sum(same), sum(same)][find(`rank`strict`weak`mean, lower(option2))]"
    return MergeFormula(
      1, partials, originCount: 2,
      merged: "100 * iif(lower(option2) == 'excel', \(excel), (sum(less) + \(counted) \\ 2) \\ sum(n))",
      options: ["NULL", "'excel'"])
  }()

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
