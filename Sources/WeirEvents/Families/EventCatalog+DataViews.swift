import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions of data views.
extension EventCatalog {
  private static func viewExample(_ change: String, gives result: String) -> Example {
    Example(
      """
      changes = table(1:0, `id`qty`time, [INT, INT, TIMESTAMP])
      view = createDataViewEngine(`stock, changes, `id, `time)
      view.append!(table(1 2 1 as id, 5 6 7 as qty))\(change)
      result = exec qty from getDataViewEngine(`stock); dropDataViewEngine(`stock); result
      """, gives: result)
  }

  static let dataViews: [Builtin] = [
    Builtin(
      "createDataViewEngine(name, outputTable, keyColumns, timeColumn, [useSystemTime=true], [throttle], "
        + "[includeOperationType=false])",
      summary: "Makes an engine that keeps the latest row of each key, and writes each change to `outputTable`.",
      example: viewExample("", gives: "[7,6]")
    ) { call in
      let view = try DataView(call)
      try EngineBoard.of(call.session).add(view)
      return view.copiedForAssignment()
    }.givingWay,
    Builtin(
      "getDataViewEngine([CEPEngine], [dataViewEngineName])",
      summary: "The data view of a name: of a CEP engine, of the present one, or else outside of them.",
      example: viewExample("", gives: "[7,6]")
    ) { call in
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
    }.givingWay,
    Builtin(
      "updateDataViewItems(engine, keys, valueNames, newValues)",
      summary: "Changes columns of the rows of a data view that have these keys. A compound key is a tuple.",
      example: viewExample("; updateDataViewItems(view, 2, `qty, 9)", gives: "[7,9]")
    ) { call in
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
    }.givingWay,
    Builtin(
      "deleteDataViewItems(engine, keys)", summary: "Removes the rows of a data view that have these keys.",
      example: viewExample("; deleteDataViewItems(view, 1)", gives: "[6]")
    ) { call in
      let view = try call.dataView(0)
      try view.delete(try call.keys(of: view))
      return .missing
    }.givingWay,
    Builtin(
      "dropDataViewEngine(name)", summary: "Drops a data view of the present sub-engine, or one outside of monitors.",
      example: viewExample("", gives: "[7,6]")
    ) { call in
      try EngineBoard.of(call.session).remove(try call.dataView(0).name)
      return .missing
    }.givingWay,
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
