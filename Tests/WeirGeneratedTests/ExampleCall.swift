import Weir
import WeirRuntime

/// The call of a function in the sample of its help, taken apart at its arguments.
struct ExampleCall {
  let function: Builtin
  /// The script up to the first argument, and behind the last one.
  private let before: String
  private let after: String
  let arguments: [String]

  /// Functions whose answers depend on the time, or on which of two threads is faster, and those that take as long as
  /// they are told.
  private static let changing = ["now(", "sleep(", "evalTimer(", "submitJob", "scheduleJob"]

  /// - Returns: nil for an example in which the function is not called by `name(…)`, and for one whose answer changes.
  init?(_ function: Builtin) {
    // Examples write to /tmp; here their files belong into the working directory.
    let script = (function.help?.sampleScript ?? "").replacing("\"/tmp/", with: "\"")
    guard !ExampleCall.changing.contains(where: script.contains) else { return nil }
    guard let open = ExampleCall.start(of: function.name, in: script) else { return nil }
    var arguments = [""]
    var depth = 0
    var quote: Character?
    var index = open
    while index < script.endIndex {
      let character = script[index]
      if let end = quote {
        if character == end { quote = nil }
      } else if character == "\"" || character == "'" {
        quote = character
      } else if "([{".contains(character) {
        depth += 1
      } else if ")]}".contains(character) {
        if depth == 0 { break }
        depth -= 1
      }
      if character == ",", depth == 0, quote == nil {
        arguments.append("")
      } else {
        arguments[arguments.count - 1].append(character)
      }
      index = script.index(after: index)
    }
    guard index < script.endIndex else { return nil }
    self.function = function
    before = String(script[..<open])
    after = String(script[index...])
    self.arguments = arguments == [""] ? [] : arguments.map { String($0.drop { $0 == " " }) }
  }

  /// Whether the example is nothing but the call, with arguments in the order of the parameters, and writes no file.
  var isWholeScript: Bool {
    before == function.name + "(" && !arguments.contains { $0.contains("weirExample") } && after == ")"
      && !arguments.isEmpty
      && !arguments.contains { $0.prefix { $0.isLetter || $0.isNumber }.count > 0 && $0.contains("=") }
  }

  /// The index of the first argument in the last call of `name`.
  private static func start(of name: String, in script: String) -> String.Index? {
    let (text, pattern) = (Array(script), Array(name + "("))
    guard text.count >= pattern.count else { return nil }
    let isPartOfWord = { (character: Character) in character.isLetter || character.isNumber || "_.".contains(character)
    }
    let place = (0...(text.count - pattern.count)).last { place in
      text[place..<(place + pattern.count)].elementsEqual(pattern) && (place == 0 || !isPartOfWord(text[place - 1]))
    }
    return place.map { script.index(script.startIndex, offsetBy: $0 + pattern.count) }
  }

  /// The example with other arguments.
  func script(_ arguments: [String]) -> String { before + arguments.joined(separator: ", ") + after }
}
