import Synchronization
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Runs `triggerTSDBCompaction` and `triggerPKEYCompaction`. Maintenance scripts call them without handling errors, so
/// a chunk that cannot be compacted gives only a warning.
enum CompactionCall {
  static func run(_ call: borrowing Call) throws -> Cell {
    let session: SessionContext = call.session
    let span = call.span
    func attempt(_ subject: String, _ body: () throws -> Void) throws {
      do { try body() } catch {
        try session.checkCancellation()
        let failure: ScriptError = ScriptError(error, at: span)
        try session.warn(
          .skippedCompaction, at: span, "\(subject) is not compacted: \(failure.description)",
          hint: "deleted values may stay in its files", subject: failure.text)
      }
    }
    if let table = call[0].databaseTable {
      for path in table.partitionPaths { try attempt("a partition") { try table.compact(path) } }
      return .missing
    }
    var ids: [String] = []
    try attempt("the chunk") {
      let given: Vector = try call.vectorOrScalar(0)
      ids = (0..<given.count).map { given.text(at: $0) }
    }
    var finder: ChunkFinder = ChunkFinder(session)
    for id in ids {
      try attempt("the chunk \(Loss.quoted(id))") {
        let (table, path): (DatabaseTable, String) = try finder.partition(id)
        try table.compact(path)
      }
    }
    return .missing
  }
}

/// Finds partitions by their IDs. It lists the databases at most once, and only for an ID that the site has not seen.
private struct ChunkFinder {
  /// The chunks of the last listing. An ID is the hash of an address, so an entry may be obsolete, but never wrong.
  private final class ChunkIndex: SiteService, Sendable {
    let chunks: Mutex<[Wide: DatabaseCatalog.Chunk]> = Mutex([:])

    func checkRemoval(of name: String) {}
    func settle() {}
    func finish(isWanted: Bool) -> [ScriptError] { [] }
  }

  private let databases: DatabaseCatalog
  private let index: ChunkIndex
  /// The result of this call's listing, if it has needed one.
  private var listed: [Wide: DatabaseCatalog.Chunk]?
  private var damage: KernelError?

  init(_ session: SessionContext) {
    databases = session.databases
    index = session.site.services.service { ChunkIndex() }
  }

  /// - Throws: `.name` for an unknown ID.
  mutating func partition(_ id: String) throws -> (table: DatabaseTable, path: String) {
    // A string that is no UUID names no chunk.
    if let key = (try? Cell.string(id).castScalar(to: .uuid))?.wideValue,
      let chunk = try index.chunks.withLock({ $0[key] }) ?? listing()[key], let table = try databases.table(of: chunk)
    {
      return (table, chunk.path)
    }
    let reason: String = damage.map { ", or it is damaged: \($0.text)" } ?? ""
    throw KernelError(.name, "`getChunksMeta(top=0)` lists no such `chunkId`" + reason)
  }

  private mutating func listing() throws -> [Wide: DatabaseCatalog.Chunk] {
    if let listed { return listed }
    let all: (found: [DatabaseCatalog.Chunk], damage: KernelError?) = try databases.chunks()
    let ids: Vector = try StandardCatalog.chunkIDs(all.found.map(\.name))
    var chunks: [Wide: DatabaseCatalog.Chunk] = [:]
    for (row, chunk) in all.found.enumerated() {
      if let key = ids.cell(at: row).wideValue { chunks[key] = chunk }
    }
    index.chunks.withLock { [chunks] in $0 = chunks }
    listed = chunks
    damage = all.damage
    return chunks
  }
}
