import WeirAnalytics

/// A value in a job, or the absence of one, with its JSON path for errors.
struct JobNode {
  let json: JSONValue
  let file: String
  private(set) var path = ""
  /// Errors never show the value of a secret.
  private var isSecret = false

  init(_ json: JSONValue, file: String) { (self.json, self.file) = (json, file) }

  private func child(_ json: JSONValue, _ step: String) -> JobNode {
    var node = JobNode(json, file: file)
    node.path = path.isEmpty ? step : path + (step.hasPrefix("[") ? "" : ".") + step
    return node
  }

  subscript(name: String) -> JobNode {
    var node = child(json.member(name) ?? .null, name)
    node.isSecret = name == "accessKey"
    return node
  }

  /// This value, or `other` when only that one is filled.
  func or(_ other: JobNode) -> JobNode { isEmpty && !other.isEmpty ? other : self }

  /// The names of an object's members.
  var names: [String] { json.memberNames }

  /// Whether the value is missing, a blank string or an empty list.
  var isEmpty: Bool { json.isNull || json.text?.allSatisfy(\.isWhitespace) ?? json.elements?.isEmpty ?? false }

  /// - Throws: `MissingParameter`, `EmptyParameter`
  @discardableResult
  func required() throws -> JobNode {
    guard !json.isNull else { throw error(.missingParameter, "it is needed") }
    guard !isEmpty else { throw error(.emptyParameter, "it must not be empty") }
    return self
  }

  /// - Throws: `MissingParameter`, and `BadParameter` for a value that is not an object.
  func object() throws -> JobNode {
    guard case .object = try required().json else { throw error(.badParameter, "an object `{…}` is expected") }
    return self
  }

  /// The elements of a list; none when the value is empty.
  func list() throws -> [JobNode] {
    if isEmpty { return [] }
    guard let elements = json.elements else { throw error(.badParameter, "a list `[…]` is expected") }
    return elements.enumerated().map { child($1, "[\($0)]") }
  }

  /// A scalar as a string with its blanks; nil when it is missing.
  /// - Throws: `BadParameter` for a list or an object, and for a `${name}` that got no value.
  func verbatim() throws -> String? {
    switch json {
    case .null: return nil
    case .bool(let flag): return String(flag)
    case .number(let digits): return digits
    case .array, .object: throw error(.badParameter, "a single value is expected")
    case .string(let text):
      guard let name = JobFile.unresolvedName(in: text.utf8) else { return text }
      throw error(.badParameter, isSecret ? "a `${…}` in it got no value" : JobFile.unresolvedReason(name))
    }
  }

  /// A scalar as a string without the blanks around it; nil when it is empty.
  func text() throws -> String? { isEmpty ? nil : try verbatim().map { Self.trimmed($0[...]) } }

  func delimiter(default usual: String) throws -> String { try verbatim().flatMap { $0.isEmpty ? nil : $0 } ?? usual }

  func requiredText() throws -> String { try required().text() ?? "" }

  static func trimmed(_ text: Substring) -> String {
    String(text.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
  }

  /// An integer, also from a string; nil when the value is empty.
  func integer(in range: ClosedRange<Int64> = .min ... .max) throws -> Int64? {
    guard let text = try text() else { return nil }
    guard let number = Int64(text) else { throw error(.badParameter, "an integer is expected, got '\(text)'") }
    guard range.contains(number) else {
      throw error(.badParameter, "it must be \(range.lowerBound) to \(range.upperBound), got \(number)")
    }
    return number
  }

  /// One of some words, in any case; the first of them when the value is empty.
  func word(among words: [String]) throws -> String {
    let text = try text() ?? words[0]
    guard let word = words.first(where: { $0.lowercased() == text.lowercased() }) else {
      throw error(.badParameter, "it is one of \(words.joined(separator: ", ")), got '\(text)'")
    }
    return word
  }

  /// A truth value, also from a word in any case; nil when the value is empty.
  func flag() throws -> Bool? {
    guard let text = try text() else { return nil }
    guard let flag = Bool(text.lowercased()) else {
      throw error(.badParameter, "true or false is expected, got '\(text)'")
    }
    return flag
  }
}
