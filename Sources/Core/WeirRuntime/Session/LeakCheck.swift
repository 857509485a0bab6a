import Synchronization

/// Asserts in debug builds that some objects are freed before the check itself. A release build records nothing.
///
///     check.expect(database.stores, "the rows of a time-series table")
package final class LeakCheck: Sendable {
  private struct Entry: @unchecked Sendable {
    // Unchecked: the object is only compared with nil.
    weak var object: AnyObject?
    let name: String
  }

  private let entries = Mutex<[Entry]>([])

  /// - Parameter name: names one of the objects in the message of the assertion.
  package func expect(_ objects: @autoclosure () -> [AnyObject], _ name: String) {
    #if DEBUG
      let new = objects().map { Entry(object: $0, name: name) }
      entries.withLock { $0 += new }
    #endif
  }

  deinit {
    for entry in entries.withLock({ $0 }) { assert(entry.object == nil, "a closed site has not freed \(entry.name)") }
  }
}
