import WeirRuntime
import WeirTables

// Values that scripts hold in another shape, to hand them on.
extension StandardCatalog {
  static let packedValues: [Builtin] = [
    Builtin("compress(X, [method='lz4'])") { call in
      guard ["lz4", "zstd", "delta", "chimp"].contains(try call.string(1, default: "lz4").lowercased()) else {
        throw call.invalid(1, "must be 'lz4', 'zstd', 'delta' or 'chimp'")
      }
      guard call[0].vector != nil || call[0].table != nil else { throw call.expected(0, "a vector or a table") }
      return try Cell(object: CompressedObject(call[0]), kind: .resource)
    },
    Builtin("decompress(X)") { call in
      // A server's result of `compress` has been expanded on its way.
      if call[0].vector != nil || call[0].table != nil { return call[0].copy() }
      guard let compressed = call[0].described as? CompressedObject else {
        throw call.expected(0, "a value that `compress` gave")
      }
      return try compressed.value()
    },
    Builtin("tensor(X)") { call in Cell(object: try TensorObject.make(call[0]), kind: .resource) },
    Builtin("pipeline(initTasks, followers, [queueDepth=2])") { call in
      let tasks = try functions(call, 0)
      let followers = try functions(call, 1)
      guard try call.int(2, default: 2) > 0 else { throw call.invalid(2, "must be positive") }
      let results = AnyVector(capacity: tasks.count)
      for task in tasks {
        let slab = ArgumentSlab(count: 1)
        slab[0] = try call.session.call(task, slab.cells, count: 0)
        for follower in followers { slab[0] = try call.session.call(follower, slab.cells, count: 1) }
        if !slab[0].isMissing { results.push(slab[0].copy()) }
      }
      return results.count > 0 ? .vector(results) : .missing
    },
  ]

  private static func functions(_ call: borrowing Call, _ index: Int) throws -> [Function] {
    if let one = call[index].function { return [one] }
    let list = call[index].vector.map { list in (0..<list.count).compactMap { list.cell(at: $0).function } }
    guard let list, list.count == call[index].vector?.count else { throw call.expected(index, "functions") }
    return list
  }
}
