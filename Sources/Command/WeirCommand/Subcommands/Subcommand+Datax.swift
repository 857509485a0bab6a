extension Subcommand {
  /// The options are those of DataX's launcher.
  static let datax = Subcommand(
    word: "datax",
    usage: "weir [--home DIR] [--simulate-at TIME] datax [-p \"-Dname=value ...\"] [--strict] [--remote] JOB.json",
    summary: "runs a DataX job that exports the changes of a wide table.",
    details: """
      Runs a DataX job with the reader otsstreamreader on a wide table in the data directory,
      or with --remote on the table at the job's endpoint.
      Exit status: 1 for an error of the job, 3 for a job file that cannot be read.
      """,
    options: [
      SubcommandOption("--params TEXT", short: "-p", "the values for ${name} in the job, as \"-Dname=value ...\""),
      SubcommandOption("--strict", "fail on each warning about a job that DataX would reject"),
      SubcommandOption("--remote", "read through the job's endpoint, with its accessId and accessKey"),
      .ignored("--jvm TEXT", short: "-j"), .ignored("--mode MODE", short: "-m"), .ignored("--jobid N"),
      .ignored("--loglevel LEVEL"), .ignored("--json"),
    ]
  ) { tool, arguments throws(UsageError) in tool.runJob(try DataxRequest(arguments)) }
}
