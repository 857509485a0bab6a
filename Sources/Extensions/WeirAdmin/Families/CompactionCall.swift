import Synchronization
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Runs `triggerTSDBCompaction` and `triggerPKEYCompaction`. A partition that cannot be compacted is an error, because
/// deleted values may stay in its files.
enum CompactionCall {
  static func run(_ call: borrowing Call) throws -> Cell {
    var partitions: [(table: DatabaseTable, path: String)] = []
    var failure: (any Error)?
    if let table = call[0].databaseTable {
      partitions = table.partitionPaths.map { (table, $0) }
    } else {
      let ids: Vector = try call.vectorOrScalar(0)
      var finder: ChunkFinder = ChunkFinder(call.session)
      do { partitions = try (0..<ids.count).map { try finder.partition(ids.text(at: $0)) } } catch { failure = error }
    }
    // A damaged partition does not keep the values of the others from being erased.
    for (table, path) in partitions {
      try call.session.checkCancellation()
      do { try table.compact(path) } catch { failure = failure ?? error }
    }
    try call.session.site.services.didErase(nil)
    guard let failure else { return .missing }
    try call.session.checkCancellation()
    throw KernelError(
      refusing: .skippedCompaction, "a partition is not compacted: \(ScriptError(failure, at: .none).text)",
      spelling: "deleted values may stay in its files; use `try` to go on without the compaction")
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
    throw KernelError(.name, "`getChunksMeta(top=0)` lists no `chunkId` \(Loss.quoted(id))" + reason)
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
