extension Subcommand {
  static let testing: [Subcommand] = [
    Subcommand(
      word: "test",
      usage: "weir test [--filter TEXT]... [--junit FILE] [--json] [--time-limit SECONDS] [--isolate] "
        + "[--simulate[=SEED]] PATH...",
      summary: "runs the `@testing` cases of files and folders, with their subfolders."
    ) { tool, words throws(UsageError) in
      guard words != ["--help"] else { return tool.run(["--help"]) }
      return TestRun(tool: tool, request: try TestRequest(parsing: words)).run()
    }
  ]
}
