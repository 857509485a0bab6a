import WeirSyntax

/// The stack trace of an error: calls of script functions, innermost first.
package struct CallChain: Sendable {
  package struct Entry: Sendable {
    /// The function name; empty for an anonymous function.
    package var function: String
    /// The location of the call; `.none` until the caller has set it, and for calls by the host program.
    package var span: SourceSpan
  }

  /// A deep recursion has as many entries as frames: only the innermost ones and the outermost one are kept.
  private static let entriesMax = 8

  package private(set) var entries: [Entry] = []
  /// The number of omitted entries before the last one.
  package private(set) var leftOut = 0

  /// The error leaves `function`.
  mutating func leave(_ function: String) {
    if entries.count == Self.entriesMax {
      entries.removeLast()
      leftOut += 1
    }
    entries.append(Entry(function: function, span: .none))
  }

  mutating func relocate(by plan: CachedPlan) {
    for index in entries.indices { entries[index].span = plan.relocated(entries[index].span) }
  }

  /// The function that the error left last was called at `span`.
  mutating func place(at span: SourceSpan) {
    guard let last = entries.indices.last, entries[last].span == .none else { return }
    entries[last].span = span
  }
}

extension ScriptError {
  /// The error as it leaves a function of a script. One without a place is about the call itself.
  func leaving(_ function: String) -> ScriptError {
    guard span != .none else { return self }
    var error = self
    error.calls.leave(function)
    return error
  }
}
