import WeirHost
import WeirTables

/// The records of text files in batches, with the types and errors of `TextLoader.load`.
///
///     let batches = try TextBatches(loaders, columns, batchBytes: 32 << 20, on: disk)
///     do { try batches.forEach { rows in … } } catch is TextBatches.WiderTypes { /* begin again */ }
package final class TextBatches {
  /// A cell needs a wider type than the earlier batches had. The next call of `forEach` has this type.
  package struct WiderTypes: Error {}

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
      return loader.parts(of: batchBytes).map { part in
        // All batches read the same file, also when another one takes its name.
        var records = part
        records.converted = loader.input
        return (file: file, records: records)
      }
    }
  }

  package var notices: [String] { TextLoader.notices(loaders, columns[0]) }

  /// Hands on at least one batch.
  /// - Throws: `WiderTypes`, and the errors of `TextLoader.load`.
  package func forEach(_ take: (Table) throws -> Void) throws {
    let names = columns[0].map { $0.name.isEmpty ? loaders[0].names[$0.index] : $0.name }
    var doubts: [Int: KernelError] = [:]
    var filled: Set<Int> = []
    try WorkProgress.counting(to: parts.count) {
      for (index, (file, records)) in parts.enumerated() {
        try Interruption.check()
        let loader = try TextLoader(records, on: disk, threads: loaders[file].threads)
        defer { loader.text.evict() }
        let assembly = try loader.parse(columns[file])
        if widen(by: assembly, of: file) { throw WiderTypes() }
        let vectors = try assembly.vectors(loader.threads)
        try loader.requireAllBytes()
        if index == 0, replaceManySymbols(vectors) { throw WiderTypes() }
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

  /// Makes STRING columns of symbols that nearly all differ in the first batch, and will be very many.
  private func replaceManySymbols(_ vectors: [Vector]) -> Bool {
    let many = vectors.indices.filter { position in
      guard let count = (vectors[position] as? SymbolVector)?.dictionary.count else { return false }
      return count * 10 > vectors[position].count * 9 && count * parts.count > TextAssembly.symbolsMax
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
