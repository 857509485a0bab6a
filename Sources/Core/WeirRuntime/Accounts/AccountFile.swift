import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// The file `accounts` of a home: users with salted keys, groups, rights and owners. It is replaced as a whole.
struct AccountFile: Sendable {
  /// Kept, so that the site finds this catalog again and shares its lock of the home.
  private let databases: DatabaseCatalog
  private var home: DatabaseHome { databases.home }

  static let owner = "the accounts"
  private static let mark: FormatMark = "weiracc2"
  /// The format whose keys lack their number of rounds.
  private static let firstMark: FormatMark = "weiracc1"

  init(besides databases: DatabaseCatalog) { self.databases = databases }

  var path: String { FilePath.join(home.directory, "accounts") }

  /// - Throws: `.io` for a file that is damaged, unreadable or of a newer version.
  func read() throws -> AccountSet {
    guard try onDisk({ try home.disk.exists(path) }) else { return AccountSet() }
    let isFirst = try onDisk { try home.disk.contents(of: path) }.starts(with: Self.firstMark.bytes)
    return try ManifestFile.read(path, kind: isFirst ? Self.firstMark : Self.mark, on: home.disk) { decoder in
      var accounts = AccountSet()
      accounts.users = try decoder.entries { try Account(&$0, hasRounds: !isFirst) }
      accounts.groups = try decoder.entries { try Rights(&$0) }
      accounts.owners = try decoder.entries { try $0.text() }
      // The format has a list of granted databases, which has no effect.
      _ = try decoder.nameSet()
      accounts.grantedTables = try decoder.nameSet()
      return accounts
    }
  }

  /// Returns when the accounts are durable. In a home that is only read, changes end with the process.
  /// - Throws: `.io`
  func write(_ accounts: AccountSet) throws {
    guard !home.isReadOnly else { return }
    try onDisk { try home.disk.makeDurableDirectories(try home.open()) }
    var encoder = ByteEncoder()
    encoder.add(entries: accounts.users) { $1.encode(into: &$0) }
    encoder.add(entries: accounts.groups) { $1.encode(into: &$0) }
    encoder.add(entries: accounts.owners) { $0.add($1) }
    encoder.add(names: [])
    encoder.add(names: accounts.grantedTables)
    // The keys let a reader try passwords against them. The draft passes its permissions on to the file.
    _ = try onDisk { try home.disk.open(try home.disk.followingLinks(path) + ".tmp", .ownerOnly) }
    try home.inventory.noteCreation(of: path)
    try ManifestFile.replace(path, kind: Self.mark, with: encoder.bytes, on: home.disk)
    home.inventory.add(path, of: Self.owner, as: .presence)
  }
}

extension Account {
  fileprivate init(_ decoder: inout ByteDecoder, hasRounds: Bool) throws {
    self.init()
    credential = try decoder.credential(hasRounds: hasRounds)
    declaredCredential = try decoder.credential(hasRounds: hasRounds)
    isBuiltIn = try decoder.number(UInt8.self) != 0
    isAdmin = try decoder.number(UInt8.self) != 0
    isLocked = try decoder.number(UInt8.self) != 0
    seesSystem = try decoder.number(UInt8.self) != 0
    created = try decoder.number(Int64.self)
    groups = try decoder.nameSet()
    rights = try Rights(&decoder)
  }

  fileprivate func encode(into encoder: inout ByteEncoder) {
    encoder.add(credential: credential)
    encoder.add(credential: declaredCredential)
    for flag in [isBuiltIn, isAdmin, isLocked, seesSystem] { encoder.add(UInt8(flag ? 1 : 0)) }
    encoder.add(created)
    encoder.add(names: groups)
    rights.encode(into: &encoder)
  }
}

extension Rights {
  fileprivate init(_ decoder: inout ByteDecoder) throws {
    self.init()
    general = try decoder.entries { decoder in
      let place = decoder.next
      guard let state = RightState(rawValue: try decoder.text()) else { throw place.newer("an unknown kind of right") }
      return state
    }
    allowed = try decoder.entries { try $0.nameSet() }
    denied = try decoder.entries { try $0.nameSet() }
    limits = try decoder.entries { Double(bitPattern: try $0.number(UInt64.self)) }
  }

  fileprivate func encode(into encoder: inout ByteEncoder) {
    encoder.add(entries: general) { $0.add($1.rawValue) }
    encoder.add(entries: allowed) { $0.add(names: $1) }
    encoder.add(entries: denied) { $0.add(names: $1) }
    encoder.add(entries: limits) { $0.add($1.bitPattern) }
  }
}

extension ByteEncoder {
  fileprivate mutating func add<Value>(entries: [String: Value], _ addValue: (inout ByteEncoder, Value) -> Void) {
    add(UInt32(entries.count))
    for (key, value) in entries.sorted(by: { $0.key < $1.key }) {
      add(key)
      addValue(&self, value)
    }
  }

  fileprivate mutating func add(names: Set<String>) {
    add(UInt32(names.count))
    for name in names.sorted() { add(name) }
  }

  /// A plain password is never written.
  fileprivate mutating func add(credential: Credential?) {
    guard case .salted(let keys)? = credential else { return add(UInt8(0)) }
    add(UInt8(1))
    add(UInt32(keys.rounds))
    for part in [keys.salt, keys.storedKey, keys.serverKey] {
      add(UInt8(part.count))
      add(part)
    }
  }
}

extension ByteDecoder {
  fileprivate mutating func entries<Value>(_ value: (inout ByteDecoder) throws -> Value) throws -> [String: Value] {
    var entries: [String: Value] = [:]
    for _ in 0..<(try number(UInt32.self)) {
      let key = try text()
      entries[key] = try value(&self)
    }
    return entries
  }

  fileprivate mutating func nameSet() throws -> Set<String> {
    var names: Set<String> = []
    for _ in 0..<(try number(UInt32.self)) { names.insert(try text()) }
    return names
  }

  fileprivate mutating func credential(hasRounds: Bool) throws -> Credential? {
    guard try number(UInt8.self) != 0 else { return nil }
    let rounds = hasRounds ? Int(try number(UInt32.self)) : SaltedKeys.leastRounds
    return .salted(
      SaltedKeys(salt: try shortBytes(), rounds: rounds, storedKey: try shortBytes(), serverKey: try shortBytes()))
  }

  private mutating func shortBytes() throws -> [UInt8] {
    let count = Int(try number(UInt8.self))
    return Array(try run(count))
  }
}
