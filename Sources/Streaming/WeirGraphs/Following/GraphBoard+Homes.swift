import WeirRuntime
import WeirStreams
import WeirTables

// The record that a Raft group has of a name decides where the graph of that name is: in the group, or on the node in
// its `home`. Only that node gives the name up, and writing the record commits a move. These functions are called on
// the board of the node.
extension GraphBoard {
  // MARK: Names

  /// Makes this node the home of a name.
  /// - Throws: `.name` if the group or another node has a graph of that name.
  func reserve(_ own: GraphRecord, in group: any GraphGroup, for session: SessionContext) throws {
    try Self.changing([own.name], on: group, for: session) { board, _ in
      if let other = board[own.name], !other.isDestroyed, other.record.home != alias { throw other.takenName }
      try board.commit(reservation(for: own))
    }
  }

  /// Checks a graph that needs no reservation, such as one that only calls a function. Each node may have a copy of it,
  /// unless the group has a record of that name on one of its tables.
  func requireNoNamesake(of own: GraphRecord, in group: any GraphGroup, at site: Site) throws {
    for other in try Self.entries(of: group, at: site) where other.name == own.name && !other.isDestroyed {
      guard other.record.home != alias, other.record.definition.tables.contains(where: own.definition.tables.contains)
      else { continue }
      throw other.takenName
    }
  }

  /// The record for the group. It has no values, which may be large or secret.
  private func reservation(for own: GraphRecord) -> GraphEntry {
    var record: GraphRecord = own
    record.home = alias
    record.wish = .stopped
    record.definition.variables = []
    for index in record.definition.steps.indices { record.definition.steps[index].arguments = [] }
    return GraphEntry(record: record)
  }

  /// Saves a record with a new `home` on the board of a group.
  private func commit(_ entry: GraphEntry) throws {
    do { try save(entry) } catch {
      // If only the sync was interrupted, the next one commits the record.
      if try folder.home(of: entry.name) == entry.record.home { put(entry) }
      throw error
    }
  }

  /// Completes or undoes a move as the group has decided it, and gives up a name that no graph of this node has.
  func settle(_ name: String, in session: SessionContext) throws {
    try Self.requireOutsideOfPipelines()
    for group in session.site.graphGroups where unreadable[name] == nil {
      try controlling([name]) {
        let moving: GraphEntry? = self[name]?.record.home == group.home ? self[name] : nil
        if moving == nil {
          let disk: GroupDisk = group.leadingDisk(seenFrom: session.site) ?? group.replica(at: session.site)
          guard self[name]?.isDestroyed != false, try GraphFolder(on: disk).home(of: name) == alias else { return }
        }
        var isHome: Bool = false
        try Self.changing([name], on: group, for: session) { board, leader in
          // The leader shows a record before it is committed.
          try board.folder.group.map(group.commit)
          isHome = board[name]?.record.home == alias
          if isHome, moving == nil { try board.purge(name, at: leader.site) }
        }
        guard var entry = moving else { return }
        entry.record.home = ""
        try isHome ? save(entry) : erase(entry, in: session)
      }
    }
  }

  /// Runs a change of a graph, and then settles its name, also after an error. It throws the first error.
  func settling(_ name: String, in session: SessionContext, _ body: () throws -> Void) throws {
    try changing([name], in: session) {
      let outcome: Result<Void, any Error> = Result(catching: body)
      let settled: Result<Void, any Error> = Result { try settle(name, in: session) }
      try outcome.get()
      try settled.get()
    }
  }

  // MARK: Submitting

  /// Starts a new definition where its placement says, and moves a stopped graph of that name there.
  func place(_ definition: GraphDefinition, _ settings: GraphSettings, _ call: borrowing Call) throws {
    let (session, origin, name) = (call.session, WarningOrigin(call), definition.name)
    try settling(name, in: session) {
      try settle(name, in: session)
      let known: GraphEntry? = try visible(at: session.site).first { $0.name == name && !$0.isDestroyed }
      if known != nil || unreadable[name] != nil { _ = try visibleEntry(name, for: session) }
      let placement: GraphPlacement = try GraphPlacement(of: definition, settings, replacing: known, in: session)
      if let former = known?.group, former !== placement.group {
        guard placement.group == nil else {
          throw KernelError(.name, "\(name) follows raft group \(former.id)", hint: "drop it first")
        }
        try move(name, from: former, in: session)
        let moved: String? = self[name]?.record.owner.id
        do { try submit(placement, settings, in: session, origin) } catch {
          if self[name]?.record.owner.id == moved { try move(name, to: former, in: session) }
          throw error
        }
      } else if let group = placement.group {
        try follow(group, name, in: session) { try $0.submit(placement, settings, in: $1, origin) }
      } else {
        try submit(placement, settings, in: session, origin)
      }
    }
  }

  /// Submits a graph to a group. If that refuses the definition, a graph of this node comes back.
  private func follow(
    _ group: any GraphGroup, _ name: String, in session: SessionContext,
    _ submit: (GraphBoard, SessionContext) throws -> Void
  ) throws {
    let own: GraphEntry? = self[name]
    if own?.run != nil { throw Self.existing(name) }
    // Before format 11, the record of a replicated table was on a node.
    for table in try folder.names(.table) where group.tableNumber(table) != nil {
      let record: GraphTableRecord = try GraphTableRecord.read(folder.path(table, .table), on: folder.disk)
      try Self.changing([name], on: group, for: session) { board, _ in
        if try !board.folder.knows(table, .table) { try board.folder.write(record.bytes, table, .table) }
      }
      try folder.remove(table, .table)
    }
    // A graph without a reservation gives way to one that the group has got while this node was down.
    let hasNamesake: Bool = try Self.entries(of: group, at: session.site).contains {
      $0.name == name && !$0.isDestroyed && $0.record.home.isEmpty
    }
    if own?.isDestroyed == false, !hasNamesake { try move(name, to: group, in: session) }
    var isRefused: Bool = false
    do {
      try Self.changing([name], on: group, for: session) { board, leader in
        defer { isRefused = own != nil && board[name]?.record.owner.id == own?.record.owner.id && !board.isFenced }
        try submit(board, leader)
      }
    } catch {
      if isRefused { try move(name, from: group, in: session) }
      throw error
    }
    if let left = self[name] { try erase(left, in: session) }
  }

  // MARK: Moving

  // A graph moves while it is stopped, and keeps its definition. The record on the node names the group from before the
  // commit until after it, so the node cannot start its copy without `settle`.

  private func move(_ name: String, to group: any GraphGroup, in session: SessionContext) throws {
    let entry: GraphEntry = try movable(name, in: session)
    try reserve(entry.record, in: group, for: session)
    try save(entry, movingWith: group)
    try Self.changing([name], on: group, for: session) { board, leader in
      // A former leader may have committed the move.
      guard board[name]?.record.home == alias else { return }
      try board.copyProgress(of: entry, from: self, in: leader)
      try board.commit(entry)
    }
    try settle(name, in: session)
  }

  private func move(_ name: String, from group: any GraphGroup, in session: SessionContext) throws {
    try Self.changing([name], on: group, for: session) { board, leader in
      if board[name]?.record.home != alias {
        let entry: GraphEntry = try board.movable(name, in: leader)
        try copyProgress(of: entry, from: board, in: leader)
        try save(entry, movingWith: group)
        try board.commit(reservation(for: entry.record))
      }
      try GraphStart.forgetProgress(of: name, board[name]?.record.subscriptions ?? [], in: board.folder, leader)
    }
    try settle(name, in: session)
  }

  private func save(_ entry: GraphEntry, movingWith group: any GraphGroup) throws {
    var marked: GraphEntry = entry
    marked.record.home = group.home
    try save(marked)
  }

  /// The entry for another board, which must not start it by itself.
  private func movable(_ name: String, in session: SessionContext) throws -> GraphEntry {
    let entry: GraphEntry = try entry(name, for: session)
    guard entry.run == nil else { throw Self.existing(name) }
    if let table = try DeadLetterTable.ownTable(of: name, owner: entry.record.owner.name, folder, session) {
      throw KernelError(.value, "\(name) cannot move without its dead-letter table", hint: "drop \(table) first")
    }
    var moved: GraphEntry = GraphEntry(record: entry.record, author: entry.author)
    if !entry.isDestroyed { moved.record.wish = .stopped }
    return moved
  }

  /// Replaces what an interrupted move has left here.
  private func copyProgress(of entry: GraphEntry, from other: GraphBoard, in session: SessionContext) throws {
    guard let source = other.site, let target = site else { throw GroupDisk.fenceError }
    try folder.removeProgress(of: entry.name, at: target)
    try folder.copyProgress(of: entry.name, from: other.folder)
    for subscription in entry.record.subscriptions {
      let topic: String = try subscription.resolved(in: session).topic(at: session.site)
      try StreamHub.copyOffset(of: topic, from: (source, other.folder.group), to: (target, folder.group))
    }
  }

  /// Removes all that this board has of a graph that does not run. The record goes last, so a crash leaves no orphans.
  private func erase(_ entry: GraphEntry, in session: SessionContext) throws {
    try GraphStart.forgetProgress(of: entry.name, entry.record.subscriptions, in: folder, session)
    try purge(entry.name, at: session.site)
  }
}

extension GraphGroup {
  /// Its name in `GraphRecord.home`.
  fileprivate var home: String { "raft group \(id)" }
}

extension GraphEntry {
  /// The error for another graph with the name of this record.
  var takenName: KernelError {
    guard record.home.isEmpty else {
      return KernelError(.name, "\(name) belongs to \(record.home)", hint: "submit it there, or drop it there first")
    }
    return KernelError(.name, "\(name) follows raft group \(group?.id ?? 0)", hint: "drop the graph of this node")
  }
}
