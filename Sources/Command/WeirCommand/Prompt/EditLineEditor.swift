import CEditLine
import Synchronization
import WeirHost

/// Lines of a terminal, edited with libedit: arrow keys, history, search with Ctrl-R, completion with Tab.
package final class EditLineEditor: LineEditor, @unchecked Sendable {
  // `@unchecked`: libedit is used by the thread that reads lines only; `interrupt` and `makeRoom` go through a
  // descriptor of its own.
  let handle: OpaquePointer
  let completions: @Sendable (CompletionRequest) -> Completions
  /// The lines of the entry above the one that is edited.
  private(set) var earlier = ""
  /// What Tab was pressed at last.
  var lastRequest: CompletionRequest?
  /// What others want to write while a line is read; nil while none is.
  private let writers = Mutex<[@Sendable () -> Void]?>(nil)

  static var hasUTF8Locale: Bool { weir_edit_use_utf8() }

  /// Nil when the terminal cannot be used, as where `TERM` is unknown to the system.
  package init?(input: StandardInput, completions: @escaping @Sendable (CompletionRequest) -> Completions) {
    guard let handle = weir_edit_open(input.descriptor) else { return nil }
    self.handle = handle
    self.completions = completions
    weir_edit_set_completer(handle, Unmanaged.passUnretained(self).toOpaque()) { context, before, behind in
      Unmanaged<EditLineEditor>.fromOpaque(context!).takeUnretainedValue().complete(
        String(cString: before), String(cString: behind))
    }
    weir_edit_set_writer(handle, Unmanaged.passUnretained(self).toOpaque()) { context in
      Unmanaged<EditLineEditor>.fromOpaque(context!).takeUnretainedValue().letOthersWrite(goesOn: true)
    }
  }

  deinit { weir_edit_close(handle) }

  package func readLine(prompt: String, behind earlier: String) -> LineEvent {
    self.earlier = earlier
    lastRequest = nil
    writers.withLock { $0 = [] }
    defer { letOthersWrite(goesOn: false) }
    var text: UnsafeMutablePointer<CChar>?
    defer { weir_edit_free(text) }
    switch weir_edit_read(handle, prompt, &text) {
    case WEIR_EDIT_LINE: return .line(String(cString: text!))
    case WEIR_EDIT_INTERRUPTED: return .interrupted
    default: return .end
    }
  }

  package func makeRoom(for write: @escaping @Sendable () -> Void) {
    let isReading = writers.withLock { writers in
      writers?.append(write)
      return writers != nil
    }
    if isReading { weir_edit_make_room(handle) } else { write() }
  }

  /// - Parameter goesOn: whether the line is read further.
  private func letOthersWrite(goesOn: Bool) {
    let waiting = writers.withLock { writers in
      defer { writers = goesOn ? [] : nil }
      return writers ?? []
    }
    for write in waiting { write() }
  }

  package func interrupt() { weir_edit_interrupt(handle) }
  package func remember(_ entry: String) { weir_edit_remember(handle, entry) }
}
