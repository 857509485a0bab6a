extension Cell {
  /// A copy that shares nothing with this value: also what tuples and dictionaries hold is copied. A table that several
  /// sessions write to stays one object, as does a shared dictionary within another value, which may be itself.
  package func deepCopy() -> Cell {
    switch heapKind {
    case .vector: tuple.map { .vector($0.deepCopy()) } ?? copiedForAssignment()
    case .dictionary: .dictionary(unsafeObject(as: DictionaryObject.self).deepCopy())
    default: copiedForAssignment()
    }
  }

  /// The value for a host program, which later scripts do not change: `deepCopy`, also of a table's tuple columns.
  /// - Parameter isTemporary: whether nothing else refers to the value. As in an assignment, a table is then moved.
  package func copyForHost(isTemporary: Bool) -> Cell {
    guard let table, !table.isOneObject else { return deepCopy() }
    if isTemporary, !table.snapshot.columns.contains(where: { $0.storage == .any }) { return copy() }
    return .table(table.copyOfRows { ($0 as? AnyVector)?.deepCopy() ?? $0.sharingHeader() })
  }

  /// What cannot change any more: the rows or members of now, of what several sessions write to; else the value itself.
  package func presentState() -> Cell {
    if let table, table.isOneObject { return .table(table.copyOfRows()) }
    if let dictionary, dictionary.isShared { return .dictionary(dictionary.deepCopy()) }
    return copy()
  }
}

extension AnyVector {
  fileprivate func deepCopy() -> AnyVector {
    let result = AnyVector(capacity: count)
    for index in 0..<count {
      result.push(withCell(index) { $0.dictionary?.isShared == true ? $0.copy() : $0.deepCopy() })
    }
    result.isColumnar = isColumnar
    return result
  }
}

extension DictionaryObject {
  /// A copy for one session.
  fileprivate func deepCopy() -> DictionaryObject {
    copied { values in (values as? AnyVector)?.deepCopy() ?? values }
  }
}
