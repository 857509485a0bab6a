import WeirAnalytics
import WeirHost
import WeirTables

/// Cuts a text into tokens, and makes the terms of an index from them.
struct SearchAnalyzer: Sendable {
  let name: String
  /// The separator of the tokenizer `simple`; nil for the others.
  private var delimiter: [UInt8]?
  private var stopWords: Set<[UInt8]> = []
  private var foldsCase = true
  private var foldsWidth = true
  /// The words of the tokenizer `jieba`; nil for the others.
  private var segmenter: JiebaSegmenter?
  /// The settings that are not followed.
  private(set) var warnings: [String] = []

  /// The member that Weir adds to `analyzer.json`: the folder that its relative paths start from.
  static let folderKey = "weir_folder"

  /// Stands for an analyzer in a schema that cuts no text.
  init(unloaded name: String) { self.name = name }

  /// - Parameter definitions: the contents of `analyzer.json`.
  init(named name: String, in definitions: JSONValue, on disk: any Disk) throws {
    self.name = name
    guard let definition = (definitions.member("analyzers") ?? definitions).member(name) else {
      guard ["simple_analyzer", "singlews_analyzer", "jieba_analyzer"].contains(name) else {
        throw SearchFailure("the analyzer \(name.cited) is not known; define it in analyzer.json")
      }
      delimiter = name == "simple_analyzer" ? [32] : nil
      if name == "jieba_analyzer" { segmenter = try JiebaFiles(.null, folder: "/", on: disk).segmenter() }
      return
    }
    let tokenizer = definitions.setting("tokenizer_config")?.setting("tokenizers")?.elements?.first {
      $0.setting("tokenizer_name")?.text == definition.setting("tokenizer_name")?.text ?? ""
    }
    func setting(_ key: String, in group: String) -> String? {
      let own = definition.setting(group)?.setting(key) ?? definition.setting(key)
      return (own ?? tokenizer?.setting(key) ?? tokenizer?.setting("parameters")?.setting(key))?.scalarText
    }
    switch setting("tokenizer_type", in: "tokenizer_configs") ?? "" {
    case "simple": delimiter = Array((setting("delimiter", in: "tokenizer_configs") ?? " ").utf8)
    case "singlews": break
    case "jieba":
      let parameters = tokenizer?.setting("parameters") ?? definition.setting("tokenizer_configs") ?? .null
      let files = try JiebaFiles(parameters, folder: definitions.member(Self.folderKey)?.text ?? "/", on: disk)
      segmenter = try files.segmenter()
      warnings += files.warnings
    case let other: throw SearchFailure.notBuilt("the analyzer \(name.cited) has the tokenizer_type \(other.cited)")
    }
    guard delimiter != [] else { throw SearchFailure("the analyzer \(name.cited) has an empty delimiter") }
    let known = """
      tokenizer_configs tokenizer_name tokenizer_type delimiter stopwords normalize_options case_sensitive
      width_sensitive traditional_sensitive dict_path hmm_path user_dict_path idf_path stop_word_path
      """
    for group in [definition, definition.setting("tokenizer_configs"), definition.setting("normalize_options")] {
      warnings += group?.ignoredSettings(known: known) ?? []
    }
    if setting("traditional_sensitive", in: "normalize_options") == "false" {
      warnings.append("`traditional_sensitive` has no effect: traditional and simplified characters differ")
    }
    foldsCase = setting("case_sensitive", in: "normalize_options") != "true"
    foldsWidth = setting("width_sensitive", in: "normalize_options") != "true"
    for word in definition.setting("stopwords")?.elements?.compactMap(\.text) ?? [] {
      var term: [UInt8] = []
      word.withSearchBytes { normalize($0, into: &term) }
      stopWords.insert(term)
    }
  }

  /// Calls `body` with each word and each separator, in the letters of the original.
  @inline(__always)
  func forEachToken(of text: TextBytes, _ body: (_ token: TextBytes, _ isWord: Bool) -> Void) {
    var start = 0
    var segments = segmenter?.segments(of: text)[...]
    while start < text.count {
      let (end, isWord) =
        segments?.popFirst() ?? delimiter.map { Self.token(text, start, delimiter: $0) } ?? Self.token(text, start)
      body(text.part(start, end), isWord)
      start = end
    }
  }

  /// Calls `body` with each term and its position. A stop word takes a position, and is no term.
  /// - Parameter position: of the first word; afterwards that after the last word.
  @inline(__always)
  func forEachTerm(of text: TextBytes, position: inout Int, _ body: (TextBytes, Int) -> Void) {
    var term: [UInt8] = []
    forEachToken(of: text) { token, isWord in
      guard isWord else { return }
      defer { position += 1 }
      if stopWords.isEmpty, token.allSatisfy({ $0 &- 65 >= 26 && ($0 < 0xC0 || (0xE4...0xE9).contains($0)) }) {
        // Small ASCII letters and Chinese characters are normal already.
        return body(token, position)
      }
      normalize(token, into: &term)
      if stopWords.isEmpty || !stopWords.contains(term) { term.withUnsafeBufferPointer { body($0, position) } }
    }
  }

  /// The whole text as one term.
  func term(_ text: TextBytes) -> [UInt8] {
    var term: [UInt8] = []
    normalize(text, into: &term)
    return term
  }

  private func normalize(_ token: TextBytes, into term: inout [UInt8]) {
    term.removeAll(keepingCapacity: true)
    var index = 0
    while index < token.count {
      var (code, end) = Self.character(token, index)
      if foldsWidth { code = Self.halfWidth(code) }
      if code < 0x80 {
        term.append(UInt8(foldsCase && code &- 65 < 26 ? code | 32 : code))
      } else if foldsCase, let scalar = Unicode.Scalar(code), scalar.properties.changesWhenLowercased {
        term += scalar.properties.lowercaseMapping.utf8
      } else {
        term += token.part(index, end)
      }
      index = end
    }
  }

  // MARK: Tokenizers

  @inline(__always)
  private static func token(_ text: TextBytes, _ start: Int, delimiter: [UInt8]) -> (end: Int, isWord: Bool) {
    let first = delimiter[0]
    var end = start
    while end < text.count, text[end] != first || !text.has(delimiter, at: end) { end += 1 }
    return end == start ? (start + delimiter.count, false) : (end, true)
  }

  /// A run of letters, a run of digits, or one other character.
  private static func token(_ text: TextBytes, _ start: Int) -> (end: Int, isWord: Bool) {
    func next(_ index: Int) -> (code: UInt32, end: Int) {
      guard index < text.count else { return (0, index) }
      let (code, end) = character(text, index)
      return (halfWidth(code), end)
    }
    func isLetter(_ code: UInt32) -> Bool {
      (code | 32) &- 97 < 26 || (0xC0...0x24F).contains(code) && code != 0xD7 && code != 0xF7
    }
    var (first, end) = next(start)
    while true {
      let (code, after) = next(end)
      if isLetter(first) {
        guard isLetter(code) || code == 38 || code == 43 || code == 39 else { return (end, true) }
      } else if first &- 48 < 10 {
        guard code &- 48 < 10 || (code == 46 || code == 47) && next(after).code &- 48 < 10 else { return (end, true) }
      } else {
        return (end, first >= 0x3001 || Unicode.Scalar(first)?.properties.isWhitespace != true)
      }
      end = after
    }
  }

  /// Decodes one character of UTF-8.
  @inline(__always)
  static func character(_ text: TextBytes, _ index: Int) -> (code: UInt32, end: Int) {
    let first = text[index]
    guard first >= 0xC0 else { return (UInt32(first), index + 1) }
    let length = min((~first).leadingZeroBitCount, 4)
    let end = min(index + length, text.count)
    var code = UInt32(first) & (0x7F >> UInt32(length))
    for next in index + 1..<end { code = code << 6 | UInt32(text[next] & 0x3F) }
    return (code, end)
  }

  private static func halfWidth(_ code: UInt32) -> UInt32 {
    code == 0x3000 ? 32 : (0xFF01...0xFF5E).contains(code) ? code - 0xFEE0 : code
  }
}
