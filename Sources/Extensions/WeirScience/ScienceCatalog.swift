import WeirBuiltins
import WeirRuntime
import WeirTables

/// The functions for learning, models of time series, optimisation and finance.
package enum ScienceCatalog {
  package static var `extension`: LanguageExtension {
    let topics: [FunctionTopic] = [
      FunctionTopic("Mathematics and matrices", signals.map(\.pure)).forEveryone,
      FunctionTopic("Aggregates and statistics", timeSeries, seriesModels).forEveryone,
      FunctionTopic("Regression and learning", regression, learning).forEveryone,
      FunctionTopic("Optimisation and interpolation", optimization, conicOptimization, minima, interpolation)
        .forEveryone,
      FunctionTopic("Finance", finance, bonds, options).forEveryone,
    ]
    return Extension(topics: topics, hooks: [.plugIns([PlugIn("signal")])])
  }

  static func numbers(_ call: borrowing Call, _ index: Int) throws -> [Double] {
    try StandardCatalog.numbers(call, index)
  }

  static func doubles(_ vector: Vector) throws -> [Double] { try StandardCatalog.doubles(vector) }
}
