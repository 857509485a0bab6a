/// How this program was compiled.
package enum Build {
  #if DEBUG
    package static let isOptimised: Bool = false
  #else
    package static let isOptimised: Bool = true
  #endif

  /// The notice beside a measured time, and at the start of a prompt or a server; nil in an optimised build.
  package static var notice: String? {
    isOptimised ? nil : "this build is not optimised, and runs many times slower than the one of `scripts/install`"
  }
}
