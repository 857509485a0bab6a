import WeirRuntime

/// The built-in functions of the search cluster. Scripts may define functions with the same names.
package enum SearchCatalog {
  package static let declarations: [Builtin] = []
}
