extension Subcommand {
  static let testing: [Subcommand] = []
}
