import WeirRuntime

/// The built-in functions of the module `parquet`.
package enum ParquetCatalog {
  package static let declarations: [Builtin] = []
}
