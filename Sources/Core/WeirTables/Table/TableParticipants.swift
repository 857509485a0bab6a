import Synchronization
import WeirHost

/// Is told of changes of a table after they are published.
package protocol ChangeObserver: AnyObject, Sendable {
  /// Called once for each change, in their order, while other threads may change the table already.
  /// Must be short, and must not change a table.
  func tableDidChange(_ change: RowChanges)

  /// Called by the thread that made a change when it holds no lock. May wait, for example for room in a queue.
  func catchUp()

  /// Whether the observer reads new rows of a stream table itself. Then it is told of most of them by `tableDidGrow`.
  var readsNewRows: Bool { get }

  /// Called instead of `tableDidChange` for rows that a stream table has got. `Table.rows` reads them.
  func tableDidGrow(by rows: AddedRows)
}

extension ChangeObserver {
  package var readsNewRows: Bool { false }
  package func tableDidGrow(by rows: AddedRows) {}
}

/// Adds the rows of a replicated table. Each replica gets them by `Table.applyReplicated`, in the same order.
package protocol RowReplicator: AnyObject, Sendable {
  /// Returns when most replicas have the rows.
  /// - Parameter columns: converted to the types of the table.
  /// - Returns: how many rows came in.
  func append(_ columns: [Vector]) throws -> Int
  /// The object that all replicas of the tables of its group share.
  var groupIdentity: AnyObject { get }
  /// Removes the table everywhere.
  func drop() throws
  /// Says which column the filters of subscriptions look at.
  func setFilterColumn(_ name: String) throws
  /// Nil before there is one.
  var filterColumn: String? { get }
  /// Lets the site that takes the rows fill the last column with the time.
  func setTimestampColumn(_ name: String) throws
}

/// Brings a table up to date before a query reads it: computes pending results.
package protocol ReadPreparation: AnyObject, Sendable {
  func prepare(_ table: Table, for reader: any TableReader) throws
}

/// A session, as the tables know it.
package protocol TableReader: AnyObject {}

/// What takes part in the life of one table: a sink before each change, observers after it, a preparation before each
/// query, a replicator in the place of each change. Most tables have none of them, and pay one look at a flag.
package struct TableParticipants: ~Copyable, Sendable {
  struct Members: Sendable {
    var sink: (any ChangeSink)?
    var observers: [any ChangeObserver] = []
    /// The number of observers that do not read new rows themselves.
    var receiverCount = 0
    var preparation: (any ReadPreparation)?
    var replicator: (any RowReplicator)?
  }

  private struct Roles: OptionSet {
    let rawValue: UInt8
    static let sink = Roles(rawValue: 1)
    static let observer = Roles(rawValue: 2)
    static let preparation = Roles(rawValue: 4)
    static let replicator = Roles(rawValue: 8)
    /// An observer or a sink that does not read new rows itself.
    static let receiver = Roles(rawValue: 16)
    /// A `RetainingSink` that shows its rows.
    static let retainer = Roles(rawValue: 32)
  }

  // Not private: other modules hold a `TableParticipants` in place, and their code needs to know the type.
  final class Register: Sendable { let members = Mutex(Members()) }

  /// Made for the first member.
  private let register = MadeOnce<Register>()
  /// Which roles are taken. Sinks and observers come while the table's lock is held.
  private let roles: Atomic<UInt8>
  /// Held while observers are told of changes, so that the next changes wait for their turn.
  private let turn = Mutex(())

  package init(sink: (any ChangeSink)? = nil, preparation: (any ReadPreparation)? = nil) {
    roles = Atomic(0)
    guard sink != nil || preparation != nil else { return }
    change { ($0.sink, $0.preparation) = (sink, preparation) }
  }

  private static func roles(of members: Members) -> Roles {
    var roles: Roles = []
    if members.sink != nil { roles.insert(.sink) }
    if !members.observers.isEmpty { roles.insert(.observer) }
    if members.receiverCount > 0 { roles.insert(.receiver) }
    if let sink = members.sink, sink.rowLog?.readsNewRows != true { roles.insert(.receiver) }
    if (members.sink as? any RetainingSink)?.showsRetainedRows == true { roles.insert(.retainer) }
    if members.preparation != nil { roles.insert(.preparation) }
    if members.replicator != nil { roles.insert(.replicator) }
    return roles
  }

  @inline(__always)
  private func has(_ wanted: Roles) -> Bool { roles.load(ordering: .acquiring) & wanted.rawValue != 0 }

  private func change<Result: Sendable>(_ body: (inout Members) -> Result) -> Result {
    register.value { Register() }.members.withLock { members in
      defer { roles.store(TableParticipants.roles(of: members).rawValue, ordering: .releasing) }
      return body(&members)
    }
  }

  private func look<Value>(_ role: Roles, _ read: (Members) -> Value?) -> Value? {
    has(role) ? register.present?.members.withLock { read($0) } : nil
  }

  var sink: (any ChangeSink)? { look(.sink) { $0.sink } }
  var preparation: (any ReadPreparation)? { look(.preparation) { $0.preparation } }
  var replicator: (any RowReplicator)? { look(.replicator) { $0.replicator } }
  package var observers: [any ChangeObserver] { look(.observer) { $0.observers } ?? [] }

  var isEmpty: Bool { roles.load(ordering: .acquiring) == 0 }

  package var isObserved: Bool { has(.observer) }
  /// Whether there is a sink or an observer.
  var watchChanges: Bool { has([.sink, .observer]) }
  /// Whether rows that are appended to a stream table have to be handed to nobody.
  var readNewRows: Bool { !has([.replicator, .receiver]) }
  var hasSink: Bool { has(.sink) }
  /// Whether rows that leave the memory stay rows of the table.
  var retainsRows: Bool { has(.retainer) }

  func attach(_ sink: (any ChangeSink)?) { change { $0.sink = sink } }
  func attach(_ replicator: any RowReplicator) { change { $0.replicator = replicator } }

  package func add(_ observer: any ChangeObserver) {
    change {
      $0.observers.append(observer)
      if !observer.readsNewRows { $0.receiverCount += 1 }
    }
  }

  package func remove(_ observer: any ChangeObserver) {
    change { members in
      let identity = ObjectIdentifier(observer)
      guard let index = members.observers.firstIndex(where: { ObjectIdentifier($0) == identity }) else { return }
      members.observers.remove(at: index)
      if !observer.readsNewRows { members.receiverCount -= 1 }
    }
  }

  /// Tells the observers of changes, after those of earlier changes.
  /// - Parameter release: lets other writers in.
  /// - Precondition: the table's lock is held.
  @discardableResult
  package func tell(_ changes: [RowChanges], _ release: () -> Void) -> [any ChangeObserver] {
    let observers = observers
    inTurn {
      release()
      for change in changes { for observer in observers { observer.tableDidChange(change) } }
    }
    return observers
  }

  /// The same for rows that the observers read themselves.
  func tell(_ rows: AddedRows, _ release: () -> Void) -> [any ChangeObserver] {
    let observers = observers
    inTurn {
      release()
      for observer in observers { observer.tableDidGrow(by: rows) }
    }
    return observers
  }

  @inline(__always)
  private func inTurn(_ body: () -> Void) {
    let isOutermost = Simulation.keepTurn()
    turn.withLock { _ in body() }
    if isOutermost { Simulation.stopKeepingTurn() }
  }
}
