import WeirTables

/// A function of the rows of matrices, called with columns: their elements stand side by side in one row.
package final class FunctionAcrossRows: Function, @unchecked Sendable {
  // Unchecked: as `Function`.
  private let target: BuiltinFunction

  package init(_ target: BuiltinFunction) {
    self.target = target
    super.init(name: target.name, parameters: target.parameters, isAggregate: false)
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell {
    let slab = ArgumentSlab(count: call.count)
    var rows = 0
    var isEmpty = false
    for index in 0..<call.count {
      guard let column = call[index].vector, column.count > 0 else {
        isEmpty = isEmpty || call[index].vector != nil
        slab[index] = call[index].copy()
        continue
      }
      rows = max(rows, column.count)
      slab[index] = .matrix(try MatrixObject(values: column, rows: 1, columns: column.count))
    }
    let result = try call.session.call(target, slab.cells, count: slab.count)
    let values = result.matrix?.values ?? result.vector
    // Without rows there is no value for the whole row either, only its type.
    if isEmpty, values != nil || result.isScalar {
      return .vector(try values?.emptyLike(capacity: 0) ?? Vector.empty(result.elementType, scale: result.scale))
    }
    guard let values else { return result }
    // One value for the whole row stands for each column.
    guard values.count == 1, rows > 1 else { return .vector(values) }
    return .vector(try values.gather([Int](repeating: 0, count: rows)))
  }
}
