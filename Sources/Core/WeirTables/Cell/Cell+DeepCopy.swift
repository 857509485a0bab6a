/// The way in which a copy treats the objects that an assignment only gives another name.
private enum SharingRule {
  /// They stay the same objects.
  case kept
  /// Tables in memory and dictionaries are copied, and handles stay.
  case copiedOrKept
  /// They are copied, or the copy fails.
  case copied
}

extension Cell {
  /// A copy that shares nothing with this value: also what tuples, dictionaries and tables hold is copied. A table that
  /// several sessions write to stays one object, as does a shared dictionary within another value, which may be itself.
  /// - Throws: as `ValueWalk.check`.
  package func deepCopy() throws -> Cell { try deepCopy(.kept) }

  /// The result of the built-ins `copy` and `deepCopy`. No change of a table or dictionary in it reaches the original.
  /// - Parameter isDeep: whether the members of tuples and dictionaries are copied too.
  /// - Throws: `.unsupported` for a table that is not in memory, or an engine; as `deepCopy` and `snapshotForQuery`.
  package func independentCopy(isDeep: Bool) throws -> Cell {
    if isDeep { return try deepCopy(.copied) }
    if let dictionary { return .dictionary(dictionary.copied { $0 }) }
    return try independentTable(.copied) { $0.sharingHeader() } ?? copiedForAssignment()
  }

  /// The value for another process, with all rows of its tables. It is checked before it is encoded, and the encoding
  /// cannot report an error. So other sessions must not change a table in between, and no read from a disk may be left.
  package func copyForPeer() throws -> Cell {
    if let table { return .table(Table(try table.allRows(upTo: table.memorySnapshot))) }
    return RetainedRowScope.isInUse && (tuple != nil || dictionary != nil) ? try deepCopy(.copiedOrKept) : copy()
  }

  fileprivate func deepCopy(_ shared: SharingRule) throws -> Cell {
    guard isHeap else { return copy() }
    try ValueWalk.check()
    if let tuple { return .vector(try tuple.deepCopy(shared)) }
    if let dictionary { return .dictionary(try dictionary.deepCopy(shared)) }
    func column(_ values: Vector) throws -> Vector {
      try (values as? AnyVector)?.deepCopy(shared) ?? values.sharingHeader()
    }
    guard shared == .kept else { return try independentTable(shared, column) ?? copiedForAssignment() }
    guard let table, !table.isOneObject, table.hasTupleColumn else { return copiedForAssignment() }
    return .table(try table.copy(of: table.snapshot, column))
  }

  /// - Returns: nil for a value that is no table, and for a handle that stays.
  private func independentTable(_ shared: SharingRule, _ column: (Vector) throws -> Vector) throws -> Cell? {
    if let table { return .table(try table.independentCopy(upTo: table.memorySnapshot, column)) }
    guard heapKind == .resource, shared == .copied else { return nil }
    if let partitioned = partitionedTable {
      return Cell(object: try partitioned.independentCopy(column), kind: .resource)
    }
    guard rowTarget == nil else {
      throw KernelError(
        .unsupported, "only a table in memory can be copied, and not the handle of a stored table or an engine",
        hint: "`select * from t` returns the rows as a table of their own, and `=` gives a handle another name")
    }
    return try readableRows().map { .table(Table($0)) }
  }

  /// `deepCopy` for the parts of the library that cannot throw. A value that is too deep or too large for that is
  /// copied as by an assignment, so its members stay shared.
  package func deepCopyIfPossible() -> Cell {
    do { return try deepCopy() } catch { return copiedForAssignment() }
  }

  /// The value for a host program, which later scripts do not change.
  /// - Parameter isTemporary: whether nothing else refers to the value. As in an assignment, a table is then moved.
  package func copyForHost(isTemporary: Bool) throws -> Cell {
    guard let table, !table.isOneObject, !table.hasTupleColumn else { return try deepCopy() }
    return isTemporary ? copy() : table.copiedForAssignment()
  }

  /// What cannot change any more: the rows or members of now, of what several sessions write to; else the value itself.
  /// If the rows of a table cannot be loaded, it fails the `RetainedRowScope`, and returns the reason as a string.
  package func presentState() -> Cell {
    if let table, table.isOneObject {
      do { return .table(table.copy(of: try table.allRows(upTo: table.memorySnapshot)) { $0.sharingHeader() }) } catch {
        RetainedRowScope.fail(with: error)
        return .string("<\(KernelError(converting: error).text)>")
      }
    }
    guard let dictionary, dictionary.isShared else { return copy() }
    do { return .dictionary(try dictionary.deepCopy(.kept)) } catch { return .dictionary(dictionary.copied { $0 }) }
  }
}

extension Table {
  fileprivate var hasTupleColumn: Bool { unnotedSnapshot.columns.contains { $0.storage == .any } }
}

extension AnyVector {
  fileprivate func deepCopy(_ shared: SharingRule) throws -> AnyVector {
    try BufferPool.checkRoom(elements: count)
    let result = AnyVector(capacity: count)
    for index in 0..<count {
      let member: Cell = try withCell(index) {
        shared == .kept && $0.dictionary?.isShared == true ? $0.copy() : try $0.deepCopy(shared)
      }
      result.push(member)
    }
    result.isColumnar = isColumnar
    return result
  }
}

extension DictionaryObject {
  /// A copy for one session.
  fileprivate func deepCopy(_ shared: SharingRule) throws -> DictionaryObject {
    // The members may have locks too, so they are copied after this dictionary's lock is free again.
    let source: DictionaryObject = isShared && shared != .kept ? copied { $0 } : self
    return try source.copied { values in try (values as? AnyVector)?.deepCopy(shared) ?? values }
  }
}
