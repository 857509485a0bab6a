import WeirTables

/// A heap object that formats itself: metacode, instances, handles.
package protocol TextRepresentable: AnyObject {
  /// As the console shows it; metacode with its `< >`.
  var displayText: String { get }
}

/// An object that is drawn: a chart.
package protocol Drawing: TextRepresentable {
  /// For a console of so many columns.
  func text(width: Int) -> String
  func writeJSON(to writer: inout JSONWriter) throws
}

extension Drawing {
  package var displayText: String { text(width: DisplayOptions.standard.columnsWidth) }
}

/// An instance of a class; machine-readable output lists its attributes.
package protocol InstanceRepresentable: TextRepresentable {
  var className: String { get }
  var fieldNames: [String] { get }
  /// - Precondition: `index` is an index of `fieldNames`.
  func field(at index: Int) -> Cell
}
