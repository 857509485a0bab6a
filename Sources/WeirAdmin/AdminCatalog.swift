import WeirRuntime

/// The functions that administer a server: users, settings, backups, catalogs, schedules and function views.
package enum AdminCatalog {
  package static var `extension`: LanguageExtension {
    Extension(topics: [
      FunctionTopic("Databases and data sources", databaseBackups, catalogs),
      FunctionTopic("Jobs", runningJobs, scheduledJobs),
      FunctionTopic("Servers and clients", nodes, server, serverSettings),
      FunctionTopic("Users and rights", users),
      FunctionTopic("Sessions, modules and classes", functionViews),
    ])
  }

  private static let runningJobs: [Builtin] = [
    Builtin("getConsoleJobs()") { call in .table(try ServerReport(call.session).consoleJobs()) },
    Builtin("getRunningQueries()") { call in .table(try ServerReport(call.session).runningQueries()) }.givingWay,
  ]
}
