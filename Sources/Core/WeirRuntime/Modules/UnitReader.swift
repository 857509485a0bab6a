import WeirHost
import WeirSyntax
import WeirTables

/// Reads a text as a unit: its statements, with those of the files that it includes in place of each `#include`.
package struct UnitReader {
  private let session: SessionContext
  /// Whether the text is a module: it sees the built-in functions and the modules that it uses, not the session's
  /// definitions.
  private let isModule: Bool

  /// A chain of files longer than this includes itself under ever new names.
  private static let includesMax = 32

  package init(_ session: SessionContext, isModule: Bool = false) {
    self.session = session
    self.isModule = isModule
  }

  /// - Throws: `UnitErrors` with every syntax error of the text and of what it includes.
  package func read(_ source: SourceText) throws -> [Statement] {
    let (statements, errors) = readSound(source)
    guard errors.isEmpty else { throw UnitErrors(errors) }
    return statements
  }

  /// Reads a text with its words and parameters. The files that it includes have no parameters.
  /// - Throws: as `read`.
  func read(
    _ source: SourceText, takesParameters: Bool
  ) throws -> (statements: [Statement], parameters: ScriptParameters, words: Set<String>) {
    let (statements, expansion) = expand(source, takesParameters: takesParameters)
    guard expansion.errors.isEmpty else { throw UnitErrors(expansion.errors) }
    return (statements, expansion.parameters, takesParameters ? expansion.words : TextLiteral.words(in: source))
  }

  /// The statements without a syntax error, and the errors of the others.
  package func readSound(_ source: SourceText) -> (statements: [Statement], errors: [ScriptError]) {
    let (statements, expansion) = expand(source, takesParameters: false)
    return (statements, expansion.errors)
  }

  private func expand(_ source: SourceText, takesParameters: Bool) -> ([Statement], Expansion) {
    let files = [FilePath.normalized(source.name)]
    var expansion = Expansion(session: session, options: options(knowing: []))
    var statements = expansion.read(source, within: files, takesParameters: takesParameters)
    // Functions of included files can change how a text is parsed, and they are known only now.
    if !expansion.functions.isEmpty {
      expansion = Expansion(session: session, options: options(knowing: expansion.functions))
      statements = expansion.read(source, within: files, takesParameters: takesParameters)
    }
    return (statements, expansion)
  }

  private func options(knowing functions: Set<String>) -> ParserOptions {
    let catalog = session.catalog
    var names = session.timeSeriesNames
    let (isDatabase, expected) = (names.isDatabase, session.modules.expectedDatabases)
    names.isDatabase = { expected.contains($0.lowercased()) || isDatabase($0) }
    // A module sees the shared objects of the session, but not its variables.
    names.isVariable = { [shared = session.shared] in shared.value($0) != nil }
    var options =
      isModule
      ? ParserOptions(ofTask: { functions.contains($0) || catalog.documents($0) }, names)
      : session.parserOptions(knowing: functions)
    options.recoversInBlocks = session.modules.analysis != nil
    return options
  }

  /// One pass over a text and the files in it.
  private struct Expansion {
    let session: SessionContext
    let options: ParserOptions
    /// Functions and classes that included files and used modules bring.
    var functions: Set<String> = []
    var errors: [ScriptError] = []
    var parameters = ScriptParameters()
    var words: Set<String> = []
    /// The time-series databases that the statements so far create, in small letters.
    private var databases: Set<String> = []

    init(session: SessionContext, options: ParserOptions) {
      self.session = session
      self.options = options
    }

    /// Invalid bytes stay in the text, so that `toUTF8` can convert its strings.
    private func noteInvalidBytes(in source: SourceText) {
      guard let offset = source.bytes.withUnsafeBufferPointer({ ForeignBytes.firstEscape($0, from: 0) }),
        session.modules.analysis == nil, !StoredWork.isUnderWay, !session.silences(.invalidBytes, at: .none)
      else { return }
      let line: Int = source.position(of: UInt32(clamping: offset)).line
      session.site.notifyOnce([
        "'\(source.name)', line \(line): the text is not valid UTF-8, and its bytes are kept unchanged; "
          + "change the file's encoding, as with `iconv -f gbk -t utf-8`"
      ])
    }

    /// - Parameter files: the files that include each other down to this one.
    mutating func read(_ source: SourceText, within files: [String], takesParameters: Bool = false) -> [Statement] {
      noteInvalidBytes(in: source)
      var options = options
      options.takesParameters = takesParameters
      let parsed = parseUnit(source, options: options)
      if takesParameters { (parameters, words) = (parsed.parameters, parsed.words) }
      errors += parsed.diagnostics.map { ScriptError($0, in: source) }
      var statements: [Statement] = []
      for statement in parsed.unit.statements {
        switch statement.kind {
        case .include(let path): statements += include(path, in: source, within: files, at: statement.span)
        case .use(let use):
          functions.formUnion(functionsOfModule(use))
          statements.append(statement)
        case .createDatabase(let create) where create.partitionedBy.isEmpty && create.name.parts.count == 1:
          databases.insert(create.name.last.text.lowercased())
          statements.append(statement)
        default: statements.append(statement)
        }
      }
      return statements
    }

    private mutating func include(
      _ path: String, in source: SourceText, within files: [String], at span: SourceSpan
    ) -> [Statement] {
      let file = FilePath.normalized(FilePath.join(FilePath.parent(of: source.name), path))
      guard !files.contains(file) else {
        errors.append(ScriptError(.syntax, "`\(path)` includes itself", at: span))
        return []
      }
      guard files.count < UnitReader.includesMax else {
        errors.append(ScriptError(.syntax, "more than \(UnitReader.includesMax) files include each other", at: span))
        return []
      }
      let text: String
      do {
        text = try session.modules.analysis?.textOfFile(file) ?? session.host.disk.text(of: file)
      } catch {
        let error = ScriptError(error, at: span)
        errors.append(ScriptError(.io, "`\(path)` cannot be included: \(error.text)", at: span, cause: error.cause))
        return []
      }
      let known = errors.count
      let statements = read(session.addSource(text, name: file), within: files + [file])
      for index in known..<errors.count { errors[index].notes.append(.init(text: "included here", span: span)) }
      functions.formUnion(statements.compactMap(\.definedFunction))
      return statements
    }

    /// What is wrong with the module is said when the statement is lowered.
    private func functionsOfModule(_ use: UseStatement) -> [String] {
      guard case .moduleOrDatabase(let path) = use.target else { return [] }
      let outer = session.modules.expectedDatabases
      session.modules.expectedDatabases.formUnion(databases)
      defer { session.modules.expectedDatabases = outer }
      do { return try session.modules.load(path.map(\.text), session, at: .none).functions.keys.map { $0 } } catch {
        return session.modules.definedNames(inModule: path.map(\.text).joined(separator: "::"))
      }
    }
  }
}

extension Statement {
  /// The function or class that this statement defines.
  fileprivate var definedFunction: String? {
    switch kind {
    case .function(let definition): definition.name?.text
    case .classDefinition(let definition): definition.name.text
    default: nil
    }
  }
}
