import CKernels
import WeirAnalytics
import WeirTables

/// The augmented Dickey-Fuller test whether a series has a unit root.
///
/// - Source: Dickey and Fuller (1979); the choice of lags as in statsmodels, `adfuller`.
package struct UnitRootTest: Sendable {
  /// How the number of lagged differences is chosen, up to a maximum.
  package enum LagChoice: String, Sendable, CaseIterable {
    case akaike = "aic"
    case bayes = "bic"
    /// The most lags of which the last is significant at 5 %.
    case significance = "tstat"
    case maximum = "max"
  }

  package let statistic: Double
  package let lags: Int
  package let lagsMax: Int
  /// Rows of the regression.
  package let observations: Int
  /// The best value of the criterion; nil for `.maximum`.
  package let criterion: Double?
  /// The criterion for 0, 1, and so on lags; empty for `.maximum`.
  package let criteria: [Double]
  /// Of the terms of the trend, of the level before, and of each lagged difference.
  package let coefficients: [Double]
  package let standardErrors: [Double]

  /// A t-statistic that is exceeded with a probability of 5 %.
  private static let significant = 1.6448536269514722

  /// - Parameter lagsMax: nil for Schwert's rule, which grows with the length of the series.
  /// - Throws: `.value` when the series is too short.
  package init(_ series: [Double], _ trend: SeriesTrend, lagsMax: Int?, _ choice: LagChoice) throws {
    let possible = series.count / 2 - trend.count - 1
    guard possible >= 0 else { throw KernelError.value("the series is too short for a test with this trend") }
    let schwert = (12 * pow(Double(series.count) / 100, 0.25)).rounded(.up)
    let most = lagsMax ?? min(possible, Int(schwert))
    guard most <= possible else { throw KernelError.value("a series of this length allows at most \(possible) lags") }
    try DenseMatrix.checkRoom(series.count - most, most, copies: 2)
    self.lagsMax = most
    let first = trend.count + 1
    guard choice != .maximum else {
      (criterion, criteria, lags) = (nil, [], most)
      (statistic, observations, coefficients, standardErrors) = try UnitRootTest.regression(series, trend, lags: most)
      return
    }
    let (response, columns) = UnitRootTest.columns(series, trend, lags: most)
    let regression = try NestedRegression(columns)
    let fit = try regression.fit(response)
    let rows = Double(response.count)
    let criteria = (0...most).map { lags -> Double in
      let terms = first + lags
      if choice == .significance { return abs(regression.lastStatistic(fit, columns: terms)) }
      let deviance = rows * (log(2 * Double.pi * fit.squares[terms] / rows) + 1)
      return deviance + Double(terms) * (choice == .akaike ? 2 : log(rows))
    }
    let best =
      choice == .significance
      ? criteria.lastIndex { $0 >= UnitRootTest.significant } ?? 0
      : criteria.indices.min { criteria[$0] < criteria[$1] } ?? 0
    (criterion, self.criteria, lags) = (criteria[best], criteria, best)
    (statistic, observations, coefficients, standardErrors) = try UnitRootTest.regression(series, trend, lags: best)
  }

  /// Differences, and what explains them: the trend, the level before, and earlier differences.
  private static func columns(_ series: [Double], _ trend: SeriesTrend, lags: Int) -> ([Double], [[Double]]) {
    let differences = zip(series.dropFirst(), series).map { $0 - $1 }
    let rows = lags..<differences.count
    let lagged = (1...max(lags, 1)).prefix(lags).map { lag in rows.map { differences[$0 - lag] } }
    return (Array(differences[rows]), trend.columns(rows: rows.count) + [rows.map { series[$0] }] + lagged)
  }

  private static func regression(
    _ series: [Double], _ trend: SeriesTrend, lags: Int
  ) throws -> (statistic: Double, observations: Int, coefficients: [Double], errors: [Double]) {
    let (response, columns) = columns(series, trend, lags: lags)
    let regression = try NestedRegression(columns)
    let fit = try regression.fit(response)
    let variance = fit.squares[columns.count] / Double(response.count - columns.count)
    let errors = regression.unscaledErrors.map { $0 * variance.squareRoot() }
    let coefficients = regression.coefficients(fit)
    return (coefficients[trend.count] / errors[trend.count], response.count, coefficients, errors)
  }
}

/// The test of Engle and Granger whether series have a common trend: whether a regression of one of them on the others
/// leaves residuals with a unit root.
package struct CointegrationTest: Sendable {
  package let statistic: Double
  package let probability: Double
  /// For 1 %, 5 % and 10 %; null without a trend.
  package let criticalValues: [Double]

  /// - Parameter others: 1 to 5 series that are as long as `series`.
  package init(
    _ series: [Double], _ others: [[Double]], _ trend: SeriesTrend, lagsMax: Int?, _ choice: UnitRootTest.LagChoice
  ) throws {
    let fit = try NestedRegression(trend.columns(rows: series.count) + others).fit(series)
    // About the mean, when there is one.
    let (residual, total) = (fit.squares[trend.count + others.count], fit.squares[min(trend.count, 1)])
    // One series is a multiple of the others but for rounding errors.
    let isExact = residual <= total * 1.5e-6
    statistic =
      isExact ? -.infinity : try UnitRootTest(fit.residuals, .none, lagsMax: lagsMax, choice).statistic
    probability = UnitRootDistribution.probability(statistic, trend, series: others.count + 1)
    criticalValues = UnitRootDistribution.criticalValues(
      trend, series: others.count + 1, observations: series.count - 1)
  }
}

/// The distribution of the statistics of Dickey and Fuller, and of Engle and Granger.
///
/// - Source: MacKinnon, "Approximate Asymptotic Distribution Functions for Unit-Root and Cointegration Tests" (1994);
///   "Critical Values for Cointegration Tests" (2010).
package enum UnitRootDistribution {
  /// The number of series that the tables have.
  package static let seriesMax = 6

  /// The probability of a lower statistic when there is a unit root.
  package static func probability(_ statistic: Double, _ trend: SeriesTrend, series: Int) -> Double {
    guard let row = probabilities[trend]?[series - 1], !statistic.isNaN else { return .nan }
    if statistic > row[2] { return 1 }
    if statistic < row[1] { return 0 }
    let coefficients = statistic <= row[0] ? row[3..<6] : row[6...]
    return Distribution.normal(mean: 0, deviation: 1).cumulative(polynomial(coefficients, statistic))
  }

  /// For 1 %, 5 % and 10 %; null where there are none.
  package static func criticalValues(_ trend: SeriesTrend, series: Int, observations: Int) -> [Double] {
    guard let rows = criticalPolynomials[trend], series <= rows.count else { return [.nan, .nan, .nan] }
    let row = rows[series - 1]
    return [0, 4, 8].map { polynomial(row[$0..<($0 + 4)], 1 / Double(observations)) }
  }

  /// - Parameter coefficients: of the powers 0, 1, and so on.
  private static func polynomial(_ coefficients: ArraySlice<Double>, _ x: Double) -> Double {
    coefficients.reversed().reduce(0) { $0 * x + $1 }
  }

  /// By trend, then by the number of series: the largest statistic of the left polynomial, the limits of the statistic,
  /// the coefficients of the left polynomial (3) and of the right one (4).
  private static let probabilities: [SeriesTrend: [[Double]]] = [
    .none: [
      [-1.04, -19.04, .infinity, 0.6344, 1.2378, 0.032496, 0.4797, 0.93557, -0.06999, 0.033066],
      [-1.53, -19.62, 1.51, 1.9129, 1.3857, 0.035322, 1.5578, 0.8558, -0.2083, -0.033549],
      [-2.68, -21.21, 0.86, 2.7648, 1.4502, 0.034186, 2.2268, 0.68093, -0.32362, -0.054448],
      [-3.09, -23.25, 0.88, 3.4336, 1.4835, 0.0319, 2.7654, 0.64502, -0.30811, -0.044946],
      [-3.07, -21.63, 1.05, 4.0999, 1.5533, 0.0359, 3.2684, 0.68051, -0.26778, -0.034972],
      [-3.77, -25.74, 1.24, 4.5388, 1.5344, 0.029807, 3.7268, 0.7167, -0.23648, -0.028288],
    ],
    .constant: [
      [-1.61, -18.83, 2.74, 2.1659, 1.4412, 0.038269, 1.7339, 0.93202, -0.12745, -0.010368],
      [-2.62, -18.86, 0.92, 2.92, 1.5012, 0.039796, 2.1945, 0.64695, -0.29198, -0.042377],
      [-3.13, -23.48, 0.55, 3.4699, 1.4856, 0.03164, 2.5893, 0.45168, -0.36529, -0.050074],
      [-3.47, -28.07, 0.61, 3.9673, 1.4777, 0.026315, 3.0387, 0.45452, -0.33666, -0.041921],
      [-3.78, -25.96, 0.79, 4.5509, 1.5338, 0.029545, 3.5049, 0.52098, -0.29158, -0.033468],
      [-3.93, -23.27, 1, 5.1399, 1.6036, 0.034445, 3.9489, 0.58933, -0.25359, -0.02721],
    ],
    .linear: [
      [-2.89, -16.18, 0.7, 3.2512, 1.6047, 0.049588, 2.5261, 0.61654, -0.37956, -0.060285],
      [-3.19, -21.15, 0.63, 3.6646, 1.5419, 0.036448, 2.85, 0.5272, -0.36622, -0.051695],
      [-3.5, -25.37, 0.71, 4.0983, 1.5173, 0.029898, 3.221, 0.5255, -0.32685, -0.041501],
      [-3.65, -26.63, 0.93, 4.5844, 1.5338, 0.028796, 3.652, 0.59758, -0.27483, -0.032081],
      [-3.8, -26.53, 1.19, 5.0722, 1.5634, 0.029472, 4.0712, 0.66428, -0.23464, -0.02546],
      [-4.36, -26.18, 1.42, 5.53, 1.5914, 0.030392, 4.4735, 0.71757, -0.20681, -0.021196],
    ],
    .quadratic: [
      [-3.21, -17.17, 0.54, 4.0003, 1.658, 0.048288, 3.0778, 0.49529, -0.41477, -0.059359],
      [-3.51, -21.1, 0.79, 4.3534, 1.6016, 0.037947, 3.4713, 0.5967, -0.32507, -0.042286],
      [-3.81, -24.33, 1.08, 4.7343, 1.5768, 0.032396, 3.8637, 0.67852, -0.26286, -0.031381],
      [-3.83, -24.03, 1.43, 5.214, 1.6077, 0.033449, 4.2736, 0.76199, -0.21534, -0.024026],
      [-4.12, -24.33, 3.49, 5.6481, 1.6274, 0.033455, 4.6679, 0.82618, -0.1822, -0.019147],
      [-4.63, -28.22, 1.92, 5.9296, 1.5929, 0.028223, 5.0009, 0.83735, -0.16994, -0.016928],
    ],
  ]

  /// By trend, then by the number of series: the polynomials of 1 / observations for 1 %, 5 % and 10 %, with 4
  /// coefficients each.
  private static let criticalPolynomials: [SeriesTrend: [[Double]]] = [
    .none: [
      [-2.56574, -2.2358, -3.627, 0, -1.941, -0.2686, -3.365, 31.223, -1.61682, 0.2656, -2.714, 25.364]
    ],
    .constant: [
      [-3.43035, -6.5393, -16.786, -79.433, -2.86154, -2.8903, -4.234, -40.04, -2.56677, -1.5384, -2.809, 0],
      [-3.89644, -10.9519, -33.527, 0, -3.33613, -6.1101, -6.823, 0, -3.04445, -4.2412, -2.72, 0],
      [-4.29374, -14.4354, -33.195, 47.433, -3.74066, -8.5632, -10.852, 27.982, -3.45218, -6.2143, -3.718, 0],
      [-4.64332, -18.1031, -37.972, 0, -4.096, -11.2349, -11.175, 0, -3.8102, -8.3931, -4.137, 0],
      [-4.95756, -21.8883, -45.142, 0, -4.41519, -14.0405, -12.575, 0, -4.13157, -10.7417, -3.784, 0],
      [-5.24568, -25.6688, -57.737, 88.639, -4.70693, -16.9178, -17.492, 60.007, -4.42501, -13.1875, -5.104, 27.877],
    ],
    .linear: [
      [-3.95877, -9.0531, -28.428, -134.155, -3.41049, -4.3904, -9.036, -45.374, -3.12705, -2.5856, -3.925, -22.38],
      [-4.32762, -15.4387, -35.679, 0, -3.78057, -9.5106, -12.074, 0, -3.49631, -7.0815, -7.538, 21.892],
      [-4.66305, -18.7688, -49.793, 104.244, -4.1189, -11.8922, -19.031, 77.332, -3.83511, -9.0723, -8.504, 35.403],
      [-4.9694, -22.4694, -52.599, 51.314, -4.42871, -14.5876, -18.228, 39.647, -4.14633, -11.25, -9.873, 54.109],
      [-5.25276, -26.2183, -59.631, 50.646, -4.71537, -17.3569, -22.66, 91.359, -4.43422, -13.6078, -10.238, 76.781],
      [-5.51727, -29.976, -75.222, 202.253, -4.98228, -20.305, -25.224, 132.03, -4.70233, -16.1253, -9.836, 94.272],
    ],
    .quadratic: [
      [-4.37113, -11.5882, -35.819, -334.047, -3.83239, -5.9057, -12.49, -118.284, -3.55326, -3.6596, -5.293, -63.559],
      [-4.69276, -20.2284, -64.919, 88.884, -4.15387, -13.3114, -28.402, 72.741, -3.87346, -10.4637, -17.408, 66.313],
      [-4.99071, -23.5873, -76.924, 184.782, -4.45311, -15.7732, -32.316, 122.705, -4.1728, -12.4909, -17.912, 83.285],
      [-5.2678, -27.2836, -78.971, 137.871, -4.73244, -18.4833, -31.875, 111.817, -4.45268, -14.7199, -17.969, 101.92],
      [-5.52826, -30.9051, -92.49, 248.096, -4.99491, -21.236, -37.685, 194.208, -4.71587, -17.082, -18.631, 136.672],
      [
        -5.77379, -34.701, -105.937, 393.991, -5.24217, -24.2177, -39.153, 232.528,
        -4.96397, -19.6064, -18.858, 174.919,
      ],
    ],
  ]
}
