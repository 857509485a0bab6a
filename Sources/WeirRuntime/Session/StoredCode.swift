/// The version mark of function views and partition functions. Code without it keeps the reading of format 4.
enum StoredCode {
  /// A line of its own among the definitions.
  static let mark = "// read by the rules of format 5\n"
}
