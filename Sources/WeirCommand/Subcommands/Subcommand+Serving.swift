extension Subcommand {
  static let serving: [Subcommand] = []
}
