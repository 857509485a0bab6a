import WeirHost
import WeirTables

/// A connection to a site. It is called like a function: `conn(f, x)` runs `f(x)` in a session there, `conn("text")`
/// runs a script.
package final class Connection: Function, @unchecked Sendable {
  // Unchecked: the session at another site runs one call at a time. One beside the session that made the connection is
  // used by that session alone.
  /// As it was named.
  package let address: String
  private let remote: SessionContext
  private let output: ConnectionOutput
  /// Whether the other session works for the one that made the connection, and stops with it.
  private let isBeside: Bool
  /// Held during a call: the threads of `peach` share a connection.
  private let callLock = RecursiveLock()

  /// - Parameter address: `host:port`, or the alias of a node.
  /// - Throws: `.io` for an address other than this process and the nodes of its cluster.
  package convenience init(to address: String, from session: SessionContext) throws {
    let output = ConnectionOutput()
    if session.site.names.contains(address) {
      self.init(to: address, SessionFactory.isolatedHelper(of: session, output: output), output, isBeside: true)
      return
    }
    try session.requireUnrestricted(to: "connect to `\(address)`")
    if let remote = try session.site.network?.makeSession(at: address, for: session, output: output) {
      self.init(to: address, remote, output)
    } else {
      let names = session.site.names.sorted() + (session.site.network?.nodeNames ?? [])
      throw KernelError(
        .io,
        "there is no connection to `\(address)`: only this process can be reached, as \(names.joined(separator: ", "))",
        hint: "`xdb(host, port)` connects to another process")
    }
  }

  /// A connection to one session, whose variables stay from call to call.
  /// - Parameter output: of that session.
  package init(
    to address: String, _ remote: SessionContext, _ output: ConnectionOutput, isBeside: Bool = false
  ) {
    (self.address, self.remote, self.output, self.isBeside) = (address, remote, output, isBeside)
    super.init(name: "Conn[\(address)]", parameters: Connection.callParameters, isAggregate: false)
  }

  static let callParameters = FunctionParameters([
    FunctionParameter(name: "func"), FunctionParameter(name: "args", isOptional: true, isVariadic: true),
  ])

  /// Logs in at the other end. A local session needs no login, so its password is not checked.
  package func logIn(as user: String, password: String, from session: SessionContext) throws {
    guard session.isRemote else { return }
    try remote.logIn(user, password: password)
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell {
    guard !isBeside else { return try run(call) }
    do {
      return try callLock.withLock {
        try remote.site.serve(remote, for: call.session.cancellation) { try run(call) }.detached()
      }
    } catch {
      // The other site has the source of the error's place.
      var error = ScriptError.list(error)[0]
      (error.span, error.notes) = (.none, [])
      throw error
    }
  }

  private func run(_ call: borrowing Call) throws -> Cell {
    if let text = call[0].stringValue, call.count == 1 || remote.function(named: text) == nil {
      guard call.count == 1 else { throw KernelError(.name, "there is no function `\(text)` at the other end") }
      return try output.capturing { try remote.run(text, name: "remote") }
    }
    let slab = ArgumentSlab(count: call.count)
    try remote.receive(Definitions(of: call.session))
    for index in 0..<call.count {
      let argument = try Parcel(call[index]).unpack(in: remote)
      slab[index] = remote.site === call.session.site ? argument : try argument.detached()
    }
    let named = slab[0].stringValue.flatMap { remote.function(named: $0) }
    guard let function = named ?? slab[0].function else {
      throw KernelError.type("a connection runs a function or a script, got \(ValueDescription.short(slab[0]))")
    }
    let result = function.answer(try remote.callFromOutside(function, slab.cells + 1, count: slab.count - 1))
    if result.isNothing || result.isMissing { return result }
    return try Parcel(result).unpack(in: call.session)
  }
}

extension Cell {
  /// What arrives at another site: a table as a copy of its rows.
  fileprivate consuming func detached() throws -> Cell {
    guard let table else { return self }
    let rows = try table.allRows(upTo: table.memorySnapshot)
    return .table(try Table(names: rows.names, columns: rows.columns.map { $0.sharingHeader() }))
  }
}

/// Keeps the last value that the script in the other session showed: the result of the call, which shows nothing where
/// the script did not.
package final class ConnectionOutput: OutputSink {
  private var last = EmbeddedValue(.nothing)
  private let print: (String) -> Void

  /// - Parameter print: gets what the script prints.
  package init(print: @escaping (String) -> Void = { _ in }) { self.print = print }

  package func show(_ value: borrowing Cell, in session: SessionContext) {
    last = EmbeddedValue(value.copiedForAssignment())
  }
  package func print(_ text: String, value: borrowing Cell, in session: SessionContext) { print(text) }

  fileprivate func capturing(_ body: () throws -> Void) rethrows -> Cell {
    last = EmbeddedValue(.nothing)
    try body()
    return last.cell.copy()
  }
}
