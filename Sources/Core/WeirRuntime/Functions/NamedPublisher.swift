import WeirTables

/// An object that scripts may pass in place of a table's name to `subscribeTable` and related functions.
package protocol NamedPublisher: AnyObject {
  /// The table's name in topics.
  var publishedName: String { get }
}

extension Call {
  /// A string, or the name of a `NamedPublisher`.
  package func publisherName(_ index: Int) throws -> String {
    guard self[index].heapKind == .resource, let publisher = self[index].object as? any NamedPublisher else {
      return try string(index)
    }
    return publisher.publishedName
  }
}
