import Synchronization
import WeirSyntax

/// The source texts of all sessions of a process, for the locations of errors. `SourceSpan.file` is the number of a
/// text.
///
/// A function keeps the text that defines it. Of other texts only the last ones are kept, because a stream handler may
/// evaluate a new text for every message.
package final class SourceLibrary: Sendable {
  private struct Entry {
    weak var text: SourceText?
    let policy: SessionPolicy?
  }

  private struct State {
    var entries: [UInt32: Entry] = [:]
    /// The last texts; the next one takes the place at `oldest` when there are `recentMax`.
    var recent: [SourceText] = []
    var oldest = 0
    var recentBytes = 0
    var next: UInt32 = 0
    /// Entries without a text are taken out when there are so many.
    var entriesMax = 2 * SourceLibrary.recentMax

    /// A number that no text has.
    mutating func takeNumber() -> UInt32 {
      repeat { next &+= 1 } while next == SourceLibrary.noFile || entries[next]?.text != nil
      return next
    }

    mutating func keep(_ source: SourceText, policy: SessionPolicy?) {
      entries[source.file] = SourceLibrary.Entry(text: source, policy: policy)
      if policy != nil, recentBytes > SourceLibrary.recentBytesMax { (recent, oldest, recentBytes) = ([], 0, 0) }
      recentBytes += source.bytes.count
      if recent.count < SourceLibrary.recentMax {
        recent.append(source)
      } else {
        recentBytes -= recent[oldest].bytes.count
        recent[oldest] = source
        oldest = (oldest + 1) % SourceLibrary.recentMax
      }
      guard entries.count > entriesMax else { return }
      entries = entries.filter { $0.value.text != nil }
      entriesMax = 2 * entries.count + SourceLibrary.recentMax
    }
  }

  private static let recentMax = 4096
  /// A server drops the last texts when they are larger together.
  private static let recentBytesMax = 32 << 20
  /// The file number of spans without a registered text.
  package static let noFile = UInt32.max

  private let state = Mutex(State())

  package init() {}

  /// The text that contains `span`; nil when the span has none, or the text was dropped.
  package subscript(span: SourceSpan) -> SourceText? {
    span == .none ? nil : state.withLock { $0.entries[span.file]?.text }
  }

  /// The same for a signal handler, which must not wait: also nil while another thread uses the library.
  func textAtCrash(of span: SourceSpan) -> SourceText? {
    span == .none ? nil : state.withLockIfAvailable { $0.entries[span.file]?.text } ?? nil
  }

  /// Whether a remote session wrote the text that contains `span`.
  func isRemote(_ span: SourceSpan) -> Bool { policy(of: span) != nil }

  /// The policy of the session that wrote the text that contains `span`.
  func policy(of span: SourceSpan) -> SessionPolicy? {
    span == .none ? nil : state.withLock { $0.entries[span.file]?.policy }
  }

  func add(
    _ text: String, name: String, linesBefore: Int = 0, policy: SessionPolicy? = nil, legacy: LegacyRules = .current,
    reading: TextReading? = nil, origin: StoredUnit? = nil
  ) -> SourceText {
    let file = state.withLock { $0.takeNumber() }
    let source = SourceText(
      name: name, text: text, file: file, linesBefore: linesBefore, legacy: legacy, reading: reading, origin: origin)
    state.withLock { $0.keep(source, policy: policy) }
    return source
  }
}
