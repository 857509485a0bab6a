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
      for known in try Self.entries(of: group, at: site) {
        // The group decides whether the site has a graph whose move a crash has interrupted.
        let home: String = known.record.home
        guard let entry = home.isEmpty ? known : home == alias ? root[known.name] : nil else { continue }
        found.removeAll { $0.name == entry.name && $0.isDestroyed }
        if !found.contains(where: { $0.name == entry.name }) { found.append(entry) }
      }
    }
    return found.sorted { $0.name < $1.name }
  }

  /// As the leader has them; while it is out of reach, as the replica of the site has their records.
  static func entries(of group: any GraphGroup, at site: Site) throws -> [GraphEntry] {
    if let board = group.leadingDisk(seenFrom: site).flatMap(board(on:)) { return board.records }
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

  // MARK: Changing

  /// Runs a change on the board that has a graph, as the only one of that graph.
  static func changing(
    _ name: String, in session: SessionContext, _ body: (GraphBoard, SessionContext) throws -> Void
  ) throws {
    let root: GraphBoard = try GraphBoard.of(session)
    try root.settle(name, in: session)
    guard root.unreadable[name] == nil,
      let group = try root.visible(at: session.site).first(where: { $0.name == name })?.group
    else { return try root.settling(name, in: session) { try body(root, session) } }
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
}
