extension Subcommand {
  static let editing: [Subcommand] = []
}
