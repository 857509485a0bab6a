import WeirRuntime
import WeirStreams
import WeirTables

/// The built-in functions of stream graphs.
package enum GraphCatalog {
  package static var `extension`: LanguageExtension {
    let hooks: GraphHooks = GraphHooks(unbuiltMethods: StepMethod.unbuilt) { name in
      GraphMethods.names.contains(name)
    } table: { catalog, name, session in
      let fullName: String = GraphSchema.table.name(name, in: catalog)
      guard !fullName.contains("/") else { return nil }
      return try GraphTables.of(session).find(fullName, in: session)?.cell.copy()
    } dropCatalog: { catalog, session in
      try GraphBoard.of(session).dropAll(of: catalog, in: session)
    } dropTable: { name, session in
      guard try GraphTables.of(session).isDeclared(name, at: session.site) else { return false }
      try GraphBoard.of(session).dropTable(name, in: session)
      return true
    }
    let functions: [Builtin] = control + tables + engines + status
    let topic: FunctionTopic = FunctionTopic("Stream graphs", functions.callable(by: .unrestricted))
    return Extension(topics: [topic], hooks: [.graphs(hooks)])
  }

  /// Starts the graphs that the clients of a server have submitted. Errors are reported, and leave their files.
  /// - Parameters:
  ///   - sessions: makes remote sessions.
  ///   - awaitReplicas: waits for the replicated tables of the site. Returns those that it has; nil if it has all.
  /// - Returns: false if it has left graphs and tables for a later call, because they need these replicas.
  @discardableResult
  package static func resumeGraphs(
    at site: Site, sessions: SessionFactory, cancellation: Cancellation = Cancellation(),
    awaitReplicas: () -> Set<String>? = { nil }
  ) -> Bool {
    let session: SessionContext = sessions.makeSession(at: site, cancellation: cancellation)
    for group in site.graphGroups { group.keepGraphs(with: GraphBoard.keeper(with: sessions)) }
    do {
      return try session.enterFromOutside { try GraphBoard.of(session).resume(in: session, awaitReplicas) }
    } catch {
      guard !cancellation.isRequested else { return true }
      site.settings.notify("weir: the stream graphs cannot be loaded: \(ScriptError(error, at: .none).text)")
      return true
    }
  }
}
