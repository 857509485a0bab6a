/// What a rule has to say about a line.
struct Finding: CustomStringConvertible {
  let line: Int
  let text: String

  var description: String { "\(line): \(text)" }
}

extension RepositoryFile {
  /// More lines than this are more than one idea.
  private static let linesMax = 900

  func findings() -> [Finding] {
    var findings: [Finding] = []
    if !text.isEmpty, !text.hasSuffix("\n") { findings.append(Finding(line: 0, text: "no newline at the end")) }
    guard isCode else { return findings }

    let lines = CodeLine.lines(of: text)
    // The text behind the last newline is no line.
    if lines.count - 1 > Self.linesMax {
      findings.append(Finding(line: 0, text: "\(lines.count - 1) lines: more than one idea"))
    }
    for line in lines {
      for text in [
        leftoverMark(line), commentedCode(line), issueNumber(line), forced(line), testableImport(line),
        publicName(line), forbiddenImport(line), looseVector(line), ownWait(line), longLine(line),
        matchedWording(line), lostCause(line), printedKey(line),
      ] {
        if let text { findings.append(Finding(line: line.number, text: text)) }
      }
    }
    return findings
  }

  /// Texts may be as long as they are: in one piece they are found by a search.
  private func longLine(_ line: CodeLine) -> String? {
    guard line.code.utf8.count + (line.comment?.utf8.count ?? 0) + 2 > Self.lettersMax else { return nil }
    let length = line.code.count + (line.comment.map { $0.count + 2 } ?? 0)
    return isSwift && length > Self.lettersMax ? "\(length) letters" : nil
  }

  private static let lettersMax = 120

  private func leftoverMark(_ line: CodeLine) -> String? {
    let text = line.code + " " + (line.comment ?? "")
    guard Self.marks.contains(where: text.has) else { return nil }
    return text.split { !$0.isLetter }.contains { Self.marks.contains(String($0)) } ? "a leftover mark" : nil
  }

  /// In two parts, so that this file does not find itself.
  private static let marks = ["FIX" + "ME", "TO" + "DO", "XX" + "X", "HA" + "CK"]

  /// Guesses: a comment that ends like code, or begins like a declaration and is no sentence.
  private func commentedCode(_ line: CodeLine) -> String? {
    // Documentation comments may hold examples.
    guard isSwift, let comment = line.comment, !comment.hasPrefix("/") else { return nil }
    let text = comment.drop { $0 == " " }
    let endsLikeCode = text.hasSuffix("{") || text.hasSuffix("}") || text.hasSuffix(";")
    let beginsLikeCode = ["let ", "var ", "func ", "import ", "return "].contains { text.hasPrefix($0) }
    let isSentence = text.hasSuffix(".") || text.hasSuffix(":") || text.hasSuffix(",")
    let hasCodeSigns = text.contains("=") || text.contains("(")
    return endsLikeCode || (beginsLikeCode && hasCodeSigns && !isSentence) ? "code in a comment" : nil
  }

  /// A number means nothing to whoever does not have the tracker; a sentence does.
  private func issueNumber(_ line: CodeLine) -> String? {
    guard isSwift, line.code.has("#") || line.comment?.has("#") == true else { return nil }
    // What stands in backquotes is shown to users, such as the heading `#0` of a matrix.
    let prose = (line.comment ?? "").split(separator: "`", omittingEmptySubsequences: false).enumerated()
      .filter { $0.offset % 2 == 0 }.map(\.element).joined()
    let characters = Array(line.code + " " + prose)
    let hasNumber = zip(characters, characters.dropFirst()).contains { $0 == "#" && $1.isASCII && $1.isNumber }
    return hasNumber ? "an issue's number" : nil
  }

  private func forced(_ line: CodeLine) -> String? {
    guard isSwift, module != nil, line.code.has("!") else { return nil }
    return ["try!", "as!"].first { sign in
      line.code.split { $0 == " " || $0 == "(" || $0 == "," }.contains { $0 == sign }
    }.map { "`\($0)`" }
  }

  /// Tests are compiled with optimisation, where no module can be opened for them.
  private func testableImport(_ line: CodeLine) -> String? {
    isSwift && line.code.has("@testable") ? "`@testable`" : nil
  }

  /// A pointer into a vector that no variable holds: the vector may be gone before the pointer is used.
  private func looseVector(_ line: CodeLine) -> String? {
    guard isSwift, module != nil else { return nil }
    let isLoose = line.code.has(").pointer(") || line.code.has("].pointer(")
    return isLoose ? "a pointer into a vector that no variable holds" : nil
  }

  /// Waiting, clocks and threads are the host's: below it a simulation takes their place.
  private func ownWait(_ line: CodeLine) -> String? {
    guard isSwift, let module, module != "WeirHost", module != "CLibrary" else { return nil }
    guard line.code.has("pthread_") || Self.hostServices.contains(where: line.code.has) else { return nil }
    let isOwn = { (word: Substring) in word.hasPrefix("pthread_") || Self.hostServices.contains(String(word)) }
    return line.words.first(where: isOwn).map { "`\($0)` outside of `WeirHost`" }
  }

  private static let hostServices: Set<String> = [
    "usleep", "nanosleep", "clock_gettime", "clock_nanosleep", "gettimeofday",
  ]

  /// The wording of a message may change, so code recognises an error by its `ErrorCause`.
  private func matchedWording(_ line: CodeLine) -> String? {
    guard isSwift, module != nil, line.code.has("rror") || line.code.has("ailure") else { return nil }
    guard [".text", ".message", ".hint", ".description"].contains(where: line.code.has) else { return nil }
    let code = line.code.replacing(" == nil", with: "").replacing(" != nil", with: "")
    return Self.wordingMatches.contains(where: code.has) ? "an error matched by its wording" : nil
  }

  private static let wordingMatches = ["error", "errors[0]", "Error)", "failure"].flatMap { error in
    [".text", ".message", ".hint", ".description", "?.text", "?.message", "?.hint", ".hint?"].flatMap { field in
      [".contains", ".hasPrefix", ".hasSuffix", ".starts", ".firstRange", " == ", " != "].map { error + field + $0 }
    }
  }

  /// Different expressions may print alike, so only an `ExpressionKey` tells whether two are the same. The parser is
  /// exempt, because its trees hold no values and print without loss.
  private func printedKey(_ line: CodeLine) -> String? {
    guard isSwift, module != nil, ["rinter", "ext", "Label"].contains(where: line.code.has) else { return nil }
    let printers = [
      "TreePrinter.metacode.text", "TreePrinter().text", "printer.text", ".plainText", ".displayText", ".seriesLabel",
    ]
    // `ColumnNaming` prints to name a column.
    guard module != "WeirSyntax", !line.code.has("ColumnNaming("), printers.contains(where: line.code.has) else {
      return nil
    }
    let code = line.code.replacing(" == nil", with: "").replacing(" != nil", with: "")
    let uses = [" == ", " != ", "Set(", ".contains(", "Index(of:", "[TreePrinter", "[printer", "let key = "]
    return uses.contains(where: code.has) ? "printed text as a key" : nil
  }

  /// An error that takes the kind of another one takes its cause too.
  private func lostCause(_ line: CodeLine) -> String? {
    guard isSwift, module != nil, line.code.has(".kind, "), !line.code.has("cause:") else { return nil }
    let isRebuilt = line.code.has("Error(error.kind, ") || line.code.has("Error(failure.kind, ")
    return isRebuilt ? "an error rebuilt without its cause" : nil
  }

  private func publicName(_ line: CodeLine) -> String? {
    guard isSwift, let module, module != "Weir", module != "WeirFoundation" else { return nil }
    guard line.code.has("public"), line.words.contains("public") else { return nil }
    let isInlined =
      ["WeirTables", "WeirHost"].contains(module) && line.words.contains { Self.inlinedTypes.contains(String($0)) }
    // The nodes of queries override methods that have these types in their signatures.
    let overridden: Set<Substring> = ["Frame", "Completion", "NodeOperation", "SourceSpan"]
    let isOverridden = ["WeirRuntime", "WeirSyntax"].contains(module) && line.words.contains(where: overridden.contains)
    return isInlined || isOverridden ? nil : "`public` outside of the front door"
  }

  /// Types that the evaluator's hot paths inline: the compiler does that for public types only.
  private static let inlinedTypes: Set<String> = [
    "Cell", "RawCell", "HeapKind", "ElementType", "Storage", "VectorElement", "Interruption", "isNull", "null",
  ]

  private func forbiddenImport(_ line: CodeLine) -> String? {
    guard isSwift, let module, let imported = line.importedModule, !ModuleBorders.allows(module, toImport: imported)
    else {
      return nil
    }
    return "`\(module)` must not import `\(imported)`"
  }
}

extension RepositoryFile {
  /// The names of the types that the file declares at its top level; aliases are not types.
  var declaredTypes: [String] {
    CodeLine.lines(of: text).compactMap { line in
      guard let first = line.code.first, first != " ", first != "/" else { return nil }
      let words = line.words
      guard let keyword = words.firstIndex(where: { Self.typeKeywords.contains($0) }), keyword + 1 < words.count,
        words[..<keyword].allSatisfy({ Self.modifiers.contains($0) })
      else { return nil }
      return String(words[keyword + 1])
    }
  }

  private static let typeKeywords: Set<Substring> = ["struct", "class", "enum", "protocol", "actor"]
  private static let modifiers: Set<Substring> = [
    "public", "package", "internal", "private", "fileprivate", "final", "indirect", "frozen", "unchecked", "Sendable",
    "usableFromInline",
  ]
}

extension CodeLine {
  /// `Glibc` in `import Glibc`, `@preconcurrency import Glibc` and `import struct Glibc.stat`.
  fileprivate var importedModule: String? {
    guard code.has("import") else { return nil }
    let attributes: Set<Substring> = [
      "preconcurrency", "testable", "package", "internal", "private", "fileprivate", "public",
    ]
    let kinds: Set<Substring> = ["struct", "class", "enum", "protocol", "typealias", "func", "let", "var"]
    let rest = words.drop { attributes.contains($0) }
    guard rest.first == "import" else { return nil }
    return rest.dropFirst().first { !kinds.contains($0) }.map(String.init)
  }
}
