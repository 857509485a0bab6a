import WeirHost
import WeirTables

/// The rules of a session whose scripts are not trusted. A local session has none.
///
///     session.policy = try SessionPolicy(folders: ["exports"], hosts: [], allowsJobs: false, seconds: 2, for: session)
///
/// All clients of a server have the policy of their site, and its accounts decide the rest. A policy of the host
/// program is *restricting*: it also refuses the functions that `Callers` does not open to everyone.
package final class SessionPolicy: Sendable {
  /// Checks every path.
  let disk: any Disk
  /// Also reads the files of modules.
  let moduleDisk: any Disk
  let hosts: OutboundHosts
  package let isRestricting: Bool
  let allowsJobs: Bool
  /// The limit for each call, job and message; nil for none.
  package let seconds: Double?

  /// The policy of the clients of a site.
  init(forClientsOf settings: SiteSettings, on base: any Disk) {
    disk = Self.guarding(base, by: settings.remote.files)
    moduleDisk = disk
    hosts = settings.configuration.outboundHosts
    isRestricting = false
    allowsJobs = true
    seconds = nil
  }

  /// A restricting policy for sessions of the workspace of `session`.
  /// - Throws: `.value` for an invalid host or limit, `.io` for a folder whose path cannot be resolved.
  package init(
    folders: [String], hosts names: [String], allowsJobs: Bool, seconds: Double?, for session: SessionContext
  ) throws {
    guard seconds.map({ $0 > 0 }) != false else { throw KernelError.value("the time limit must be greater than 0") }
    guard let hosts = OutboundHosts(names.joined(separator: ",")) else {
      throw KernelError.value("the hosts of a policy are written `host` or `host:port`")
    }
    let settings: SiteSettings = session.site.settings
    let base: any Disk = session.site.host.disk
    var rules: FileRules = FileRules(refusal: "the policy of this session does not allow this path")
    do {
      for folder in folders { try rules.allow(.all, below: folder, on: base) }
      for case let path? in [settings.directory, settings.persistenceDirectory, settings.offsetDirectory] {
        try rules.protect(path, on: base)
      }
      disk = Self.guarding(base, by: rules)
      for directory in session.modules.directories { try rules.allow(.modules, below: directory, on: base) }
    } catch { throw KernelError(converting: error) }
    moduleDisk = Self.guarding(base, by: rules)
    self.hosts = hosts
    isRestricting = true
    self.allowsJobs = allowsJobs
    self.seconds = seconds
  }

  /// A simulated disk needs no rules.
  private static func guarding(_ disk: any Disk, by rules: FileRules) -> any Disk {
    disk is MemoryDisk ? disk : GuardedDisk(disk, rules)
  }

  static func refusal(to action: String) -> KernelError {
    .noPrivilege("The policy of this session does not allow it to \(action)")
  }
}

extension SessionContext {
  /// The host for the work of scripts. Services that keep files in the home directory use `site.host`.
  package var host: Host {
    guard let policy else { return site.host }
    var host: Host = site.host
    host.disk = policy.disk
    return host
  }

  /// The threads of `host`, without a copy of its other services.
  package var threads: any Threads { site.host.threads }

  var moduleDisk: any Disk { policy?.moduleDisk ?? site.host.disk }

  /// Whether the session has any policy. Setting it gives a session without one that of the site's clients.
  package var isRemote: Bool {
    get { policy != nil }
    set { policy = restriction ?? (newValue ? site.clientPolicy : nil) }
  }

  /// The policy, if it is restricting.
  package var restriction: SessionPolicy? { policy?.isRestricting == true ? policy : nil }

  /// - Throws: `<NoPrivilege>` under a restricting policy.
  package func requireUnrestricted(to action: @autoclosure () -> String) throws {
    if restriction != nil { throw SessionPolicy.refusal(to: action()) }
  }

  /// Checks an action that starts or controls work beside the statement: a job, a subscription or an engine.
  /// - Throws: `<NoPrivilege>` under a policy without `jobs`.
  package func requireJobs(to action: @autoclosure () -> String) throws {
    if policy?.allowsJobs == false { throw SessionPolicy.refusal(to: action() + ", which needs `jobs`") }
  }

  /// - Throws: `.unsupported` for a client of a server, `<NoPrivilege>` under a restricting policy.
  package func requireLocal(_ action: String) throws {
    try requireUnrestricted(to: action)
    if isRemote { throw KernelError.unsupported("a remote session cannot \(action)") }
  }

  /// Runs `body` within the limits that a restricting policy sets on time and on open files.
  package func withinLimits<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    guard restriction != nil else { return try body() }
    return try DescriptorQuota.enforcing { try withTimeLimit(body) }
  }

  /// Inside another such run, only the outer limit counts.
  private func withTimeLimit<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    guard let seconds = policy?.seconds, let timer = cancellation.beginLimit(seconds: seconds, on: site.host) else {
      return try body()
    }
    defer { cancellation.endLimit(timer) }
    do { return try body() } catch { throw explainingExpiry(error) }
  }

  /// Replaces the error of a script whose time is over with an interruption that says so.
  package func explainingExpiry(_ error: any Error) -> any Error {
    guard cancellation.hasExpired, let policy, error is ScriptError || error is KernelError else { return error }
    return ScriptError.interruption(policy.expiryText, causing: error)
  }
}

extension SessionPolicy {
  package var expiryText: String {
    let limit: String = seconds.map { Int(exactly: $0).map(String.init) ?? String($0) } ?? ""
    return "interrupted after the policy's time limit of \(limit) s"
  }
}
