/// Finds an option of Weir that stands after the script, as in `weir load.sql --home data`.
enum TrailingOptions {
  /// The first such option that the script's own text cannot read. `args()[0]` reads one argument, and any other call
  /// of `args` may read all.
  static func unread(in arguments: [String], by script: String) -> String? {
    var options: [(offset: Int, element: String)] = arguments.prefix { $0 != "--" }
      .map { CommandOption.split($0)?[0] ?? $0 }.enumerated().filter { CommandOption.named($0.element) != nil }
    guard !options.isEmpty else { return nil }
    for rest in script.split(separator: "args(", omittingEmptySubsequences: false).dropFirst() {
      guard rest.hasPrefix(")["), let index = Int(rest.dropFirst(2).prefix { $0 != "]" }) else { return nil }
      options.removeAll { $0.offset == index }
    }
    return options.first?.element
  }
}
