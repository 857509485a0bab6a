import WeirHost
import WeirTables

/// The records of text files in batches, with the types and errors of `TextLoader.load`.
///
///     let batches = try TextBatches(loaders, columns, batchBytes: 32 << 20, on: disk)
///     try batches.untilTypesFit { try batches.forEach { rows in … } }
package final class TextBatches {
  /// A cell needs a wider type than the earlier batches had. The next call of `forEach` has this type.
  private struct WiderTypes: Error {}

  private let loaders: [TextLoader]
  /// The columns of each file.
  private var columns: [[TextColumn]]
  private let parts: [(file: Int, records: TextPart)]
  private let disk: any Disk

  package init(_ loaders: [TextLoader], _ columns: [[TextColumn]], batchBytes: Int, on disk: any Disk) throws {
    self.loaders = loaders
    self.disk = disk
    self.columns = try zip(loaders, columns).map { try $0.read($1) }
    parts = loaders.enumerated().flatMap { file, loader in
      defer { loader.text.evict() }
      return loader.heldParts(of: batchBytes).map { (file: file, records: $0) }
    }
  }

  /// The faults that the last call of `forEach` has found.
  package private(set) var faults = TextFaults()
  package var warnings: [TextWarning] { TextLoader.warnings(loaders, columns[0]) }

  package var notices: [String] { TextLoader.notices(loaders, columns[0]) }

  /// Runs `body` again as long as a late cell widens a type in its call of `forEach`.
  package func untilTypesFit<Value>(_ body: () throws -> Value) throws -> Value {
    while true {
      do { return try body() } catch is WiderTypes { continue }
    }
  }

  /// Hands on at least one batch.
  /// - Throws: the errors of `TextLoader.load`, and one that `untilTypesFit` catches.
  package func forEach(_ take: (Table) throws -> Void) throws {
    let names = columns[0].map { $0.name.isEmpty ? loaders[0].names[$0.index] : $0.name }
    var doubts: [Int: KernelError] = [:]
    faults = TextFaults()
    var filled: Set<Int> = []
    var symbols = [Set<Int>](repeating: [], count: names.count)
    try WorkProgress.counting(to: parts.count) {
      for (file, records) in parts {
        try Interruption.check()
        let loader = try TextLoader(records, on: disk, threads: loaders[file].threads)
        defer { loader.text.evict() }
        let assembly = try loader.parse(columns[file])
        if widen(by: assembly, of: file) { throw WiderTypes() }
        let vectors = try assembly.vectors(loader.threads)
        try faults.add(assembly, columns[file], of: loader)
        try loader.requireAllBytes()
        if replaceManySymbols(vectors, seen: &symbols) { throw WiderTypes() }
        doubts.merge(loader.strangeMoments(columns[file], vectors, assembly)) { first, _ in first }
        filled.formUnion(vectors.indices.filter { vectors[$0].type.isTemporal && !TextLoader.isNull(vectors[$0]) })
        try take(try Table(names: names, columns: vectors))
        WorkProgress.add(1)
      }
    }
    if let doubt = doubts.filter({ !filled.contains($0.key) }).min(by: { $0.key < $1.key }) { throw doubt.value }
  }

  private func widen(by assembly: TextAssembly, of file: Int) -> Bool {
    var isWider = false
    for (position, column) in columns[file].enumerated() {
      guard let forms = assembly.misfits(of: column)?.forms else { continue }
      for index in columns.indices where columns[index][position].widen(by: forms) { isWider = true }
    }
    return isWider
  }

  /// Makes STRING columns of those that were guessed to be symbols, and have too many.
  /// - Parameter seen: for each column the hashes of its symbols so far.
  private func replaceManySymbols(_ vectors: [Vector], seen: inout [Set<Int>]) -> Bool {
    let many = vectors.indices.filter { position in
      guard columns[0][position].sample != nil, let dictionary = (vectors[position] as? SymbolVector)?.dictionary
      else { return false }
      for code in 0..<dictionary.count { seen[position].insert(dictionary.text(of: Int32(code)).hashValue) }
      return seen[position].count > TextAssembly.symbolsMax
    }
    for position in many {
      for file in columns.indices {
        columns[file][position].type = .string
        columns[file][position].sample = nil
      }
    }
    return !many.isEmpty
  }
}

extension TextLoader {
  /// Parts that keep the text, so all read the same file, also when it has no name or another file takes its name.
  package func heldParts(of bytes: Int) -> [TextPart] {
    var held: [TextPart] = parts(of: bytes)
    for index in held.indices { held[index].converted = input }
    return held
  }
}
