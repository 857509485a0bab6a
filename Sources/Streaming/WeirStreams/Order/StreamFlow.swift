import WeirRuntime
import WeirTables

/// The ways of rows through the subscriptions, lanes and engines of a site, as far as their definitions show them.
///
///     let flow = StreamFlow(hub, session)
///     let joins = flow.reached(from: [flow.part(subscription)]).filter { $0.join != nil }
///
/// A function counts as writing to all engines and shared tables that its text names. Used without the hub's monitor.
final class StreamFlow {
  /// A subscription, a lane, an engine, an input of a join or an inlet of a `CopyMerger`.
  final class Part {
    let object: AnyObject
    /// The sides of a join that it stands for; empty for any other part, and for the join itself.
    let inputs: JoinOrder.Inputs
    /// Nil until they are asked for.
    fileprivate var receivers: [Part]?
    /// The number of the last search that has found it.
    fileprivate var search: Int = 0

    fileprivate init(_ object: AnyObject, _ inputs: JoinOrder.Inputs) {
      self.object = object
      self.inputs = inputs
    }

    var engine: StreamEngine? { object as? StreamEngine }
    /// The engine, if this is an input of an `OrderedJoin`.
    var join: StreamEngine? { inputs.isEmpty ? nil : engine }
    /// Whether rows wait here for another thread.
    var isQueue: Bool { object is Subscription || object is DispatchLane }
  }

  private let hub: StreamHub
  private let session: SessionContext
  private var parts: [Int: Part] = [:]
  private var searchCount: Int = 0

  init(_ hub: StreamHub, _ session: SessionContext) {
    self.hub = hub
    self.session = session
  }

  deinit { for part in parts.values { part.receivers = nil } }

  func part(_ object: AnyObject, inputs: JoinOrder.Inputs = []) -> Part {
    // Addresses are aligned, so their last bits are free.
    let key: Int = Int(bitPattern: ObjectIdentifier(object)) | inputs.rawValue
    let part: Part = parts[key] ?? Part(object, inputs)
    parts[key] = part
    return part
  }

  /// The parts that get rows from some others. Each comes after those that feed it, unless they form a cycle.
  /// - Parameter passesQueues: false to find only the parts that get the rows on the same thread, and the next queues.
  func reached(from starts: [Part], passesQueues: Bool = true) -> [Part] {
    searchCount += 1
    var found: [Part] = []
    var stack: [(part: Part, isDone: Bool)] = starts.flatMap(receivers).map { ($0, false) }
    while let (part, isDone) = stack.popLast() {
      if isDone { found.append(part) }
      guard part.search != searchCount else { continue }
      part.search = searchCount
      stack.append((part, true))
      if passesQueues || !part.isQueue { for next in receivers(of: part) { stack.append((next, false)) } }
    }
    return found.reversed()
  }

  /// The members of a result of `reached` that pass rows on to one of them.
  func feeders(of target: Part, among all: [Part]) -> [Part] {
    searchCount += 1
    target.search = searchCount
    for part in all.reversed() where receivers(of: part).contains(where: { $0.search == searchCount }) {
      part.search = searchCount
    }
    return all.filter { $0.search == searchCount && $0 !== target }
  }

  /// The subscriptions whose tables no engine and no handler writes.
  func roots() -> [Part] {
    let subscriptions: [Part] = hub.monitor.withLock { hub.subscriptions }.map { part($0) }
    let engines: [Part] = EngineBoard.of(session).all.map { part($0) }
    _ = reached(from: subscriptions + engines)
    return subscriptions.filter { $0.search != searchCount }
  }

  private func receivers(of part: Part) -> [Part] {
    if let known = part.receivers { return known }
    var found: [Part] = []
    if let join = part.join {
      found = [self.part(join)]
    } else if let engine = part.engine {
      found = engine.lanes.map { self.part($0) } + engine.receivers.flatMap(parts)
    } else if let lane = part.object as? DispatchLane {
      found = lane.isOfWriter ? readers(of: lane.engine) : parts(of: lane.target)
    } else if let inlet = part.object as? CopyMerger.Inlet {
      found = [self.part(inlet.merger.lane)]
    } else if let subscription = part.object as? Subscription {
      let own: String = StreamNode.Kind.table.id(subscription.tableName)
      found = parts(named: subscription.options.targets.filter { $0 != own }, side: subscription.options.side)
    }
    part.receivers = found
    return found
  }

  private func parts(of receiver: EmbeddedValue) -> [Part] {
    if let writer = receiver.cell.rowTarget as? TableWriter { return [part(writer.lane)] }
    if let inlet = receiver.cell.rowTarget as? CopyMerger.Inlet { return [part(inlet)] }
    return parts(named: StreamNode.ids(fedBy: receiver.cell, in: session), side: Self.side(fedBy: receiver.cell))
  }

  private func parts(named ids: [String], side: Int?) -> [Part] {
    var found: [Part] = []
    for id in ids {
      let name: String = String(id.drop { $0 != ":" }.dropFirst())
      if id == StreamNode.Kind.table.id(name) { found += readers(of: name) }
      guard id == StreamNode.Kind.engine.id(name), let engine = EngineBoard.of(session).own(name) as? StreamEngine
      else { continue }
      // A word in another user's function must not make a join wait.
      let isInput: Bool = engine.joinOrder != nil && (side != nil || engine.user == session.user)
      found.append(part(engine, inputs: isInput ? .at(side) : []))
    }
    return found
  }

  private func readers(of table: String) -> [Part] {
    let readers: [Subscription] = hub.monitor.withLock { (hub.actions[table] ?? [:]).values.flatMap { $0 } }
    return readers.sorted { $0.number < $1.number }.map { part($0) }
  }

  /// The input of a join that a handler such as `getLeftStream(e)` or `appendForJoin{e, true}` writes; nil for others.
  static func side(fedBy handler: borrowing Cell) -> Int? {
    if let input = handler.rowTarget as? EngineInput { return input.index }
    guard let partial = handler.function as? PartialFunction, partial.target is BuiltinFunction else { return nil }
    let fixed: [EmbeddedValue] = partial.boundValues()
    guard partial.target.name == "appendForJoin" else { return (fixed.first?.cell.rowTarget as? EngineInput)?.index }
    guard fixed.count == 2, fixed[1].cell.isScalar, fixed[1].cell.elementType.isIntegerLike else { return nil }
    return fixed[1].cell.rawInteger == 0 ? 1 : 0
  }
}
