import WeirRuntime

/// The built-in functions of clusters and replicated tables, family by family.
package enum ClusterCatalog {
  package static var `extension`: LanguageExtension {
    Extension(topics: [FunctionTopic("Clusters", declarations)])
  }

  package static let declarations: [Builtin] = [
    clusters,
    nodeFaults,
    networkFaults,
    simulations,
    raftGroups,
    groupChanges,
    replicatedTables,
    versionedTables,
  ].flatMap { $0 }
}
