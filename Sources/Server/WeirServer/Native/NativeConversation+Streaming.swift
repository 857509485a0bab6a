import WeirCluster
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables
import WeirWire

// Subscriptions of clients. After `publishTable` a connection carries only the messages of its subscription.
extension NativeConversation {
  /// The function that subscribes this connection. It is not in the catalog, because a script cannot call it.
  func publishTable(_ request: WireRequest) -> Function {
    if let function = publishQuery(request) { return function }
    let takesMessages = request.wantsAnswer && (transport.isWebSocket || request.flags.contains(.streaming))
    // The function is called on this thread, and does not outlive the request.
    nonisolated(unsafe) let conversation = self
    let signature = "publishTable(host, port, tableName, [actionName], [offset=-1], [filter], [allowExists], others...)"
    return BuiltinFunction(
      Builtin(signature) { call in
        if let text = conversation.transport.filter {
          conversation.condition = try SubscriberCondition(text, in: call.session)
        }
        guard try call.int(1) == 0, takesMessages else {
          throw KernelError.unsupported("publishTable: the server does not connect back to subscribers; use port 0")
        }
        let (publication, sites) = try Publication.ofMember(
          call, for: conversation.session.peer, takesFollower: conversation.javaTopic != nil)
        conversation.publication = publication
        conversation.firstTopics = conversation.schemaTopics(of: publication, for: request)
        let names = try StringVector(publication.columnNames)
        // Given several sites, the Java client forgets its offset and refuses a leader that it has had before.
        guard let sites, conversation.javaTopic == nil else { return .vector(names) }
        let answer = AnyVector(capacity: 2)
        answer.push(.vector(names))
        answer.push(.vector(try StringVector(sites)))
        return .vector(answer)
      })
  }

  /// Sends the schema and then rows, until the subscription or the connection ends.
  func stream(_ publication: Publication, decimalsAsDoubles: Bool) throws {
    func send(_ message: borrowing Cell, offset: Int = -1, topics: String? = nil) throws {
      try awaitNode()
      try WireAnswer.write(
        message: message, topic: topics ?? javaTopic ?? publication.topic, offset: offset,
        sentMilliseconds: session.context.host.clock.wallNanoseconds() / 1_000_000,
        decimalsAsDoubles: decimalsAsDoubles,
        to: writer)
    }
    transport.dropInput()
    let stop = { [session] in
      publication.end(because: "The connection is closed.")
      session.close()
    }
    try transport.stopping(onClose: stop) {
      try send(try publication.schema(), topics: firstTopics)
      awaitJavaQueue()
      var repetitions = isJavaSubscriber ? Self.schemaRepetitionMilliseconds.map { Deadline(milliseconds: $0) } : []
      while true {
        if let deadline = repetitions.first, deadline.isOver || !publication.awaitRows(until: deadline) {
          repetitions.removeFirst()
          try send(try publication.schema(), topics: firstTopics)
          continue
        }
        let next: (message: EmbeddedValue, offset: Int)?
        do { next = try nextMessage(of: publication) } catch {
          // Clients look for the new leader when the connection closes, and give up after an error message.
          guard !publication.isWithdrawn else { return }
          let error = ScriptError.list(error)[0]
          if transport.isWebSocket { return try send(.string("error.\(error.kind.rawValue): \(error)")) }
          return report(error, ending: publication.topic)
        }
        if let next { try send(next.message.cell, offset: next.offset) }
      }
    }
  }

  /// The times at which the Java client gets the schema again.
  ///
  /// After subscribing anew, that client marks the topic as unconfirmed until a schema arrives. If the first schema is
  /// faster than the mark, the client subscribes once more after three seconds, and then gets each row twice.
  private static let schemaRepetitionMilliseconds = [500, 2000]

  /// Holds back the first rows for the Java client, which starts its reader before it has made the queue for them.
  func awaitJavaQueue() {
    if isJavaSubscriber { session.context.host.clock.sleep(nanoseconds: 30_000_000) }
  }

  /// Tells the operator why a subscription has ended. Clients on TCP cannot be told: they take a string for a broken
  /// protocol, and would never subscribe again.
  func report(_ error: ScriptError, ending topic: String) {
    guard !transport.isGone else { return }
    let notice = "weir: the subscription \(topic) of a client has ended: \(error)"
    port.server.site.settings.notify(ControlCharacters.escaped(notice))
  }

  /// - Returns: nil when the filter has let no rows pass.
  private func nextMessage(of publication: Publication) throws -> (message: EmbeddedValue, offset: Int)? {
    let rows = try publication.nextRows()
    let passed = try session.perform {
      try publication.message(of: rows, where: condition, takesTables: transport.isWebSocket, in: $0)
    }
    guard let message = passed else { return nil }
    try WireEncoder.check(message.cell, isInColumn: true)
    return (message, rows.lastOffset)
  }
}
