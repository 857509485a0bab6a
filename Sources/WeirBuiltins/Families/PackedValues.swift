import WeirRuntime
import WeirTables

// Values that scripts hold in another shape, to hand them on.
extension StandardCatalog {
  static let packedValues: [Builtin] = [
    Builtin(
      "compress(X, [method='lz4'])",
      summary:
        "A vector or table as compressed bytes, which only `decompress` reads. All methods compress with LZ4.",
      example: Example("y = compress(take(7, 1000))\n(size(y) < 1000, size(decompress(y)))", gives: "(true,1000)")
    ) { call in
      guard ["lz4", "zstd", "delta", "chimp"].contains(try call.string(1, default: "lz4").lowercased()) else {
        throw call.invalid(1, "must be 'lz4', 'zstd', 'delta' or 'chimp'")
      }
      guard call[0].vector != nil || call[0].table != nil else { throw call.expected(0, "a vector or a table") }
      return try Cell(object: CompressedObject(call[0]), kind: .resource)
    }.givingWay,
    Builtin(
      "decompress(X)", summary: "The value that `compress` got.",
      example: Example("decompress(compress(1 2 3))", gives: "[1,2,3]")
    ) { call in
      guard let compressed = call[0].described as? CompressedObject else {
        throw call.expected(0, "a value that `compress` gave")
      }
      return try compressed.value()
    }.givingWay,
    Builtin(
      "tensor(X)",
      summary:
        "The numbers of a scalar, vector, matrix, table or tuple as an array of one to ten dimensions, for plug-ins.",
      example: Example("tensor(matrix(1 2, 3 4))", gives: "tensor<int[2][2]>\n0: int[2] [1, 3]\n1: int[2] [2, 4]")
    ) { call in Cell(object: try TensorObject.make(call[0]), kind: .resource) }.givingWay,
    Builtin(
      "pipeline(initTasks, followers, [queueDepth=2])",
      summary:
        "Runs each function of `initTasks`, and the functions `followers` on what it gives, one after another; answers the last values as a tuple.",
      example: Example("pipeline([sum{1 2 3}, sum{4 5}], x -> x * 10)", gives: "(60,90)")
    ) { call in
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
    }.givingWay,
  ]

  private static func functions(_ call: borrowing Call, _ index: Int) throws -> [Function] {
    if let one = call[index].function { return [one] }
    let list = call[index].vector.map { list in (0..<list.count).compactMap { list.cell(at: $0).function } }
    guard let list, list.count == call[index].vector?.count else { throw call.expected(index, "functions") }
    return list
  }
}
