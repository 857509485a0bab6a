import NIOCore
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables
import WeirWire

/// The options of `weir serve` that concern the network and security.
package struct ServerOptions: Sendable {
  package var address = "127.0.0.1"
  /// Nil for a closed port.
  package var port: Int? = 8848
  package var restPort: Int? = 6041
  /// The access keys of the Tablestore endpoint; nil for no endpoint.
  package var tablestoreKeyFile: String?
  package var tablestorePort: Int? = 8085
  package var passwordFile: String?
  package var certificateFile: String?
  package var keyFile: String?
  /// The configuration of a search cluster that starts with the server.
  package var searchFolder: String?
  package var logsRequests = false
  package var requiresGrants = false
  package var ignoresAccounts = false
  /// Whether an address beyond the loopback interface may be served without TLS.
  package var allowsPlainText = false
  package var allowedDirectories: [String] = []
  package var origins: Set<String> = []
  package var limits = ServerLimits()

  package init() {}

  /// - Throws: `.value` for an invalid value.
  package mutating func set(_ name: String, to value: String) throws {
    func invalid(_ expected: String) -> KernelError { .value("'\(name)' takes \(expected), not '\(value)'") }
    func portNumber() throws -> Int? {
      guard value != "off" else { return nil }
      guard let port = UInt16(value) else { throw invalid("a number from 0 to 65535 or 'off'") }
      return Int(port)
    }
    func count() throws -> Int {
      guard let count = Int(value), count > 0 else { throw invalid("a positive whole number") }
      return count
    }
    switch name {
    case "--bind":
      address = value == "localhost" ? "127.0.0.1" : value
      guard (try? SocketAddress(ipAddress: address, port: 0)) != nil else { throw invalid("a numeric IP address") }
    case "--port": port = try portNumber()
    case "--rest-port": restPort = try portNumber()
    case "--tablestore-keys": tablestoreKeyFile = value
    case "--tablestore-port": tablestorePort = try portNumber()
    case "--password-file":
      passwordFile = value
      limits.requiresLogin = true
      limits.admitsOtherAccounts = true
    case "--log-requests": logsRequests = true
    case "--require-grants": requiresGrants = true
    case "--ignore-accounts": ignoresAccounts = true
    case "--no-tls": allowsPlainText = true
    case "--tls-cert": certificateFile = value
    case "--tls-key": keyFile = value
    case "--search": searchFolder = value
    case "--allow-files": allowedDirectories.append(value)
    case "--allow-origin": origins.insert(value)
    case "--time-limit":
      guard let seconds = Double(value), seconds > 0, seconds <= 1e9 else { throw invalid("a positive number") }
      limits.timeLimit = seconds
    case "--max-request-bytes": limits.requestBytes = try count()
    case "--max-connections": limits.connections = try count()
    default: throw KernelError.value("a server has no option '\(name)'")
    }
  }

  package var isLoopback: Bool { BrowserPolicy.isLoopback(address) }

  package var browsers: BrowserPolicy { BrowserPolicy(origins: origins, requiresLoopbackHost: passwordFile == nil) }

  /// The reason why the server must not listen on `address`; nil when it may.
  /// - Parameter password: nil without a password file.
  package func bindingRefusal(password: String?) -> String? {
    guard !isLoopback else { return nil }
    guard let password else { return "'--bind \(address)' is not a loopback address, so it needs --password-file" }
    guard !password.isEmpty, !RemoteLogins.defaultPasswords.values.contains(password) else {
      return "'--bind \(address)' is not a loopback address, so the password must not be empty or a default one"
    }
    guard certificateFile == nil, !allowsPlainText else { return nil }
    return "'--bind \(address)' is not a loopback address, so it needs --tls-cert and --tls-key; "
      + "with --no-tls, passwords and data travel in the clear"
  }

  /// Sets how the site keeps its accounts, and which tables they may use without a grant.
  package func configureAccounts(in settings: inout RemoteSettings) {
    settings.hashing = ScramHashing()
    settings.requiresGrants = requiresGrants
  }

  /// The first line of the password file.
  package func readPassword(on disk: any Disk) throws -> String? {
    guard let passwordFile else { return nil }
    var bytes = try disk.contents(of: passwordFile)
    if DecodedText.wideEncoding(of: bytes) != nil { bytes = Array(try disk.text(of: passwordFile).utf8) }
    var line = bytes.prefix { $0 != UInt8(ascii: "\n") }
    if line.last == UInt8(ascii: "\r") { line.removeLast() }
    if line.starts(with: [0xEF, 0xBB, 0xBF]) { line.removeFirst(3) }
    guard let password = String(validating: line, as: UTF8.self) else {
      throw KernelError(.io, "the first line of '\(passwordFile)' is not UTF-8")
    }
    return password
  }

  /// Nil without a certificate and a key.
  package func tlsContext(on disk: any Disk) throws -> TLSContext? {
    guard let certificateFile, let keyFile else { return nil }
    return try TLSContext(certificateFile: certificateFile, keyFile: keyFile, on: disk)
  }

  /// The files that remote sessions may use.
  /// - Throws: when a directory of `--allow-files` is missing.
  package func fileRules(
    _ site: SiteSettings, modules: [String], opensWorkingDirectory: Bool = true, on disk: any Disk
  ) throws -> FileRules {
    var rules = FileRules()
    for directory in allowedDirectories {
      guard try disk.status(of: directory)?.kind == .directory else {
        throw KernelError(.io, "--allow-files: '\(directory)' is not a directory")
      }
      try rules.allow(.all, below: directory, on: disk)
    }
    // A user without a home directory has none to compare with.
    if opensWorkingDirectory, allowedDirectories.isEmpty, passwordFile == nil,
      case let working = try disk.canonical("."), working != "/", working != (try? disk.canonical("~"))
    {
      try rules.allow(.visibleFiles, below: working, on: disk)
    }
    for directory in modules { try rules.allow(.modules, below: directory, on: disk) }
    let secrets = [passwordFile, keyFile, certificateFile, tablestoreKeyFile]
    for case let path? in secrets + [site.directory, site.persistenceDirectory, site.offsetDirectory] {
      try rules.protect(path, on: disk)
    }
    // A copy of a data directory has all tables, and the keys of all passwords.
    rules.protectDirectories(with: BackupFolder.ownName + "/source") {
      Principal.current?.isAdministrator ?? !AccessGate.isActive
    }
    return rules
  }
}
