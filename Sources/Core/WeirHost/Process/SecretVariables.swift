import CLibrary
import Synchronization

/// The environment variables with the keys of S3, which a server hides from the commands that it starts.
///
///     try SecretVariables.hide()
///     SystemProcess.environment("AWS_ACCESS_KEY_ID")   // still has the value
package enum SecretVariables {
  private static let names: [String] = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]
  private static let hidden: Mutex<[String: String]> = Mutex([:])

  /// Moves the variables from the environment into memory that other processes cannot read.
  /// Call it before other threads use the environment.
  package static func hide() throws(HostError) {
    for name in names {
      guard let value: UnsafeMutablePointer<CChar> = getenv(name) else { continue }
      guard forbidInspection() == 0 else { throw .last("hide", name) }
      let text: String = String(cString: value)
      hidden.withLock { $0[name] = text }
      // `/proc/PID/environ` shows the original bytes, which `unsetenv` leaves in place.
      value.update(repeating: 0, count: strlen(value))
      unsetenv(name)
    }
  }

  static func value(of name: String) -> String? { hidden.withLock { $0[name] } }
}
