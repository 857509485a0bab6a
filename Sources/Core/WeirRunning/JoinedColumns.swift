import WeirRuntime
import WeirTables

/// The columns of two tables side by side: those of the left one, then those of the right one. A name that both have
/// means the left one; `table.column` says which.
package struct JoinedColumns {
  /// Unique: a right column with the name of a left one gets a name that cannot occur in a script.
  package let names: [String]
  /// Without rows.
  package let columns: [Vector]
  package let qualifiers: TableQualifiers

  /// The columns of one table, which has no name.
  package init(_ shape: TableSnapshot) {
    names = shape.names
    columns = shape.columns
    qualifiers = TableQualifiers()
  }

  /// - Parameters:
  ///   - leftName: what the left table is called in expressions; nil where it has no name.
  ///   - rightName: likewise. If both are called the same, the name means the left table.
  package init(_ left: TableSnapshot, _ leftName: String?, _ right: TableSnapshot, _ rightName: String?) {
    let taken = Set(left.names.map { $0.lowercased() })
    names = left.names + right.names.map { taken.contains($0.lowercased()) ? "\u{2}\($0)" : $0 }
    columns = left.columns + right.columns
    var (qualifiers, rightQualifiers) = (TableQualifiers(), TableQualifiers())
    if let leftName { qualifiers.add(leftName, .init(left.names)) }
    if let rightName { rightQualifiers.add(rightName, .init(right.names)) }
    qualifiers.add(rightQualifiers, shiftedBy: left.names.count)
    self.qualifiers = qualifiers
  }
}
