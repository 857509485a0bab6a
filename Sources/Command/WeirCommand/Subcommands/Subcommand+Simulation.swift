extension Subcommand {
  static let simulation = Subcommand(
    word: "sim", usage: GroupSimulation.usage,
    summary: "runs simulated Raft groups through faults, and prints a seed that violates an invariant.",
    details: "Runs one Raft group through random faults for each seed, until an invariant is violated.",
    options: [
      SubcommandOption("--seeds N", "the number of runs"), SubcommandOption("--from S", "the first seed"),
      SubcommandOption("--nodes N", "the size of the group"), SubcommandOption("--time TIME", "the length of a run"),
      SubcommandOption("--load N", "appends in a simulated second"),
      SubcommandOption("--mutant NAME", "break a rule of Raft, to test the checks; an unknown name lists all"),
      .ignored("--json"),
    ],
    yieldsToScript: false
  ) { tool, arguments throws(UsageError) in tool.simulate(try GroupSimulation(arguments)) }
}
