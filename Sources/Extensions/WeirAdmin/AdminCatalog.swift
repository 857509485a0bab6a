import WeirRuntime

/// The functions that administer a server: users, settings, backups, catalogs, schedules and function views.
/// The extension also has the limits of DolphinDB's server, for the setting `portable`.
package enum AdminCatalog {
  package static var `extension`: LanguageExtension {
    let topics = [
      FunctionTopic("Databases and data sources", databaseBackups, backupStatus, catalogs).forEveryone,
      FunctionTopic("Jobs", runningJobs, scheduledJobs.callable(by: .unrestricted)).forEveryone,
      FunctionTopic("Servers and clients", nodes, server, serverSettings, serverStatus, shell).forEveryone,
      FunctionTopic("Users and rights", users),
      FunctionTopic("Sessions, modules and classes", functionViews).forEveryone,
    ]
    return Extension(topics: topics, hooks: [.serverRules(DolphinDBRules())])
  }

  private static let runningJobs: [Builtin] = [
    Builtin("getConsoleJobs()") { call in .table(try ServerReport(call.session).consoleJobs()) },
    Builtin("getRunningQueries()") { call in
      .table(try ServerReport(call.session).queries(ConsoleJobs.of(call.session.site).list(for: call.session)))
    },
  ]
}
