import WeirHost
import WeirRuntime

/// Makes the interpreter of a run.
package typealias EngineFactory = @Sendable (EngineSettings) -> any Engine

package struct EngineSettings: Sendable {
  package var host: Host
  /// The words behind the script on the command line.
  package var arguments: [String]
  /// See `TrailingOptions`.
  var unreadOption: String?
  /// Where modules are looked for, in this order.
  package var moduleDirectories: [String]
  package var site: SiteSettings
  /// How errors look at present; the size of a terminal changes.
  package var errorStyle: @Sendable () -> DiagnosticStyle

  package init(
    host: Host, arguments: [String], moduleDirectories: [String] = [], site: SiteSettings = SiteSettings(),
    errorStyle: @escaping @Sendable () -> DiagnosticStyle = { .plain }
  ) {
    self.host = host
    self.arguments = arguments
    self.moduleDirectories = moduleDirectories
    self.site = site
    self.errorStyle = errorStyle
  }
}
