import WeirRuntime

/// The built-in functions that clients call. Scripts may define functions with the same names.
package enum WireCatalog {
  package static let declarations: [Builtin] = []
}
