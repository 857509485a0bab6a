import WeirRuntime
import WeirTables

/// The objects of a script's class that compute values along rows: one for each group.
final class ObjectStates {
  private let classObject: ClassObject
  private let initial: [EmbeddedValue]
  private let method: ScriptFunction
  /// The arguments of the method that are the same for all rows; nil for a column.
  private let arguments: [EmbeddedValue?]
  private let session: SessionContext
  private var objects: [Int: InstanceObject] = [:]
  /// An empty vector of the type of the results; nil until the method has returned a value.
  private var model: Vector?
  /// What `check` has computed for the batch that `step` gets next.
  private var prepared: (values: Vector, objects: [Int: InstanceObject])?

  /// - Parameter initial: the arguments of the constructor.
  /// - Throws: `.name` when the class has no such method.
  init(
    of classObject: ClassObject, _ initial: [EmbeddedValue], method name: String, _ arguments: [EmbeddedValue?],
    in session: SessionContext
  ) throws {
    (self.classObject, self.initial, self.arguments, self.session) = (classObject, initial, arguments, session)
    guard let method = classObject.methods[name] else {
      throw try InstanceObject(classObject, session).unknown(name, "method", classObject.methodNames)
    }
    self.method = method
  }

  func function() -> RunningFunction {
    RunningFunction(
      step: { [self] columns, rows in
        let (values, changed) = try prepared ?? compute(columns, rows)
        prepared = nil
        objects.merge(changed) { $1 }
        return values
      }, check: { [self] columns, rows in prepared = try compute(columns, rows) },
      remove: { [self] group in objects[group] = nil }, encode: encode, decode: decode)
  }

  private func notScalar(_ value: borrowing Cell) -> KernelError {
    .type("\(method.name) must return a scalar, got \(ValueDescription.short(value))")
  }

  private func makeObject() throws -> InstanceObject {
    let slab = ArgumentSlab(count: initial.count)
    for (index, value) in initial.enumerated() { slab[index] = value.cell.copiedForAssignment() }
    guard let object = try session.call(classObject, slab.cells, count: slab.count).instance else {
      preconditionFailure("a class makes instances")
    }
    return object
  }

  private func call(_ object: InstanceObject, _ columns: [Vector], _ row: Int) throws -> Cell {
    let slab = ArgumentSlab(count: arguments.count)
    var next = 0
    for (index, argument) in arguments.enumerated() {
      if let argument {
        slab[index] = argument.cell.copy()
      } else {
        slab[index] = columns[next].cell(at: row)
        next += 1
      }
    }
    return try session.call(BoundMethod(method, object), slab.cells, count: slab.count)
  }

  /// - Returns: a value for each row, and the objects after the last one. Those of the states stay as they are.
  private func compute(
    _ columns: [Vector], _ rows: BatchGroups
  ) throws -> (values: Vector, objects: [Int: InstanceObject]) {
    var values = try (model ?? Vector.empty(.double)).emptyLike(capacity: rows.rowCount)
    var changed: [Int: InstanceObject] = [:]
    for (index, group) in rows.groups.enumerated() where rows.offsets[index] < rows.offsets[index + 1] {
      let object = try objects[group].map { try InstanceObject(copying: $0, session) } ?? makeObject()
      for place in rows.offsets[index]..<rows.offsets[index + 1] {
        let value = try call(object, columns, rows.row(place))
        guard value.isScalar else { throw notScalar(value) }
        if model == nil, !value.isVoid {
          let first = try Vector.repeating(value, count: 0).modelForLaterRows()
          (model, values) = (first, try first.followed(by: first.nulls(values.count)))
        }
        guard values.type != .long || value.isNull || value.elementType.category != .floating else {
          throw KernelError.type("\(method.name) returns a LONG for some rows and a fraction for others")
        }
        try values.append(value)
      }
      changed[group] = object
    }
    return (try rows.inRowOrder(values), changed)
  }

  // MARK: Snapshots

  private func encode() throws -> [Vector] {
    let groups = objects.keys.sorted()
    let numbers = try FixedVector(.long, count: groups.count)
    let fields = AnyVector(capacity: groups.count * classObject.attributes.count)
    for (place, group) in groups.enumerated() {
      numbers.pointer(Int64.self)[place] = Int64(group)
      guard let object = objects[group] else { continue }
      for index in classObject.attributes.indices { fields.push(object.fields[index].copiedForAssignment()) }
    }
    return [numbers, fields]
  }

  private func decode(_ columns: [Vector]) throws {
    let width = classObject.attributes.count
    guard columns.count == 2 else { throw RunningFunction.damaged }
    let (groups, fields) = (columns[0], columns[1])
    guard groups.type == .long, fields.storage == .any, fields.count == groups.count * width else {
      throw RunningFunction.damaged
    }
    prepared = nil
    objects = [:]
    for place in 0..<groups.count {
      let object = try InstanceObject(classObject, session)
      for index in 0..<width {
        try object.assign(index, fields.cell(at: place * width + index).copiedForAssignment())
      }
      objects[Int(groups.pointer(Int64.self)[place])] = object
    }
  }
}
