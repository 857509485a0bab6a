import WeirHost
import WeirRuntime

/// The limits of a session that runs the scripts of your users.
///
/// ```swift
/// let restricted = try Session(policy: Policy(folders: ["exports"], timeLimit: .seconds(60)))
/// try restricted.evaluate("sum(1..10)")
/// ```
///
/// Shell commands, `login`, changes of accounts and settings, and stored code are always refused. A policy does not
/// protect the tables of the workspace, so each user needs a workspace. Memory is limited only for the whole process.
public struct Policy: Sendable, Hashable {
  /// The directories below which scripts may read and write files. The data directory is never among them.
  public var folders: [String]
  /// The hosts that scripts may connect to, as `host` or `host:port`.
  public var hosts: [String]
  /// Whether scripts may use jobs, subscriptions and engines. These inherit the policy.
  public var jobs: Bool
  /// The limit for each call, job and message; nil for none. Beyond it, the error has the kind `interrupted`.
  public var timeLimit: Swift.Duration?

  public init(folders: [String] = [], hosts: [String] = [], jobs: Bool = false, timeLimit: Swift.Duration? = nil) {
    self.folders = folders
    self.hosts = hosts
    self.jobs = jobs
    self.timeLimit = timeLimit
  }
}

extension Session {
  /// A session whose scripts obey a policy.
  /// - Parameter workspace: nil for a new one.
  /// - Throws: `WeirError` of kind `value` for an invalid host or time limit, `io` for an invalid folder.
  public convenience init(
    in workspace: Workspace? = nil, policy: Policy, output: @escaping (String) -> Void = { print($0) }
  ) throws {
    self.init(in: workspace ?? Workspace(), output: output)
    try restrict(by: policy)
  }

  /// A session with a policy in the workspace of `other`, with its time zone.
  /// - Throws: as ``init(in:policy:output:)``, and a refusal when `other` has a policy, which cannot be replaced.
  public convenience init(
    beside other: Session, policy: Policy, output: @escaping (String) -> Void = { print($0) }
  ) throws {
    self.init(beside: other, output: output)
    try restrict(by: policy)
  }

  package func restrict(by policy: Policy) throws {
    try run {
      try context.requireUnrestricted(to: "get another policy")
      context.policy = try SessionPolicy(
        folders: policy.folders, hosts: policy.hosts, allowsJobs: policy.jobs,
        seconds: policy.timeLimit.map { $0 / .seconds(1) }, for: context)
    }
  }
}

extension WeirError {
  /// `forbidden-path` when a policy has refused a file, `no-privilege` when a policy or the accounts have refused
  /// something else; nil for other errors.
  public var refusal: String? {
    cause == .forbiddenPath ? "forbidden-path" : cause == .noPrivilege ? "no-privilege" : nil
  }
}
