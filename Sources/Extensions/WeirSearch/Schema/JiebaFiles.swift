import Synchronization
import WeirAnalytics
import WeirHost
import WeirTables

/// Finds and reads the files of a `jieba` tokenizer: those that `analyzer.json` names, or those of Python's package.
struct JiebaFiles {
  private let disk: any Disk
  private var dictionaries: [String] = []
  /// A model in the format of cppjieba, and the package's folder with one.
  private var modelFile: String?
  private var modelFolder: String?
  private(set) var warnings: [String] = []

  /// The last segmenter, by the paths, sizes and times of its files. Reading them takes a tenth of a second.
  private static let cache = Mutex<(key: [String], segmenter: JiebaSegmenter)?>(nil)

  /// - Parameter folder: the folder that relative paths start from.
  init(_ parameters: JSONValue, folder: String, on disk: any Disk) throws {
    self.disk = disk
    func named(_ key: String) throws -> String? {
      // Havenask's own paths lead into its container.
      guard let written = parameters.setting(key)?.text, !written.isEmpty, !written.hasPrefix("{{"),
        !written.hasPrefix("${")
      else { return nil }
      let path = FilePath.join(folder, written)
      if try disk.status(of: path)?.kind == .file { return path }
      guard written.hasPrefix(SearchInstallation.root + "/") else {
        throw SearchFailure("\(key): there is no file '\(path)'")
      }
      return nil
    }
    let own = try named("dict_path")
    guard let dictionary = try own ?? Self.installedDictionary(on: disk) else {
      throw SearchFailure(
        "jieba needs a dictionary: run `pip install jieba`, or name a file with `dict_path` in analyzer.json")
    }
    dictionaries = [dictionary] + (try named("user_dict_path").map { [$0] } ?? [])
    modelFile = try named("hmm_path")
    let beside = FilePath.parent(of: dictionary) + "/finalseg"
    if modelFile == nil, try disk.exists(beside + "/prob_emit.py") { modelFolder = beside }
    if try named("stop_word_path") != nil {
      warnings.append("`stop_word_path` has no effect; list the words in `stopwords`")
    }
  }

  /// Looks where Python would, without running it.
  private static func installedDictionary(on disk: any Disk) throws -> String? {
    func folders(_ variable: String) -> [String] {
      SystemProcess.environment(variable)?.split(separator: ":").map(String.init) ?? []
    }
    let prefixes =
      folders("VIRTUAL_ENV") + folders("CONDA_PREFIX") + folders("HOME").map { $0 + "/.local" }
      + folders("PATH").map(FilePath.parent(of:)) + ["/usr/local", "/usr"]
    // A folder that cannot be read has no package for this user.
    let sites = prefixes.flatMap { prefix in
      ((try? disk.list(prefix + "/lib")) ?? []).filter { $0.hasPrefix("python3") }.flatMap { version in
        ["site-packages", "dist-packages"].map { "\(prefix)/lib/\(version)/\($0)" }
      }
    }
    return (folders("PYTHONPATH") + sites).map { $0 + "/jieba/dict.txt" }.first { (try? disk.exists($0)) == true }
  }

  func segmenter() throws -> JiebaSegmenter {
    let key = try (dictionaries + [modelFile, modelFolder].compactMap { $0 }).map { path in
      try disk.status(of: path).map { "\(path) \($0.size) \($0.modified)" } ?? path
    }
    if let known = Self.cache.withLock({ $0 }), known.key == key { return known.segmenter }
    let model = try modelFile.map(readModel) ?? modelFolder.map(readPythonModel)
    let texts = try dictionaries.map { try disk.copiedContents(of: $0) }
    let segmenter = texts[0].withUnsafeBufferPointer { first in
      (texts.dropFirst().first ?? []).withUnsafeBufferPointer {
        JiebaSegmenter(dictionaries: [first, $0], model: model)
      }
    }
    Self.cache.withLock { $0 = (key, segmenter) }
    return segmenter
  }

  /// Lines without `#`: the start, four of transitions, and four of emissions such as `字:-6.3,词:-7.1`.
  private func readModel(_ path: String) throws -> JiebaModel {
    let lines = DecodedText.lines(of: try disk.text(of: path)).filter { !$0.isEmpty && !$0.hasPrefix("#") }
    let numbers = lines.prefix(5).flatMap { $0.split(separator: " ").compactMap { Double($0) } }
    guard lines.count == 9, numbers.count == 20 else { throw SearchFailure("'\(path)' is no model of cppjieba") }
    var model = JiebaModel(start: Array(numbers[..<4]), transitions: Array(numbers[4...]))
    for (state, line) in lines.dropFirst(5).enumerated() {
      for entry in line.unicodeScalars.split(separator: ",") {
        model.emissions[state][entry.first?.value ?? 0] = Double(String(entry.dropFirst(2)))
      }
    }
    return model
  }

  /// The package has its model as literals of Python: `P={'B': {'\u4e00': -3.6, …}, …}`.
  private func readPythonModel(_ folder: String) throws -> JiebaModel {
    func forEachEntry(of name: String, _ body: (_ outer: Int, _ key: String, Double) -> Void) throws {
      let parts = try disk.copiedContents(of: "\(folder)/prob_\(name).py").split(separator: UInt8(ascii: "'"))
      var outer = 0
      for index in stride(from: 1, to: parts.count - 1, by: 2) {
        let key = String(decoding: parts[index], as: UTF8.self)
        let digits = parts[index + 1].dropFirst(2).prefix { $0 != UInt8(ascii: ",") && $0 != UInt8(ascii: "}") }
        if let number = Double(String(decoding: digits, as: UTF8.self)) {
          body(outer, key, number)
        } else {
          outer = state(key)
        }
      }
    }
    func state(_ key: String) -> Int { key.first.flatMap(JiebaModel.states.firstIndex) ?? 0 }
    var model = JiebaModel()
    try forEachEntry(of: "start") { model.start[state($1)] = $2 }
    try forEachEntry(of: "trans") { model.transitions[4 * $0 + state($1)] = $2 }
    try forEachEntry(of: "emit") { model.emissions[$0][UInt32($1.dropFirst(2), radix: 16) ?? 0] = $2 }
    return model
  }
}
