import Synchronization
import WeirSyntax
import WeirTables

/// The warnings that a session has given or silenced, and the losses of its running statement. The threads that help
/// with a query share it.
final class GivenWarnings: Sendable {
  struct Key: Hashable {
    let warning: Warning
    let span: SourceSpan
    var subject: String = ""
  }

  private struct State {
    var settled: Set<Key> = []
    var expected: [SourceSpan: [Warning]] = [:]
    /// The count at which the entries of texts that are gone are removed.
    var expectedMax: Int = GivenWarnings.countMax
    var losses: [(key: Key, loss: Loss)] = []
    /// The comments of the text with the latest warning.
    var comments: (file: UInt32, found: WarningComments)?
  }

  /// Bounds the memory of a session that runs new texts for months.
  private static let countMax: Int = 4096
  private static let lossesMax: Int = 256

  private let state: Mutex<State> = Mutex(State())
  let hasLosses: Atomic<Bool> = Atomic(false)
  private let settlings: Atomic<Int> = Atomic(0)

  /// Grows with each warning that is given or silenced.
  var settledCount: Int { settlings.load(ordering: .relaxed) }

  func has(_ key: Key) -> Bool {
    state.withLock { $0.settled.contains(key) || $0.expected[key.span]?.contains(key.warning) == true }
  }

  func expect(_ warnings: [Warning], at span: SourceSpan, in sources: SourceLibrary) {
    guard span != .none else { return }
    state.withLock { state in
      if state.expected.count >= state.expectedMax {
        for known in Array(state.expected.keys) where sources[known] == nil { state.expected[known] = nil }
        state.expectedMax = 2 * state.expected.count + Self.countMax
      }
      let known: [Warning]? = state.expected[span]
      state.expected[span] = known.map { known in known + warnings.filter { !known.contains($0) } } ?? warnings
    }
  }

  /// Whether this is the first call with `key`. Without a location it always is.
  @discardableResult
  func settle(_ key: Key) -> Bool {
    settlings.wrappingAdd(1, ordering: .relaxed)
    guard key.span != .none else { return true }
    return state.withLock { state in
      if state.settled.count >= Self.countMax { state.settled = [] }
      return state.settled.insert(key).inserted
    }
  }

  func comments(of source: SourceText) -> WarningComments {
    if let known = state.withLock({ $0.comments }), known.file == source.file { return known.found }
    let found: WarningComments = WarningComments(source)
    state.withLock { $0.comments = (source.file, found) }
    return found
  }

  func add(_ loss: Loss, for key: Key) {
    state.withLock { state in
      if let index = state.losses.firstIndex(where: { $0.key == key }) {
        state.losses[index].loss.count += loss.count
      } else if state.losses.count < Self.lossesMax {
        state.losses.append((key, loss))
      }
    }
    hasLosses.store(true, ordering: .relaxed)
  }

  func takeLosses() -> [(key: Key, loss: Loss)] {
    hasLosses.store(false, ordering: .relaxed)
    return state.withLock { exchange(&$0.losses, with: []) }
  }
}
