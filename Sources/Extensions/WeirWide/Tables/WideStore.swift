import Synchronization
import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// The wide tables of one home directory, in `wide/<instance>/<table>`. Sites with the same home share one store.
final class WideStore: @unchecked Sendable {
  // Unchecked: `tables` is read and written under the lock.
  let home: DatabaseHome
  private let lock = RecursiveLock()
  /// The open tables, by directory.
  private var tables: [String: WideTable] = [:]

  private init(_ home: DatabaseHome) { self.home = home }

  private struct Weak { weak var store: WideStore? }
  private static let known = Mutex<[Weak]>([])

  static func shared(_ home: DatabaseHome) -> WideStore {
    known.withLock { known in
      if let store = known.lazy.compactMap(\.store).first(where: { $0.home === home }) { return store }
      let store = WideStore(home)
      known = known.filter { $0.store != nil } + [Weak(store: store)]
      return store
    }
  }

  static func requireWritable(_ home: DatabaseHome) throws {
    guard home.isReadOnly else { return }
    throw KernelError(.immutable, "wide tables cannot be changed: the home directory is only read (--read-only)")
  }

  private func directory(_ words: String...) -> String {
    words.reduce(FilePath.join(home.directory, "wide")) { FilePath.join($0, PathWord.encoded($1)) }
  }

  /// Opens a table; nil when there is none.
  /// - Throws: `.io` when its manifest is damaged.
  func table(_ name: String, in instance: String, fileBytes: Int) throws -> WideTable? {
    try lock.withLock {
      let directory = directory(instance, name)
      if let table = tables[directory], try table.refresh() { return table }
      guard try home.disk.exists(directory) else { return nil }
      guard let manifest = try WideManifest.read(in: directory, on: home.disk) else { return nil }
      let table = WideTable(manifest, in: directory, of: home, fileBytes: fileBytes)
      tables[directory] = table
      return table
    }
  }

  /// Makes a table unless it exists.
  func make(_ manifest: WideManifest, fileBytes: Int) throws -> (table: WideTable, isNew: Bool) {
    try Self.requireWritable(home)
    return try lock.withLock {
      let schema = manifest.schema
      _ = try home.open()
      if let table = try table(schema.name, in: schema.instance, fileBytes: fileBytes) { return (table, false) }
      // The first table of an instance creates that instance, which the right to create databases allows.
      let instance = SecuredObject(.wide, database: schema.instance)
      if try home.disk.paths(in: self.directory(schema.instance), of: .directory).isEmpty {
        if try AccessGate.permits(.create, to: instance) {
          try AccessGate.noteCreation(of: instance)
        } else if try AccessGate.permits(.create, to: schema.secured) {
          // The owner of an earlier instance of this name must not get the new one.
          try AccessGate.noteRemoval(of: instance)
        }
      }
      try AccessGate.require(.create, to: schema.secured)
      let directory = self.directory(schema.instance, schema.name)
      try home.inventory.noteCreation(of: WideManifest.path(in: directory))
      // A drop that was cut short may have left files.
      try WideManifest.files(in: directory, on: home.disk).remove()
      try home.disk.makeDurableDirectories(directory)
      try manifest.write(in: directory, of: home)
      let table = WideTable(manifest, in: directory, of: home, fileBytes: fileBytes, isNew: true)
      tables[directory] = table
      try AccessGate.noteCreation(of: schema.secured)
      return (table, true)
    }
  }

  func drop(_ table: WideTable) throws {
    // A drop that fails late has taken place.
    defer { table.endFeedIfDropped() }
    try home.reserve.freeingSpace { try lock.withLock { try table.drop() } }
  }

  /// Drops a table whose manifest is corrupt or missing.
  /// - Returns: false for any other table.
  func dropIfDamaged(_ name: String, in instance: String, fileBytes: Int) throws -> Bool {
    try lock.withLock {
      let directory = directory(instance, name)
      let manifest = WideManifest.path(in: directory)
      do {
        guard try table(name, in: instance, fileBytes: fileBytes) == nil, try home.inventory.entry(of: manifest) != nil
        else { return false }
      } catch  where ErrorCause.of(error) == .corruption {
        // This is the damage that the drop removes.
      }
      try AccessGate.require(.drop, to: SecuredObject(.wide, database: instance, table: name))
      try Self.requireWritable(home)
      _ = try home.open()
      try home.inventory.remove(manifest)
      try WideManifest.files(in: directory, on: home.disk).remove()
      return true
    }
  }

  /// The directories that may hold a table.
  static func directories(in home: String, on disk: any Disk) throws -> [String] {
    try disk.paths(in: FilePath.join(home, "wide"), of: .directory).flatMap { try disk.paths(in: $0, of: .directory) }
  }

  /// The names of all tables. A damaged one is listed by its directory; opening it reports the damage.
  func names() throws -> [(instance: String, name: String)] {
    try Self.directories(in: home.directory, on: home.disk).compactMap { path in
      do { return try WideManifest.read(in: path, on: home.disk).map { ($0.schema.instance, $0.schema.name) } } catch {
        guard ErrorCause.of(error) == .corruption else { throw error }
        return (
          PathWord.decoded(FilePath.name(of: FilePath.parent(of: path))), PathWord.decoded(FilePath.name(of: path))
        )
      }
    }
  }

  /// Says that a table is missing, and lists the tables of its instance.
  func missingText(_ name: String, in instance: String) throws -> String {
    let parent = directory(instance)
    let words = try home.disk.exists(parent) ? try home.disk.list(parent) : []
    // A damaged table is listed by the name of its directory; opening it reports the damage.
    let names = words.compactMap { word -> String? in
      do { return try WideManifest.read(in: FilePath.join(parent, word), on: home.disk)?.schema.name } catch {
        return word
      }
    }
    return "the instance `\(instance)` in '\(directory())' has no wide table `\(name)`"
      + (names.isEmpty ? "; it has no tables" : ", only \(names.map { "`\($0)`" }.joined(separator: ", "))")
  }
}
