import WeirHost

/// The guard of all code that recurses into the members of a value.
///
///     func leaves(_ value: borrowing Cell) throws -> Int {
///       try ValueWalk.check()
///       guard let tuple = value.tuple else { return 1 }
///       return try (0..<tuple.count).reduce(0) { try $0 + leaves(tuple.cell(at: $1)) }
///     }
///
/// The memory of a value bounds neither the depth nor the length of such a walk. A table or a shared dictionary can
/// hold itself, and a tuple that holds its predecessor twice has 2^45 leaves after 45 statements.
package enum ValueWalk {
  /// Checks the stack, the stop flag and the memory. Call it for each member that may have members itself.
  /// - Throws: `.depth`, `.interrupted` or `.memory`.
  package static func check() throws {
    try NestingLimit.checkStack()
    try Interruption.check()
    try MemoryWatch.checkGrowth()
  }

  /// The text of a walk, or else the reason why it has failed. This is for descriptions that cannot throw.
  package static func textOrReason(_ text: () throws -> String) -> String {
    do { return try RetainedRowScope.run(text) } catch { return "<\(error)>" }
  }
}
