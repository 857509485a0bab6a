import WeirRuntime

/// A session for `async` code. Its scripts run one after the other, on a thread of their own.
///
/// ```swift
/// let shared = AsyncSession()
/// let total = try await shared.query("sum(1..\(10))", as: Int.self)
/// ```
///
/// Cancelling a task stops its script, or keeps it from starting. The call then throws `CancellationError`. The
/// statements that had ended keep their effects.
public final class AsyncSession: Sendable {
  private let queue: SessionQueue
  private let origin: RowOrigin

  /// - Parameters:
  ///   - workspace: nil for a new one.
  ///   - output: called for each `print` of a script, on its thread.
  public init(in workspace: Workspace? = nil, output: @escaping @Sendable (String) -> Void = { print($0) }) {
    let session = workspace.map { Session(in: $0, output: output) } ?? Session(output: output)
    origin = session.context.rowOrigin
    queue = SessionQueue(session)
  }

  /// A session whose scripts obey a policy: see ``Session/init(in:policy:output:)``. For the time limit, the body of
  /// ``withSession(_:)`` is one call.
  public init(
    in workspace: Workspace? = nil, policy: Policy, output: @escaping @Sendable (String) -> Void = { print($0) }
  ) throws {
    let session = try Session(in: workspace, policy: policy, output: output)
    origin = session.context.rowOrigin
    queue = SessionQueue(session)
  }

  deinit { queue.release() }

  /// Runs `body` with the session, while no other call does. The session must not leave `body`.
  /// - Throws: what `body` throws; `CancellationError`; `WeirError` of kind `runtime` when the session is closed.
  public func withSession<Output: Sendable>(
    _ body: @escaping @Sendable (Session) throws -> Output
  ) async throws -> Output {
    try await RowFeed.waiting(for: origin) { try await queue.perform(body) }
  }

  /// See ``Session/execute(_:timeLimit:)``.
  @discardableResult
  public func execute(_ script: Script, timeLimit: Duration? = nil) async throws -> SendableValue? {
    try await withSession { try $0.execute(script, timeLimit: timeLimit).map(SendableValue.init) }
  }

  /// See ``Session/query(_:timeLimit:)``.
  public func query(_ script: Script, timeLimit: Duration? = nil) async throws -> Rows {
    try await withSession { try $0.query(script, timeLimit: timeLimit) }
  }

  /// See ``Session/query(_:as:timeLimit:)``.
  public func query<Record: Decodable & Sendable>(
    _ script: Script, as type: Record.Type, timeLimit: Duration? = nil
  ) async throws -> [Record] {
    try await withSession { try $0.query(script, as: Record.self, timeLimit: timeLimit) }
  }

  /// See ``Session/append(_:to:)``.
  public func append(_ records: some Sequence<some Encodable & Sendable> & Sendable, to table: String) async throws {
    try await withSession { try $0.append(records, to: table) }
  }

  /// See ``Session/prepare(_:name:)``.
  public func prepare(_ text: String, name: String = "script") async throws -> AsyncPreparedScript {
    try await withSession { AsyncPreparedScript(try $0.prepare(text, name: name).unit, self) }
  }

  /// See ``Session/subscribe(to:from:capacity:node:)``.
  public func subscribe(
    to table: String, from start: RowBatches.Start = .next, capacity: Int = RowBatches.defaultCapacity,
    node: String? = nil
  ) async throws -> RowBatches {
    let batches = try await withSession {
      try $0.subscribe(to: table, from: start, capacity: capacity, node: node, isBlocking: false)
    }
    batches.lease.feed.adopt()
    return batches
  }

  /// Stops the running script, refuses the waiting calls, and ends the session: see ``Session/close()``.
  public func close() async { await queue.close() }
}

/// A ``PreparedScript`` of an ``AsyncSession``.
///
/// ```swift
/// let double = try await shared.prepare("2 * $x")
/// let answer = try await double.query(named: ["x": 21]).decode(Int.self)
/// ```
public struct AsyncPreparedScript: @unchecked Sendable {
  // Unchecked: the unit runs only in the turns of its session.
  private let unit: PreparedUnit
  private let session: AsyncSession

  fileprivate init(_ unit: PreparedUnit, _ session: AsyncSession) {
    self.unit = unit
    self.session = session
  }

  /// See ``PreparedScript/execute(_:named:)``.
  @discardableResult
  public func execute(_ values: any Bindable..., named: [String: any Bindable] = [:]) async throws -> SendableValue? {
    try await session.withSession {
      try PreparedScript(unit: unit, session: $0).execute(values: values, named: named).map(SendableValue.init)
    }
  }

  /// See ``PreparedScript/query(_:named:)``.
  public func query(_ values: any Bindable..., named: [String: any Bindable] = [:]) async throws -> Rows {
    try await session.withSession { try PreparedScript(unit: unit, session: $0).query(values: values, named: named) }
  }
}
