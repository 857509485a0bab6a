import WeirAnalytics
import WeirHost
import WeirTables

/// Reads a column of JSON messages into the columns of a table. Each thread parses and converts one batch of messages
/// at a time, so the tokens stay in its cache.
final class JSONMessages {
  private typealias Batch = (tape: JSONTape, objects: [Int])

  private let texts: StringVector
  private let isExact: Bool
  private let threads: any Threads
  private let notObjects: any Error
  private let batchRows: Int = ExecutionMode.size(512, eager: 2)
  /// The batch that was last read outside of `fill`.
  private var cached: (index: Int, batch: Batch)?

  /// - Parameter notObjects: is thrown for a document that is no object or array of objects.
  init(_ texts: StringVector, isExact: Bool, _ threads: any Threads, notObjects: any Error) {
    self.texts = texts
    self.isExact = isExact
    self.threads = texts.count > 2 * batchRows ? threads : SerialThreads()
    self.notObjects = notObjects
  }

  private var batchCount: Int { (texts.count + batchRows - 1) / batchRows }

  private func batch(_ index: Int, caches: Bool) throws -> Batch {
    if let cached, cached.index == index { return cached.batch }
    let tape = JSONTape(texts)
    guard let objects = try tape.parseObjects(index * batchRows..<min((index + 1) * batchRows, texts.count)) else {
      throw notObjects
    }
    if caches { cached = (index, (tape, objects)) }
    return (tape, objects)
  }

  /// Returns the columns of the first ten objects, with types that hold the values of all objects.
  /// - Source: DolphinDB function reference, `parseJsonTable`.
  func table() throws -> [JSONColumn] {
    let columns: [JSONColumn] = try JSONColumn.find(objects(limit: 10)[...], isExact: isExact)
    if try fill(columns) { return columns }
    let wider = Array(try JSONColumn.find(objects(limit: .max)[...], isExact: isExact).prefix(columns.count))
    _ = try fill(wider)
    return wider
  }

  /// Adds a row for each object, and returns whether all values fitted.
  func fill(_ columns: [JSONColumn]) throws -> Bool {
    let batches: [(rowCount: Int, parts: [JSONColumn.Part])] = try threads.mapParallel(batchCount) { index in
      let (tape, objects) = try batch(index, caches: false)
      return (objects.count, try columns.map { try $0.part(of: objects, in: tape, isExact: isExact) })
    }
    let rowCount: Int = batches.reduce(0) { $0 + $1.rowCount }
    let misfits: [Int] = try threads.mapParallel(columns.count) { column in
      try columns[column].values.reserve(rowCount)
      return try batches.count { try !columns[column].append($0.parts[column]) }
    }
    return misfits.allSatisfy { $0 == 0 }
  }

  private func objects(limit: Int) throws -> [[JSONValue.Member]] {
    var found: [[JSONValue.Member]] = []
    for index in 0..<batchCount where found.count < limit {
      let (tape, objects) = try batch(index, caches: true)
      found += try (0..<min(objects.count, limit - found.count)).mapRows { tape.members(of: objects[$0]) }
    }
    return found
  }
}
