import WeirHost

/// A session of a client, which appends and reads, one call at a time, and asks again where it gets no answer.
struct SimulatedClient {
  /// Nil before one is opened, and after it has expired.
  var session: Int?
  var sequence = 0
  /// When the next call is to begin. An outage delays calls, but they all come.
  var nextCall: Int64
  /// The server that it believes to lead.
  var server: NodeID
  /// The leader that a server has named.
  var hint: NodeID?
  /// The call that it waits for.
  var call: Int?
}

/// A question to the group, and to which server this copy of it goes.
struct SimulatedCall {
  enum Operation { case open, append(number: Int), read }

  let client: Int
  let operation: Operation
  let session: Int
  let sequence: Int
  var server: NodeID
  /// The length of the list that some client had seen when the question was first asked.
  let lengthBefore: Int
  /// How often the question was asked again.
  var repetitions = 0

  var content: LogEntry.Content {
    if case .append(let number) = operation {
      return .command(session: session, sequence: sequence, ListMachine.command(number))
    }
    return .openSession
  }
}

struct SimulatedReply {
  enum Outcome {
    case opened(Int)
    case appended(offset: Int)
    case read(length: Int)
    case expired
    /// To be asked again, there or anywhere.
    case tryAgain(NodeID?)
  }

  let call: Int
  let outcome: Outcome
}
