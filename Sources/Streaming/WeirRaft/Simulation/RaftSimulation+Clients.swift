/// The clients of a simulation: their calls, and retries after missing answers.
extension RaftSimulation {
  mutating func addClient(_ client: Int) {
    let start = plan.raft.electionTimeout + Int64(clientRandom.next(below: UInt64(plan.callInterval)))
    clients.append(SimulatedClient(nextCall: start, server: client % plan.serverCount))
    queue.add(.nextCall(client: client), at: start)
  }

  // MARK: Calls

  mutating func beginCall(of client: Int) {
    guard clients[client].call == nil, time < plan.duration - plan.raft.electionTimeout * 10 else { return }
    let operation = nextOperation(of: client)
    call(
      SimulatedCall(
        client: client, operation: operation, session: clients[client].session ?? 0,
        sequence: clients[client].sequence, server: server(for: operation, client), lengthBefore: history.seenLength))
  }

  private mutating func nextOperation(of client: Int) -> SimulatedCall.Operation {
    guard clients[client].session != nil else { return .open }
    if clientRandom.next(below: SimulationPlan.callsPerRead) == 0 { return .read }
    clients[client].sequence += 1
    nextNumber += 1
    return .append(number: nextNumber)
  }

  /// Any server answers reads.
  private mutating func server(for operation: SimulatedCall.Operation, _ client: Int) -> NodeID {
    if case .read = operation, clientRandom.next(below: 3) == 0 { return anyServer() }
    return clients[client].server
  }

  private mutating func anyServer() -> NodeID { Int(clientRandom.next(below: UInt64(servers.count))) }

  private mutating func call(_ call: SimulatedCall) {
    let number = calls.count
    calls.append(call)
    clients[call.client].call = number
    if let delay = network.delay() { queue.add(.request(call: number), at: time + delay) }
    // Each repetition of an append is one more entry: without longer and longer pauses a slow group would have nothing
    // else to do.
    let isRead = if case .read = call.operation { true } else { false }
    let patience = (plan.raft.electionTimeout / 2) << Int64(isRead ? 0 : min(call.repetitions, 3))
    queue.add(.callTimeout(number), at: time + patience)
  }

  /// The same question once more, to the server that is said to lead, or to the next one.
  mutating func askAgain(_ number: Int) {
    var call = calls[number]
    guard clients[call.client].call == number else { return }
    call.repetitions += 1
    // Servers that have left the group may name each other for ever. Only chance breaks every circle.
    let leader = clientRandom.next(below: 3) == 0 ? anyServer() : clients[call.client].hint
    call.server = leader ?? (call.server + 1) % servers.count
    (clients[call.client].server, clients[call.client].hint) = (call.server, nil)
    self.call(call)
  }

  /// Adds the attempts of a client's present call to the trace, with their replies.
  func noteAttempts(of client: Int) {
    guard trace != nil, let last = clients[client].call else { return }
    for number in calls.indices.filter({ calls[$0].client == client }).suffix(calls[last].repetitions + 1) {
      let reply = replies.first { $0.call == number }.map { "\($0.outcome)" } ?? "no reply"
      note("client \(client) asked server \(calls[number].server) to \(calls[number].operation): \(reply)")
    }
  }

  // MARK: Servers

  /// A request reaches its server.
  mutating func receive(_ number: Int) {
    let call = calls[number]
    if case .read = call.operation { return step(call.server, .read(ticket: number, .lease)) }
    step(call.server, .propose(call.content, ticket: number))
  }

  package mutating func takeRead(_ ticket: Int, _ index: LogIndex?, on id: NodeID) {
    reply(to: ticket, index == nil ? .tryAgain(nil) : .read(length: states[id].machine.count))
  }

  package mutating func takeProposal(_ call: Int, _ outcome: ProposalOutcome, on id: NodeID) {
    guard call >= 0 else { return }
    switch outcome {
    case .appended(let index, let term): servers[id].waiting.append((index, term, call))
    case .notLeader(let leader): reply(to: call, .tryAgain(leader))
    default: reply(to: call, .tryAgain(nil))
    }
  }

  /// Another leader's entry in the place of a call's own means that the call has failed.
  mutating func answerCalls(
    on id: NodeID, _ index: LogIndex, _ term: Term, _ outcome: ReplicatedState<ListMachine>.Outcome
  ) {
    let due = servers[id].waiting.filter { $0.index <= index }
    guard !due.isEmpty else { return }
    servers[id].waiting.removeAll { $0.index <= index }
    for entry in due {
      reply(to: entry.call, (entry.index, entry.term) == (index, term) ? answer(outcome) : .tryAgain(nil))
    }
  }

  private func answer(_ outcome: ReplicatedState<ListMachine>.Outcome) -> SimulatedReply.Outcome {
    switch outcome {
    case .result(let bytes): .appended(offset: ListMachine.number(in: bytes))
    case .sessionOpened(let session): .opened(session)
    case .sessionExpired: .expired
    case .outOfOrder, .none: .tryAgain(nil)
    }
  }

  mutating func reply(to call: Int, _ outcome: SimulatedReply.Outcome) {
    replies.append(SimulatedReply(call: call, outcome: outcome))
    if let delay = network.delay() { queue.add(.reply(replies.count - 1), at: time + delay) }
  }

  // MARK: Answers

  mutating func receive(_ reply: SimulatedReply) {
    let call = calls[reply.call]
    guard clients[call.client].call == reply.call else { return }
    switch reply.outcome {
    case .tryAgain(let server):
      clients[call.client].hint = server
      let pause = plan.raft.heartbeatInterval / (server == nil ? 1 : 10)
      return queue.add(.callTimeout(reply.call), at: time + pause)
    case .opened(let session): (clients[call.client].session, clients[call.client].sequence) = (session, 0)
    case .expired: clients[call.client].session = nil
    case .appended, .read: break
    }
    if let violation = history.finish(call, reply.outcome) { fail("client \(call.client): \(violation)") }
    clients[call.client].call = nil
    clients[call.client].nextCall += Int64(clientRandom.next(below: UInt64(plan.callInterval) * 2))
    queue.add(.nextCall(client: call.client), at: max(time, clients[call.client].nextCall))
  }
}
