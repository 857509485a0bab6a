extension Cell {
  /// A copy that shares nothing with this value: also what tuples, dictionaries and tables hold is copied. A table that
  /// several sessions write to stays one object, as does a shared dictionary within another value, which may be itself.
  /// - Throws: as `ValueWalk.check`.
  package func deepCopy() throws -> Cell {
    guard isHeap else { return copy() }
    try ValueWalk.check()
    if let tuple { return .vector(try tuple.deepCopy()) }
    if let dictionary { return .dictionary(try dictionary.deepCopy()) }
    guard let table, !table.isOneObject, table.hasTupleColumn else { return copiedForAssignment() }
    return .table(try table.copyOfRows { try ($0 as? AnyVector)?.deepCopy() ?? $0.sharingHeader() })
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
    return isTemporary ? copy() : .table(table.copyOfRows())
  }

  /// What cannot change any more: the rows or members of now, of what several sessions write to; else the value itself.
  package func presentState() -> Cell {
    if let table, table.isOneObject { return .table(table.copyOfRows()) }
    guard let dictionary, dictionary.isShared else { return copy() }
    do { return .dictionary(try dictionary.deepCopy()) } catch { return .dictionary(dictionary.copied { $0 }) }
  }
}

extension Table {
  fileprivate var hasTupleColumn: Bool { unnotedSnapshot.columns.contains { $0.storage == .any } }
}

extension AnyVector {
  fileprivate func deepCopy() throws -> AnyVector {
    try BufferPool.checkRoom(elements: count)
    let result = AnyVector(capacity: count)
    for index in 0..<count {
      result.push(try withCell(index) { $0.dictionary?.isShared == true ? $0.copy() : try $0.deepCopy() })
    }
    result.isColumnar = isColumnar
    return result
  }
}

extension DictionaryObject {
  /// A copy for one session.
  fileprivate func deepCopy() throws -> DictionaryObject {
    try copied { values in try (values as? AnyVector)?.deepCopy() ?? values }
  }
}
