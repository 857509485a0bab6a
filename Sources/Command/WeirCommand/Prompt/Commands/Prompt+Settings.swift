import WeirCommandIO
import WeirSyntax

// Commands that change how the prompt shows things.
extension Prompt {
  func setTimer(_ word: String) {
    switch word {
    case "on": state.isTimed = true
    case "off": state.isTimed = false
    case "": say("the timer is \(state.isTimed ? "on" : "off")")
    default: complain(".timer takes `on` or `off`, not `\(word)`")
    }
  }

  func setMode(_ word: String) {
    if word.isEmpty { return say("the mode is \(state.mode.rawValue)") }
    guard let mode = ValueView.Mode(rawValue: word) else {
      let known = ValueView.Mode.allCases.map(\.rawValue)
      let nearest = Suggestion.nearest(to: word, among: known)
      return complain(
        "there is no mode `\(word)`; \(nearest.map { "did you mean `\($0)`?" } ?? "there are \(known.joined(separator: ", "))")"
      )
    }
    state.mode = mode
  }

  func setRows(_ word: String) {
    if word.isEmpty { return say(shownRows) }
    if word == "screen" {
      state.rows = nil
    } else if word == "all" {
      state.rows = .all
    } else if let count = Int(word), count > 0 {
      state.rows = .most(count)
    } else {
      complain(".maxrows takes a positive number, `all` or `screen`, not `\(word)`")
    }
  }

  private var shownRows: String {
    switch state.rows {
    case .most(let count): "\(count) rows are shown"
    case .all: "all rows are shown"
    case .lines, nil: "as many rows are shown as the screen has"
    }
  }

  func writeNext(_ path: String) {
    let name = path.filter { $0 != "\"" }
    if name.isEmpty { return complain(".once needs a file") }
    state.file = name
  }

  func redirectOutput(_ path: String) {
    let name = path.filter { $0 != "\"" }
    do { try output.redirect(to: name.isEmpty || name == "stdout" ? nil : name) } catch { complain(error) }
  }
}
