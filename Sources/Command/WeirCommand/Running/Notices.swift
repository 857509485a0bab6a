import Synchronization

/// Shows what tasks beside the script tell people, such as the output of a subscription's handler.
final class Notices: Sendable {
  private let streams: Streams
  /// The editor of the prompt, whose line must not be written over.
  private let editor = Mutex<(any LineEditor)?>(nil)

  init(_ streams: Streams) { self.streams = streams }

  func show(_ text: String) {
    guard let editor = editor.withLock({ $0 }) else { return streams.report(text) }
    editor.makeRoom { [streams] in streams.report(text) }
  }

  func whileEditing<Value>(with editor: any LineEditor, _ body: () -> Value) -> Value {
    self.editor.withLock { $0 = editor }
    defer { self.editor.withLock { $0 = nil } }
    return body()
  }
}
