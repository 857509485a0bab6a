import Synchronization
import WeirSyntax

/// Hides the passwords of accounts and outgoing connections in scripts that errors, histories and status tables show.
///
///     Secrets.masked("notify('ws://ann:pw@host')")  // notify('ws://ann:**@host')
///
/// It does not use the lexer, because the script may be invalid. Each hidden character becomes `*`, so columns stay.
package enum Secrets {
  /// The secrets that plug-ins have declared.
  private struct Declared {
    var qualifiedFunctions: Set<String> = []
    /// Function names without their modules. A script's own function of such a name counts too: a text does not
    /// show whether its session has run `use`.
    var functions: Set<[UInt8]> = Secrets.accountFunctions.union([Array("xdb".utf8)])
    var keys: Set<[UInt8]> = []
  }

  /// The numbers in their calls are hidden too, because a password of digits may lack its quotes.
  private static let accountFunctions = names("login", "createUser", "changePwd", "resetPwd")
  /// The functions that take another function, or its name, before the arguments for it.
  private static let callers = names(
    "call", "each", "peach", "loop", "ploop", "funcByName", "remoteRun", "remoteRunWithCompression", "rpc", "submitJob")

  private static func names(_ names: String...) -> Set<[UInt8]> { Set(names.map { Array($0.utf8) }) }

  /// The declarations belong to the process, because a text is also shown where its session is not known.
  private static let declared = Mutex(Declared())
  private static let words = ["pass", "pwd", "secret", "token", "authorization", "key=", "signature=", "sig="].map {
    Array($0.utf8)
  }
  private static let star = UInt8(ascii: "*")

  /// Adds the secrets of the plug-ins of a new catalog.
  static func declare(_ plugIns: [PlugIn]) {
    declared.withLock { declared in
      for plugIn in plugIns {
        for function in plugIn.secretFunctions {
          declared.qualifiedFunctions.insert("\(plugIn.name)::\(function)")
          declared.functions.insert(Array(function.utf8))
        }
        for key in plugIn.secretKeys { declared.keys.insert(Array(key.utf8)) }
      }
    }
  }

  /// Whether a function, named with its module, takes passwords.
  static func areTaken(by name: String) -> Bool { declared.withLock { $0.qualifiedFunctions.contains(name) } }

  /// Whether the name of a parameter says that it takes a secret, as `password`, `newPwd` and `apiKey` do.
  static func areNamed(by parameter: FunctionParameter) -> Bool { isSecretName(parameter.name) }

  static func isSecretName(_ name: String) -> Bool {
    let name = name.lowercased().utf8.filter { $0 != UInt8(ascii: "_") }
    return parameterEndings.contains { name.reversed().starts(with: $0.utf8.reversed()) }
  }

  /// A plain `token` is often no secret, such as the symbol of a coin or a word of a text.
  private static let parameterEndings = [
    "password", "passwd", "passphrase", "pwd", "secret", "apikey", "accesskey", "secretkey", "privatekey", "apitoken",
    "accesstoken", "authtoken", "authorization",
  ]

  /// Hides the secrets of the URLs and connection strings in a text.
  static func maskedURLs(_ text: String) -> String { masked(masked(text, hideURLs), hideAttributes) }

  /// Whether a name or a query suggests a secret, as `userPassword` does.
  static func areSuggested(by text: some Collection<UInt8>) -> Bool {
    let lower = text.map { $0 | 0x20 }
    return words.contains { word in lower.indices.contains { lower[$0...].starts(with: word) } }
  }

  /// Hides the secrets of URLs, and the strings in calls of these functions. A script with such a call, or with a
  /// secret key, also loses the strings that follow that key or a word like `password` on their line.
  package static func masked(_ script: String) -> String {
    masked(script) { bytes, isHidden in
      hideURLs(bytes, &isHidden)
      hideAttributes(bytes, &isHidden)
      hideNamedValues(bytes, &isHidden)
      if hideStrings(bytes, &isHidden, afterWords: false) { _ = hideStrings(bytes, &isHidden, afterWords: true) }
    }
  }

  /// Replaces a part of a script by its masked form, where a message quotes it.
  static func replacing(_ written: [Unicode.Scalar], by masked: [Unicode.Scalar], in message: String) -> String {
    guard written != masked, written.count == masked.count else { return message }
    var scalars = Array(message.unicodeScalars)
    if let start = scalars.indices.last(where: { scalars[$0...].starts(with: written) }) {
      scalars.replaceSubrange(start..<start + written.count, with: masked)
    }
    return String(String.UnicodeScalarView(scalars))
  }

  private static func masked(_ text: String, _ hide: ([UInt8], inout [Bool]) -> Void) -> String {
    let bytes = Array(text.utf8)
    var isHidden = [Bool](repeating: false, count: bytes.count)
    hide(bytes, &isHidden)
    guard isHidden.contains(true) else { return text }
    let starts = bytes.indices.filter { !isHidden[$0] || !UTF8.isContinuation(bytes[$0]) }
    let shown = starts.map { isHidden[$0] ? star : bytes[$0] }
    return String(decoding: shown, as: UTF8.self)
  }

  /// Hides `password` in `scheme://user:password@host`, and a query that suggests a secret.
  private static func hideURLs(_ bytes: [UInt8], _ isHidden: inout [Bool]) {
    var index = 0
    while index < bytes.count {
      index += 1
      guard bytes[index - 1] == UInt8(ascii: ":"), bytes[index...].starts(with: "//".utf8) else { continue }
      // A URL that is a string of its own may have spaces.
      let before = bytes[..<(index - 1)].last { !isWordByte($0) }
      let ends = before.map("\"'".utf8.contains) == true ? "\"'\n" : "\"' \n"
      let url = bytes[(index + 2)...].prefix { !ends.utf8.contains($0) }
      // A password may have `/` and `@` that nobody has escaped.
      if let end = url.lastIndex(of: UInt8(ascii: "@")), let colon = url[..<end].firstIndex(of: UInt8(ascii: ":")) {
        for hidden in colon + 1..<end { isHidden[hidden] = true }
      }
      if let mark = url.firstIndex(of: UInt8(ascii: "?")), areSuggested(by: url[mark...]) {
        for hidden in mark + 1..<url.endIndex { isHidden[hidden] = true }
      }
      index = url.endIndex
    }
  }

  /// Hides the values of `PWD=` and `Password=` in the ODBC connection strings of a text.
  private static func hideAttributes(_ bytes: [UInt8], _ isHidden: inout [Bool]) {
    var hasSource: Bool = false
    var values: [Range<Int>] = []
    for sign in bytes.indices where bytes[sign] == UInt8(ascii: "=") && sign >= values.last?.upperBound ?? 0 {
      let word: [UInt8] = bytes[..<sign].reversed().drop { $0 == UInt8(ascii: " ") }.prefix(while: isWordByte)
        .reversed()
      let key: String = String(decoding: word, as: UTF8.self).lowercased()
      if key == "dsn" || key == "driver" { hasSource = true }
      guard key == "pwd" || key == "password" else { continue }
      let rest: ArraySlice<UInt8> = bytes[(sign + 1)...]
      // A value in braces may have semicolons and braces, so the rest of its string is hidden.
      let ends: String = rest.first == UInt8(ascii: "{") ? "\"\n" : ";\"\n"
      values.append(rest.prefix { !ends.utf8.contains($0) }.indices)
    }
    if hasSource { for hidden in values.joined() { isHidden[hidden] = true } }
  }

  /// Hides the string in `password = "…"` and `"apiKey": "…"`, and the value of `pass` in a statement on a user.
  private static func hideNamedValues(_ bytes: [UInt8], _ isHidden: inout [Bool]) {
    var index: Int = 0
    var previous: String = ""
    var isOnUser: Bool = false
    /// The quote of the string around `index`. That string may be a script with strings of its own.
    var quote: UInt8?
    while index < bytes.count {
      let (byte, token) = (bytes[index], bytes[index...].prefix(while: isWordByte))
      let opens: Bool = "\"'".utf8.contains(byte) && !isApostrophe(at: index, bytes)
      index = max(token.endIndex, index + (byte == UInt8(ascii: "\\") ? 2 : 1))
      if byte == quote || byte == UInt8(ascii: "\n") {
        quote = nil
      } else if quote == nil, opens {
        quote = byte
      }
      if byte == UInt8(ascii: ";") { isOnUser = false }
      guard (2...64).contains(token.count), index < bytes.count else { continue }
      let word: String = String(decoding: token, as: UTF8.self).lowercased()
      defer { previous = word }
      if word == "user", previous == "create" || previous == "alter" { isOnUser = true }
      // Other systems write `password` or `identified by`, which ends in a syntax error.
      let isOption: Bool = word == "pass" || word == "password" || word == "by" && previous == "identified"
      guard isOption || isSecretName(word) else { continue }
      let isKey: Bool = bytes[index] == quote
      let gap: ArraySlice<UInt8> = bytes[(isKey ? index + 1 : index)...].prefix { " \t\n=:".utf8.contains($0) }
      let assigns: Bool = gap.contains { "=:".utf8.contains($0) }
      var start: Int = gap.endIndex
      guard start < bytes.count, assigns ? isOnUser || !isOption || word == "password" : isOption && !isKey else {
        continue
      }
      if isOnUser, word == "pass", isWordByte(bytes[start]) {
        for hidden in bytes[start...].prefix(while: { !" ;\n".utf8.contains($0) }).indices { isHidden[hidden] = true }
      }
      if isKey { (quote, index) = (nil, index + 1) }
      // SQL doubles a quote inside a string.
      while start < bytes.count, bytes[start] != quote, "\"'`".utf8.contains(bytes[start]) {
        let value: ArraySlice<UInt8> = content(ofStringAt: start, bytes)
        for hidden in value.indices { isHidden[hidden] = true }
        start = value.endIndex + 1
        index = start
      }
    }
  }

  /// - Returns: whether the script calls one of the functions, or has one of the keys.
  private static func hideStrings(_ bytes: [UInt8], _ isHidden: inout [Bool], afterWords: Bool) -> Bool {
    var index = 0
    /// The open brackets of the call.
    var depth = 0
    var hidesLine = false
    var hasCall = false
    var hidesNumbers = false
    var passesFunction = false
    let known: Declared = declared.withLock { $0 }
    while index < bytes.count {
      let byte = bytes[index]
      let isQuoted = "\"'`".utf8.contains(byte) && (depth > 0 || !isApostrophe(at: index, bytes))
      let token = isQuoted ? content(ofStringAt: index, bytes) : bytes[index...].prefix(while: isWordByte)
      let next = isQuoted ? token.endIndex + (byte == UInt8(ascii: "`") ? 0 : 1) : max(token.endIndex, index + 1)
      // A string may be a script for `runScript`.
      let isCall = calls(known.functions, token, in: bytes)
      let isKey: Bool = isQuoted && known.keys.contains(Array(token))
      let isSecretNumber: Bool = hidesNumbers && depth > 0 && byte &- 0x30 <= 9
      if isSecretNumber || isQuoted && (depth > 0 || hidesLine || isCall) {
        for hidden in token.indices { isHidden[hidden] = true }
      }
      if depth == 0, !token.isEmpty { hidesNumbers = accountFunctions.contains(Array(token)) }
      if !token.isEmpty, callers.contains(Array(token)) { passesFunction = true }
      if afterWords, isKey || areSuggested(by: token) { hidesLine = true }
      if bytes[min(next, bytes.count) - 1] == UInt8(ascii: "\n") { (hidesLine, passesFunction) = (false, false) }
      hasCall = hasCall || isCall || isKey
      index = next
      if isCall, !isQuoted, depth == 0 {
        // Behind the bracket, or behind the comma in `call(mqtt::connect, …)`.
        index = bytes[next...].prefix { $0 == UInt8(ascii: " ") }.endIndex + 1
        depth = 1
      } else if depth == 0, passesFunction, known.functions.contains(Array(token)) {
        depth = 1
      } else if depth > 0, "({".utf8.contains(byte) {
        depth += 1
      } else if depth > 0, ")}".utf8.contains(byte) {
        // The arguments of a partial application go on in `f{1}(2)`.
        if index < bytes.count, "({".utf8.contains(bytes[index]) { index += 1 } else { depth -= 1 }
      }
    }
    return hasCall
  }

  private static func calls(_ functions: Set<[UInt8]>, _ token: ArraySlice<UInt8>, in bytes: [UInt8]) -> Bool {
    token.split(whereSeparator: { !isWordByte($0) }).contains { word in
      guard let next = bytes[word.endIndex...].first(where: { $0 != UInt8(ascii: " ") }) else { return false }
      let isQualified = bytes[..<word.startIndex].last == UInt8(ascii: ":")
      return (isQualified ? "({," : "({").utf8.contains(next) && functions.contains(Array(word))
    }
  }

  /// A string without its quotes. It ends with its line at the latest, so an apostrophe in a comment does no harm.
  private static func content(ofStringAt start: Int, _ bytes: [UInt8]) -> ArraySlice<UInt8> {
    let rest = bytes[(start + 1)...]
    guard bytes[start] != UInt8(ascii: "`") else { return rest.prefix(while: isWordByte) }
    var isEscaped = false
    return rest.prefix { byte in
      defer { isEscaped = !isEscaped && byte == UInt8(ascii: "\\") }
      return byte != UInt8(ascii: "\n") && (isEscaped || byte != bytes[start])
    }
  }

  /// Whether a quote lies inside a word, as in a comment.
  private static func isApostrophe(at index: Int, _ bytes: [UInt8]) -> Bool {
    bytes[index] == UInt8(ascii: "'") && index > 0 && isWordByte(bytes[index - 1])
  }

  private static func isWordByte(_ byte: UInt8) -> Bool {
    byte >= 0x80 || byte == UInt8(ascii: "_") || byte &- 0x30 <= 9 || (byte | 0x20) &- 0x61 < 26
  }
}

extension ScriptError {
  /// A syntax error quotes the token that it points at, which may be a password. This one quotes stars instead.
  package init(_ error: SyntaxError, in source: SourceText) {
    self.init(error, at: error.span)
    let start = source.position(of: error.span.start)
    let end = source.position(of: max(error.span.end, error.span.start))
    func token(_ line: String) -> [Unicode.Scalar] {
      let rest = line.unicodeScalars.dropFirst(start.column - 1)
      return Array(end.line == start.line ? rest.prefix(end.column - start.column) : rest)
    }
    let written: [Unicode.Scalar] = token(source.line(start.line))
    let masked: [Unicode.Scalar] = token(source.maskedLines(start.line...start.line)[0])
    text = Secrets.replacing(written, by: masked, in: text)
    hint = hint.map { Secrets.replacing(written, by: masked, in: $0) }
  }
}

extension SourceText {
  /// The text of some lines, with passwords hidden. The call that takes a password may begin on an earlier line.
  package func maskedLines(_ lines: ClosedRange<Int>) -> [String] {
    let text = Secrets.masked((lines.lowerBound - 20...lines.upperBound).map(line).joined(separator: "\n"))
    return text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false).suffix(lines.count).map {
      String(decoding: $0, as: UTF8.self)
    }
  }
}

extension Function {
  /// The name for a status table. That of a partial application has its arguments.
  package var maskedName: String { Secrets.masked(name) }
}
