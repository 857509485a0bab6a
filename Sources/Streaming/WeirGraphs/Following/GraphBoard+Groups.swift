import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// The graphs of Raft groups. The leader of a group has a board for them, for one term. All other sites read that board,
// and pass their changes to it.
extension GraphBoard {
  /// A change is begun again on so many leaders.
  private static let leadersMax: Int = 8

  // MARK: Terms

  static func keeper(with sessions: SessionFactory) -> GraphKeeper {
    GraphKeeper(sessions: sessions) { disk, session in
      try session.enterFromOutside { try GraphBoard.of(session).follow(disk, in: session) }
    }
  }

  /// Abandons the graphs of the terms that have ended, and starts those of a new one.
  private func follow(_ disk: GroupDisk?, in session: SessionContext) throws {
    var new: GraphBoard?
    // No graph has a name with a space.
    try controlling([" terms"]) {
      for former in groupBoards where former.folder.group?.isFenced == true {
        defer { terms.withLock { $0.removeAll { $0 === former } } }
        try former.abandon(in: session)
      }
      guard let disk, !disk.isFenced else { return }
      let board: GraphBoard = GraphBoard(session.site, on: disk, below: self)
      try board.load()
      terms.withLock { $0.append(board) }
      new = board
    }
    try new?.resumeGraphs(in: session) { _ in false }
  }

  /// Ends the runs of a fenced board, which store and write nothing more.
  private func abandon(in caller: SessionContext) throws {
    let site: Site = caller.site
    let session: SessionContext = SessionFactory(catalog: caller.catalog)
      .makeSession(at: site, cancellation: caller.cancellation)
    ending.request()
    for name in names {
      try controlling([name]) {
        RetryScheduler.of(site).cancel(retryPart(of: name))
        try session.enterAsOwner { try forget(name)?.run?.end(in: session) }
      }
    }
  }

  private static func board(on disk: GroupDisk) -> GraphBoard? {
    let root: GraphBoard? = disk.site?.services.existing()
    return root?.groupBoards.first { $0.folder.group === disk }
  }

  // MARK: Reading

  /// The graphs of this site and of its groups, in alphabetical order. One of the site hides that of a group.
  func visible(at site: Site) throws -> [GraphEntry] {
    var found: [GraphEntry] = root.all
    for group in site.graphGroups {
      for entry in try Self.entries(of: group, at: site) {
        found.removeAll { $0.name == entry.name && $0.isDestroyed }
        if !found.contains(where: { $0.name == entry.name }) { found.append(entry) }
      }
    }
    return found.sorted { $0.name < $1.name }
  }

  /// As the leader has them; while it is out of reach, as the replica of the site has their records.
  private static func entries(of group: any GraphGroup, at site: Site) throws -> [GraphEntry] {
    if let board = group.leadingDisk(seenFrom: site).flatMap(board(on:)) { return board.all }
    let folder: GraphFolder = GraphFolder(on: group.replica(at: site))
    return try folder.names(.graph).map { name in
      GraphEntry(record: try GraphRecord.read(folder.path(name, .graph), on: folder.disk), group: group)
    }
  }

  /// The graphs that stay on the running members of a group.
  static func graphsOfMembers(of group: any GraphGroup, for session: SessionContext) -> [GraphEntry] {
    guard let network = session.site.network else { return [] }
    return network.nodeNames.flatMap { node -> [GraphEntry] in
      guard let site = try? network.makeSession(at: node, for: session, output: SilentOutput())?.site,
        group.hasMember(site), let board: GraphBoard = site.services.existing()
      else { return [] }
      return board.all.filter { !$0.isDestroyed }
    }
  }

  /// The graph that a name means at a site.
  /// - Throws: as `entry`.
  func visibleEntry(_ name: String, for session: SessionContext) throws -> GraphEntry {
    guard unreadable[name] == nil, let found = try visible(at: session.site).first(where: { $0.name == name }) else {
      return try entry(name, for: session)
    }
    return try session.controlled(found)
  }

  /// A group can get a graph while the node that has one of that name is down. On the same tables, both would write
  /// the same results.
  func requireNoRunningNamesake(of own: GraphEntry, for session: SessionContext) throws {
    guard folder.group == nil else { return }
    let (name, tables): (String, Set<String>) = (own.name, Set(own.record.definition.tables))
    for group in session.site.graphGroups {
      let entries: [GraphEntry] = try Self.entries(of: group, at: session.site)
      guard let other = entries.first(where: { $0.name == name })?.record, other.wish == .running,
        !tables.isDisjoint(with: other.definition.tables)
      else { continue }
      throw KernelError(.name, "\(name) already runs in raft group \(group.id)", hint: "drop the graph of this node")
    }
  }

  // MARK: Changing

  /// Runs a change on the board that has a graph, as the only one of that graph.
  static func changing(
    _ name: String, in session: SessionContext, _ body: (GraphBoard, SessionContext) throws -> Void
  ) throws {
    let root: GraphBoard = try GraphBoard.of(session)
    guard root.unreadable[name] == nil,
      let group = try root.visible(at: session.site).first(where: { $0.name == name })?.group
    else { return try root.changing([name], in: session) { try body(root, session) } }
    try changing([name], on: group, for: session, body)
  }

  /// Runs a change on the leader of a group, with the privileges of the caller. If the lead passes to another node
  /// meanwhile, `body` is called again there, and may find its work done.
  static func changing(
    _ names: [String], on group: any GraphGroup, for caller: SessionContext,
    _ body: (GraphBoard, SessionContext) throws -> Void
  ) throws {
    try requireOutsideOfPipelines()
    let sessions: SessionFactory = SessionFactory(
      catalog: caller.catalog, moduleDirectories: caller.modules.directories)
    for _ in 0..<leadersMax {
      let disk: GroupDisk = try group.awaitLeader(from: caller.site, keeper(with: sessions))
      guard let site = disk.site, let board = board(on: disk) else { continue }
      func change(in session: SessionContext) throws {
        try board.changing(names, in: session) { try body(board, session) }
      }
      do {
        if site === caller.site { return try change(in: caller) }
        let session: SessionContext = SessionFactory(inheriting: caller).makeSession(at: site, output: caller.output)
        return try site.host.threads.asTask {
          try site.serve(session, for: caller.cancellation) { try session.enterAsOwner { try change(in: session) } }
          try group.catchUp(caller.site)
        }
      } catch  where disk.isFenced || site.incomingCalls.isOver {
        try caller.checkCancellation()
      }
    }
    throw KernelError.value("the leader of raft group \(group.id) keeps changing; the outcome is unknown")
  }

  // MARK: Submitting

  /// Starts a new definition where its placement says, and moves a stopped graph of that name there.
  func place(_ definition: GraphDefinition, _ settings: GraphSettings, _ call: borrowing Call) throws {
    let (session, origin, name) = (call.session, WarningOrigin(call), definition.name)
    let known: GraphEntry? = try visible(at: session.site).first { $0.name == name && !$0.isDestroyed }
    if known != nil || unreadable[name] != nil { _ = try visibleEntry(name, for: session) }
    let placement: GraphPlacement = try GraphPlacement(of: definition, settings, replacing: known, in: session)
    func submit(to board: GraphBoard, in session: SessionContext) throws {
      try board.submit(placement, settings, in: session, origin)
    }
    if let former = known?.group, former !== placement.group {
      guard placement.group == nil else {
        throw KernelError(.name, "\(name) follows raft group \(former.id)", hint: "drop it first")
      }
      return try changing([name], in: session) {
        try Self.changing([name], on: former, for: session) { try take(name, from: $0, in: $1) }
        try completeMove(of: name, in: session) { try submit(to: self, in: session) }
        try Self.changing([name], on: former, for: session) { try $0.erase(name, in: $1) }
      }
    }
    try changing([name], in: session) {
      guard let group = placement.group else { return try submit(to: self, in: session) }
      let own: GraphEntry? = all.first { $0.name == name }
      if own?.run != nil { throw Self.existing(name) }
      // Before format 11, the record of a replicated table was on a node.
      let tables: [String] = try folder.names(.table).filter { group.tableNumber($0) != nil }
      try Self.changing([name], on: group, for: session) { board, leader in
        for table in tables where try !board.folder.knows(table, .table) {
          let record: GraphTableRecord = try GraphTableRecord.read(folder.path(table, .table), on: folder.disk)
          try board.folder.write(record.bytes, table, .table)
        }
        guard own?.isDestroyed == false, !board.all.contains(where: { $0.name == name && !$0.isDestroyed }) else {
          return try submit(to: board, in: leader)
        }
        try board.take(name, from: self, in: leader)
        try board.completeMove(of: name, in: leader) { try submit(to: board, in: leader) }
      }
      if own != nil { try erase(name, in: session) }
      for table in tables { try folder.remove(table, .table) }
    }
  }

  /// Copies the progress of a stopped graph from another board. Only a start writes its record here.
  private func take(_ name: String, from other: GraphBoard, in session: SessionContext) throws {
    let entry: GraphEntry = try other.entry(name, for: session)
    guard entry.run == nil else { throw Self.existing(name) }
    if let table = try DeadLetterTable.ownTable(of: name, owner: entry.record.owner.name, other.folder, session) {
      throw KernelError(.value, "\(name) cannot move without its dead-letter table", hint: "drop \(table) first")
    }
    guard let source = other.site, let target = site else { throw GroupDisk.fenceError }
    try purge(name, at: target)
    try folder.copyProgress(of: name, from: other.folder)
    for subscription in entry.record.subscriptions {
      let topic: String = try subscription.resolved(in: session).topic(at: session.site)
      try StreamHub.copyOffset(of: topic, from: (source, other.folder.group), to: (target, folder.group))
    }
    put(entry)
  }

  /// Starts a graph after `take`. If that fails, the graph stays where it was.
  private func completeMove(of name: String, in session: SessionContext, _ submit: () throws -> Void) throws {
    do { try submit() } catch {
      try erase(name, in: session)
      throw error
    }
  }

  /// Removes all that this board has of a graph that does not run.
  private func erase(_ name: String, in session: SessionContext) throws {
    guard let entry = all.first(where: { $0.name == name }), entry.run == nil else { return }
    try purge(name, at: session.site)
    try GraphStart.forgetProgress(of: name, entry.record.subscriptions, in: folder, session)
  }
}
