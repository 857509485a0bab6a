import CEditLine

extension EditLineEditor {
  /// Indents the lines within brackets from now on, and colours what is typed.
  func useStyle(isColoured: Bool) {
    let highlighter: weir_edit_highlighter = { context, text, colours in
      let editor = Unmanaged<EditLineEditor>.fromOpaque(context!).takeUnretainedValue()
      let line = String(cString: text)
      // A string or comment may have begun in an earlier line.
      let all = InputStyle.colours(of: editor.entry(endingWith: line))
      for (index, colour) in all.suffix(line.utf8.count).enumerated() { colours[index] = colour.rawValue }
    }
    weir_edit_set_style(handle, Unmanaged.passUnretained(self).toOpaque(), isColoured ? highlighter : nil) {
      let editor = Unmanaged<EditLineEditor>.fromOpaque($0!).takeUnretainedValue()
      return Int32(clamping: InputStyle.indentation(after: editor.entry(endingWith: String(cString: $1))))
    }
  }

  private func entry(endingWith text: String) -> String { earlier.isEmpty ? text : earlier + "\n" + text }
}
