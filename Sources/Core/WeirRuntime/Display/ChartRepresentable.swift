import WeirTables

/// A chart that a client can draw.
package protocol ChartRepresentable: AnyObject {
  /// The fields of the chart under the names that DolphinDB's clients read.
  func entries() throws -> DictionaryObject
}
