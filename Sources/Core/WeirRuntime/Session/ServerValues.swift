import Synchronization

/// Settings of a server that scripts change and read. They have no effect: this process has no such limits.
package final class ServerValues: Sendable {
  private let values = Mutex<[String: Double]>([:])

  package subscript(name: String) -> Double? {
    get { values.withLock { $0[name] } }
    set { values.withLock { $0[name] = newValue } }
  }
}
