import WeirBuiltins
import WeirRuntime
import WeirTables

/// The functions for learning, models of time series, optimisation and finance.
package enum ScienceCatalog {
  package static var `extension`: LanguageExtension {
    Extension(topics: [
      FunctionTopic("Aggregates and statistics", timeSeries, seriesModels),
      FunctionTopic("Regression and learning", regression, learning),
      FunctionTopic("Optimisation and interpolation", optimization, conicOptimization, minima, interpolation),
      FunctionTopic("Finance", finance, bonds, options),
    ])
  }

  static func numbers(_ call: borrowing Call, _ index: Int) throws -> [Double] {
    try StandardCatalog.numbers(call, index)
  }

  static func doubles(_ vector: Vector) throws -> [Double] { try StandardCatalog.doubles(vector) }
}
