import Synchronization
import WeirHost
import WeirLog
import WeirTables

/// The catalogs of a home directory: names, `catalog.schema`, of its databases. They are kept in one file.
///
/// The name of a `dfs://` database counts only while the database exists, so its creation and its drop commit both.
package final class SchemaCatalogs: Sendable {
  private static let kind: FormatMark = "weircat1"

  package static let owner = "the catalogs"
  private let home: DatabaseHome
  /// By catalog the database of each schema; nil before the file is read under the lock of the home.
  private let known = Mutex<[String: [String: String]]?>(nil)

  /// Held while the file is read or changed.
  private let lock = RecursiveLock()

  init(_ home: DatabaseHome) { self.home = home }

  private var path: String { FilePath.join(home.directory, "catalogs") }

  // MARK: Reading

  private func read() throws -> [String: [String: String]] {
    if let known = known.withLock({ $0 }) { return known }
    return try lock.withLock {
      let hasLock: Bool = home.isLocked
      let catalogs = try load().mapValues { try $0.filter { try isPresent($0.value) } }
      if hasLock { known.withLock { $0 = catalogs } }
      return catalogs
    }
  }

  private func isPresent(_ directory: String) throws -> Bool {
    let place = try DatabasePlace(directory, home: home)
    guard place.isInHome else { return true }
    do { return try Database.hasManifest(in: place.path, on: home.disk) } catch {
      // A damaged database keeps its name. Opening it reports the damage.
      return true
    }
  }

  /// Makes the next access read the file again, after a database has come or gone.
  func reload() { lock.withLock { known.withLock { $0 = nil } } }

  private func load() throws -> [String: [String: String]] {
    guard try onDisk({ try home.disk.exists(path) }) else { return [:] }
    return try ManifestFile.read(path, kind: SchemaCatalogs.kind, on: home.disk) { decoder in
      var catalogs: [String: [String: String]] = [:]
      for _ in 0..<(try decoder.number(UInt32.self)) {
        let catalog = try decoder.text()
        var schemas: [String: String] = [:]
        for _ in 0..<(try decoder.number(UInt32.self)) {
          let schema = try decoder.text()
          schemas[schema] = try decoder.text()
        }
        catalogs[catalog] = schemas
      }
      return catalogs
    }
  }

  /// In alphabetical order.
  package func names() throws -> [String] { try read().keys.sorted() }

  package func exists(_ catalog: String) throws -> Bool { try read()[catalog] != nil }

  /// The names of a catalog's databases, in alphabetical order, and their paths.
  /// - Throws: `.name` when there is no such catalog.
  package func schemas(of catalog: String) throws -> [(name: String, directory: String)] {
    try requiredSchemas(catalog, try read()).sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  /// The path of a database.
  /// - Throws: `.name` when there is no such catalog or schema.
  package func directory(of schema: String, in catalog: String) throws -> String {
    guard let directory = try requiredSchemas(catalog, try read())[schema] else {
      throw KernelError(.name, "The schema \(schema) doesn't exist in the catalog \(catalog).")
    }
    return directory
  }

  /// Whether a schema of some catalog has this name.
  package func hasSchema(_ name: String) throws -> Bool { try read().values.contains { $0[name] != nil } }

  /// The catalog that has a name for a database; nil when none has.
  package func catalog(of directory: String) throws -> String? {
    try read().first { $0.value.values.contains(directory) }?.key
  }

  private func requiredSchemas(
    _ catalog: String, _ catalogs: [String: [String: String]]
  ) throws -> [String: String] {
    guard let schemas = catalogs[catalog] else {
      throw KernelError(.name, "The catalog doesn't exist.\(catalog.isEmpty ? "" : " [\(catalog)]")")
    }
    return schemas
  }

  // MARK: Changes

  private func change(_ body: (inout [String: [String: String]]) throws -> Void) throws {
    try TableTransaction.requireNoStrictOne(toChange: "a catalog")
    try lock.withLock { try changeAlone(body) }
  }

  private func changeAlone(_ body: (inout [String: [String: String]]) throws -> Void) throws {
    let hasLock: Bool = home.isLocked
    var catalogs = try read()
    try body(&catalogs)
    guard !home.isReadOnly else {
      throw KernelError(.immutable, "catalogs cannot be changed: the home directory is only read (--read-only)")
    }
    try onDisk { try home.disk.makeDurableDirectories(try home.open()) }
    // Another process may have changed the file before this one got the lock.
    guard hasLock else { return try changeAlone(body) }
    try home.inventory.noteCreation(of: path)
    var encoder = ByteEncoder()
    encoder.add(UInt32(catalogs.count))
    for (catalog, schemas) in catalogs.sorted(by: { $0.key < $1.key }) {
      encoder.add(catalog)
      encoder.add(UInt32(schemas.count))
      for (schema, directory) in schemas.sorted(by: { $0.key < $1.key }) {
        encoder.add(schema)
        encoder.add(directory)
      }
    }
    do { try home.disk.commit(ManifestFile.framed(encoder.bytes, kind: SchemaCatalogs.kind), to: path) } catch {
      reload()
      throw error
    }
    home.inventory.add(path, of: Self.owner, as: .manifest)
    known.withLock { $0 = catalogs }
  }

  private static func requireName(_ name: String) throws {
    let isWord = name.utf8.allSatisfy {
      $0 == UInt8(ascii: "_") || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0)
        || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0 | 0x20)
    }
    guard let first = name.utf8.first, isWord, (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(first | 0x20) else {
      throw KernelError(.name, "a name begins with a letter and has letters, digits and `_` only, got '\(name)'")
    }
  }

  /// - Throws: `.name` when the catalog exists, or has no valid name.
  package func make(_ catalog: String) throws {
    try AccessGate.require(.create, to: Self.secured(catalog))
    try SchemaCatalogs.requireName(catalog)
    try change { catalogs in
      guard catalogs[catalog] == nil else { throw KernelError(.name, "The catalog \(catalog) already exists.") }
      catalogs[catalog] = [:]
    }
    try AccessGate.noteCreation(of: Self.secured(catalog))
  }

  private static func secured(_ catalog: String) -> SecuredObject { SecuredObject(.catalog, database: catalog) }

  /// The rights to a catalog apply to its databases, so only a manager of a database may put it in or take it out.
  private static func requireManagement(of directory: String) throws {
    try AccessGate.require(.alter, to: SecuredObject(.partitioned, database: directory))
  }

  /// Removes a catalog. Its databases stay.
  package func drop(_ catalog: String) throws {
    try AccessGate.require(.drop, to: Self.secured(catalog))
    try change { catalogs in
      _ = try requiredSchemas(catalog, catalogs)
      catalogs[catalog] = nil
    }
  }

  package func rename(_ catalog: String, to name: String) throws {
    try AccessGate.require(.alter, to: Self.secured(catalog))
    try SchemaCatalogs.requireName(name)
    try change { catalogs in
      let schemas = try requiredSchemas(catalog, catalogs)
      guard catalogs[name] == nil else { throw KernelError(.name, "The catalog \(name) already exists.") }
      catalogs[catalog] = nil
      catalogs[name] = schemas
    }
    try AccessGate.noteRenaming(of: Self.secured(catalog), to: Self.secured(name))
  }

  /// Names a database.
  /// - Throws: `.name` when the name is taken, `.value` when the database has a name.
  package func add(_ schema: String, of directory: String, to catalog: String) throws {
    try Self.requireManagement(of: directory)
    try SchemaCatalogs.requireName(schema)
    try change { catalogs in
      var schemas = try requiredSchemas(catalog, catalogs)
      guard schemas[schema] == nil else {
        throw KernelError(.name, "The schema \(schema) already exists in the catalog \(catalog).")
      }
      if let other = catalogs.first(where: { $0.value.values.contains(directory) })?.key {
        throw KernelError.value("\(directory) is in the catalog \(other) already.")
      }
      schemas[schema] = directory
      catalogs[catalog] = schemas
    }
  }

  /// Removes a name. Its database stays.
  package func remove(_ schema: String, from catalog: String) throws {
    try Self.requireManagement(of: try directory(of: schema, in: catalog))
    try change { $0[catalog]?[schema] = nil }
  }

  package func rename(_ schema: String, in catalog: String, to name: String) throws {
    try SchemaCatalogs.requireName(name)
    let directory = try directory(of: schema, in: catalog)
    try Self.requireManagement(of: directory)
    try change { catalogs in
      guard catalogs[catalog]?[name] == nil else {
        throw KernelError(.name, "The schema \(name) already exists in the catalog \(catalog).")
      }
      catalogs[catalog]?[schema] = nil
      catalogs[catalog]?[name] = directory
    }
  }

  /// Removes the names of a database from the file, before a new database at its path could get them.
  func forget(_ directory: String) throws {
    guard try load().values.contains(where: { $0.values.contains(directory) }) else { return }
    try change { catalogs in
      for catalog in catalogs.keys { catalogs[catalog] = catalogs[catalog]?.filter { $0.value != directory } }
    }
  }
}
