extension Subcommand {
  static let remote: [Subcommand] = []
}
