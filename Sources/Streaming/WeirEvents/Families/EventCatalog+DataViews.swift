import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions of data views.
extension EventCatalog {
  static let dataViews: [Builtin] = [
    Builtin(
      "createDataViewEngine(name, outputTable, keyColumns, timeColumn, [useSystemTime=true], [throttle], "
        + "[includeOperationType=false])"
    ) { call in
      let view = try DataView(call)
      try EngineBoard.of(call.session).add(view)
      return view.copiedForAssignment()
    },
    Builtin("getDataViewEngine([CEPEngine], [dataViewEngineName])") { call in
      guard call.isGiven("dataViewEngineName") else { return try call.dataView(0).copiedForAssignment() }
      guard call.isGiven("CEPEngine") else { return try call.dataView(1).copiedForAssignment() }
      let (engine, name) = (try call.eventEngine(0), try call.string(1))
      return try engine.inspect {
        let present = call.presentMonitor.flatMap { $0.engine === engine ? [$0.subEngine] : nil } ?? []
        let inner = (present + engine.subEngines).lazy.flatMap(\.innerEngines)
        guard let view = inner.first(where: { $0 is DataView && $0.name == name }) else {
          throw KernelError(.name, "the engine '\(engine.name)' has no data view '\(name)'")
        }
        return view.copiedForAssignment()
      }
    },
    Builtin("updateDataViewItems(engine, keys, valueNames, newValues)") { call in
      let (view, names) = (try call.dataView(0), try call.strings(2))
      let values = AnyVector(capacity: names.count)
      if names.count == 1, call[3].tuple?.count != 1 {
        values.push(call[3].copy())
      } else {
        try values.append(contentsOf: try call.vector(3))
      }
      guard values.count == names.count else { throw call.invalid(3, "must have a value for each of `valueNames`") }
      try view.update(try call.keys(of: view), names: names, values: values)
      return .missing
    },
    Builtin("deleteDataViewItems(engine, keys)") { call in
      let view = try call.dataView(0)
      try view.delete(try call.keys(of: view))
      return .missing
    },
    Builtin("dropDataViewEngine(name)") { call in
      try EngineBoard.of(call.session).remove(try call.dataView(0).name)
      return .missing
    },
  ]
}

extension Call {
  fileprivate func dataView(_ place: Int) throws -> DataView {
    guard let view = try engineObject(place) as? DataView else { throw expected(place, "a data view or its name") }
    return view
  }

  /// The second argument as one vector for each key column.
  fileprivate func keys(of view: DataView) throws -> [Vector] {
    guard view.keyCount > 1 || self[1].tuple?.count == 1 else { return [try vectorOrScalar(1)] }
    guard let parts = self[1].vector, parts.count == view.keyCount else {
      throw expected(1, "a tuple with a value for each of the \(view.keyCount) key columns")
    }
    return try (0..<parts.count).map { try parts.cell(at: $0).vector ?? Vector.repeating(parts.cell(at: $0), count: 1) }
  }
}
