import WeirRuntime

/// The built-in functions of clusters and replicated tables, family by family.
package enum ClusterCatalog {
  package static var `extension`: LanguageExtension {
    Extension(topics: [FunctionTopic("Clusters", declarations.callable(by: .unrestricted))])
  }

  package static let declarations: [Builtin] = [
    clusters,
    nodeFaults.callable(by: .clusterAdministrators),
    networkFaults.callable(by: .clusterAdministrators),
    simulations,
    raftGroups,
    groupChanges,
    replicatedTables,
    versionedTables,
  ].flatMap { $0 }
}
