extension Subcommand {
  static let testing: [Subcommand] = [
    Subcommand(
      word: "test",
      usage: "weir test [--filter TEXT]... [--junit FILE] [--json] [--time-limit SECONDS] [--isolate] "
        + "[--coverage[=FILE]] [--simulate[=SEED]] [--portable] PATH...",
      summary: "runs the `@testing` cases of files and folders, with their subfolders.",
      details: "Runs the `@testing` cases of files and folders. The exit status is 1 when a case fails.",
      options: [
        SubcommandOption("--filter TEXT", "run only the cases whose names contain TEXT; may be repeated"),
        SubcommandOption("--junit FILE", "write a report in JUnit's XML"),
        SubcommandOption(
          "--coverage[=FILE]", "report the lines that ran, and write LCOV to FILE; the default is lcov.info"),
        SubcommandOption("--json", "write one JSON record per line"),
        SubcommandOption("--time-limit SECONDS", "fail a case that takes longer"),
        SubcommandOption("--isolate", "give each file a temporary data directory"),
        SubcommandOption("--simulate[=SEED]", "run in simulated time"), .portable, .home, .moduleDirectory,
      ]
    ) { tool, arguments throws(UsageError) in
      try TestRun(tool: tool, request: try TestRequest(arguments)).run()
    }
  ]
}
