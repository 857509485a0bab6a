/// An operation on a table, other than reading.
package enum TableOperation: Sendable {
  case insert
  case upsert(String)
  case update
  /// An `update` of a partitioning column, which moves rows between partitions.
  case moveRows
  case delete
  case addColumn
  /// A new column, added by `update` or an assignment.
  case addColumnByUpdate
  /// `dropColumns!`, `replaceColumn!`, `reorderColumns!`, `rename!` and other changes of columns, given by function
  /// name.
  case drop(String)
  case replace(String)
  case reorder(String)
  case rename(String)
  /// `sortBy!`
  case sort
  case erase

  /// Whether rows are only appended.
  package var isInsert: Bool { if case .insert = self { true } else { false } }

  /// Whether existing rows may get other values, or be deleted.
  var changesRows: Bool {
    switch self {
    case .upsert, .update, .moveRows, .delete, .erase, .replace: true
    case .insert, .addColumn, .addColumnByUpdate, .drop, .reorder, .rename, .sort: false
    }
  }

  /// The name of the function, for errors.
  package var name: String {
    switch self {
    case .insert: "append!"
    case .update, .moveRows, .addColumnByUpdate: "update"
    case .delete: "delete"
    case .addColumn: "addColumn"
    case .erase: "erase!"
    case .sort: "sortBy!"
    case .upsert(let name), .drop(let name), .replace(let name), .reorder(let name), .rename(let name): name
    }
  }
}

/// Which kind of table supports which operation, and the errors for the others.
package enum TableRules {
  /// - Throws: `.unsupported` when the kind of `table` does not support the operation, `.immutable` for a read-only
  ///   shared table.
  package static func check(_ operation: TableOperation, _ table: Table) throws {
    if table.isShared { try table.require(TableAccess(operation)) }
    if table.isReadOnly { throw KernelError(.immutable, "Can't modify read only table. RefId: S02054") }
    if !operation.isInsert { try table.requireNoReplicas("The operation \(operation.name)") }
    switch table.kind {
    case .stream, .keyedStream, .latestKeyedStream: try checkStream(operation)
    case .multiVersion: try checkMultiVersion(operation)
    case .regular, .cached, .keyed, .indexed, .latestKeyed, .latestIndexed: break
    }
  }

  private static func checkStream(_ operation: TableOperation) throws {
    let hint = "a stream table only accepts new rows, so change a copy: `rows = select * from t`"
    switch operation {
    case .insert, .addColumn: return
    case .update, .moveRows, .addColumnByUpdate:
      throw KernelError(.unsupported, "The table is not allowed to update.", hint: hint)
    case .delete, .erase: throw KernelError(.unsupported, "The table is not allowed to delete.", hint: hint)
    case .upsert, .drop, .replace, .reorder, .rename, .sort:
      throw KernelError.unsupported("The operation \(operation.name) is not supported for a stream table.")
    }
  }

  private static func checkMultiVersion(_ operation: TableOperation) throws {
    switch operation {
    case .insert, .update, .moveRows, .delete, .addColumnByUpdate: return
    case .addColumn, .upsert, .drop, .replace, .reorder, .rename, .sort, .erase:
      throw KernelError.unsupported("The operation \(operation.name) is not supported for an MVCC table.")
    }
  }

  /// - Throws: `.unsupported` for operations that a partitioned table does not support.
  package static func check(_ operation: TableOperation, _ table: PartitionedTable) throws {
    if table.isShared { try table.parts.first?.require(TableAccess(operation)) }
    if table.isReadOnly { throw KernelError(.immutable, "Can't modify read only table. RefId: S02054") }
    switch operation {
    case .insert:
      if table.kind.isStream {
        throw KernelError.unsupported("Can't append data to a segmented table that contains external partitions.")
      }
    case .update, .delete, .sort, .erase:
      if table.kind.isStream { try checkStream(operation) }
      if table.kind == .multiVersion { try checkMultiVersion(operation) }
    case .moveRows: throw KernelError.value("Can't update a partitioning column.")
    case .addColumnByUpdate:
      if table.kind.isStream { try checkStream(operation) }
      if table.isShared { throw refused(operation, "shared partitioned") }
    case .drop, .rename:
      if table.isShared { throw refused(operation, "shared partitioned") }
      if table.kind.isStream || table.kind == .multiVersion { throw refused(operation, "partitioned") }
    case .upsert, .addColumn, .replace, .reorder:
      throw refused(operation, table.isShared ? "shared partitioned" : "partitioned")
    }
  }

  private static func refused(_ operation: TableOperation, _ kind: String) -> KernelError {
    .unsupported("The function \(operation.name) is not supported for a \(kind) table.")
  }
}
