extension Subcommand {
  static let search: [Subcommand] = []
}
