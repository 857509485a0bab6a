import WeirBuiltins
import WeirQueries
import WeirRuntime
import WeirScience

/// The functions that compute values: those of the core and of `WeirScience`.
enum ComputingCatalog {
  static let declarations = StandardCatalog.declarations + ScienceCatalog.extension.topics.flatMap(\.functions)
  static let functions = FunctionCatalog(declarations, queries: Lowerer.withSQL)
}
