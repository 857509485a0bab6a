import WeirRuntime

/// The built-in functions of streams, family by family, as `StandardCatalog` has the others.
package enum StreamCatalog {
  package static var `extension`: LanguageExtension {
    Extension(topics: [FunctionTopic("Streams", declarations).forEveryone])
  }

  package static let declarations: [Builtin] = [
    subscriptions.callable(by: .jobOwners),
    cachePurging,
    persistence,
    streamTables,
    engineFamilies.callable(by: .jobOwners),
  ].flatMap { $0 }

  private static let engineFamilies: [Builtin] = [
    engines,
    windowEngines,
    timeBucketEngine,
    thresholdEngine,
    crossSectionalEngine,
    narrowEngine,
    sparseEngine,
    engineParser,
    joinEngines,
    replaying,
    routing,
    ruleEngines,
    statelessEngine,
    streamingSQL,
  ].flatMap { $0 }
}
