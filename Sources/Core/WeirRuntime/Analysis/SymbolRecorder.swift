import WeirHost
import WeirSyntax

/// Collects the symbols, references and warnings of one text while a `Lowerer` resolves its names.
package final class SymbolRecorder {
  /// A name that nothing had where it stands. A later definition counts for queries and metacode, which are bound when
  /// they run, and for shared tables.
  struct LateName {
    let name: Name
    let span: SourceSpan
    let scope: Scope
    let isBoundLate: Bool
    /// Whether it is a mistake if the text has no such function.
    let needsFunction: Bool
  }

  let source: SourceText
  /// The references by their start offset.
  private(set) var uses: [UInt32: SymbolUse] = [:]
  var globals: [String: ScriptSymbol] = [:]
  /// Shared and time-series tables, by their names in small letters.
  var tables: [String: ScriptSymbol] = [:]
  /// The columns of tables in databases on disk, by the name that `loadTable` takes.
  var storedColumns: [String: [ScriptSymbol]] = [:]
  /// The scopes of functions, each outer one before those within it.
  var scopes: [(definition: FunctionDefinition, scope: Scope)] = []
  var loweredFunctions: Set<SourceSpan> = []
  /// The definitions at the top level, in order.
  var outline: [ScriptSymbol] = []
  var lateNames: [LateName] = []
  /// Variables of closures that hide a variable around them.
  var shadows: [ScriptSymbol] = []
  private(set) var warnings: [SourceSpan: ScriptError] = [:]
  /// Calls whose arguments do not fit their function.
  var wrongCalls: [SourceSpan: ScriptError] = [:]
  /// The functions and plug-ins that the text names and Weir lacks.
  var gaps: [SourceSpan: MissingFeature] = [:]
  /// The calls before `over`, which have arguments of their own.
  var analyticCalls: Set<SourceSpan> = []
  /// The arguments and forms of SQL that only Weir has, each as a message names it.
  var ownForms: [SourceSpan: String] = [:]
  /// The parts of the text that DolphinDB may refuse. Some occur several times.
  var checkedTexts: [CheckedText] = []
  /// The statements and queries on time-series databases.
  package var seriesStatements: [SourceSpan: Statement] = [:]
  /// How many more errors get a suggestion, which takes a search through all names.
  var hintsLeft = Int.max
  private var functions: [ObjectIdentifier: ScriptSymbol] = [:]

  init(_ source: SourceText) { self.source = source }

  /// The first record of a location counts.
  func record(_ symbol: ScriptSymbol, at span: SourceSpan) {
    guard span.file == source.file, span.end > span.start, uses[span.start] == nil else { return }
    uses[span.start] = SymbolUse(span: span, symbol: symbol)
  }

  /// Makes a symbol, and records its definition.
  func define(_ name: Identifier, _ kind: ScriptSymbol.Kind, extent: SourceSpan? = nil) -> ScriptSymbol {
    let symbol = ScriptSymbol(name.text, kind, at: name.span, extent: extent)
    record(symbol, at: name.span)
    return symbol
  }

  func warn(_ kind: ScriptError.Kind, _ text: String, at span: SourceSpan, hint: String, cause: ErrorCause?) {
    if warnings[span] == nil { warnings[span] = ScriptError(kind, text, at: span, hint: hint, cause: cause) }
  }

  // MARK: Locations

  /// The location of a word at the end of a span, which may include parentheses and modules; nil for a name that is
  /// not written there.
  func location(of word: String, endOf span: SourceSpan) -> SourceSpan? {
    guard span.file == source.file else { return nil }
    var end = span.range.upperBound
    while end > span.start, source.bytes[end - 1] == UInt8(ascii: ")") || source.bytes[end - 1] <= 32 { end -= 1 }
    let start = end - word.utf8.count
    guard start >= span.start, source.bytes[start..<end].elementsEqual(word.utf8) else { return nil }
    return SourceSpan(start..<end, file: span.file)
  }

  /// The first location of a word within a span, from an offset on.
  func location(of word: String, in span: SourceSpan, from offset: UInt32) -> SourceSpan? {
    guard span.file == source.file, offset < span.end else { return nil }
    let range = source.bytes[Int(offset)..<Int(span.end)].firstRange(of: word.utf8)
    return range.map { SourceSpan($0, file: span.file) }
  }

  // MARK: Symbols

  /// The variable of the nearest scope that has assigned the name.
  func variable(_ name: String, _ scope: Scope) -> ScriptSymbol? {
    scope.isTopLevel ? globals[name] : scope.symbols[name] ?? scope.enclosing.flatMap { variable(name, $0) }
  }

  /// Records an assignment; the first one in a scope defines the variable.
  func assign(_ name: String, _ scope: Scope, at span: SourceSpan) {
    if let known = scope.isTopLevel ? globals[name] : scope.symbols[name] {
      (known.value, known.valueKind) = (nil, nil)
      return record(known, at: span)
    }
    let symbol = define(Identifier(name, span: span), .variable)
    guard scope.isTopLevel else { return scope.symbols[name] = symbol }
    globals[name] = symbol
    outline.append(symbol)
  }

  func symbol(of function: Function) -> ScriptSymbol {
    if let known = functions[ObjectIdentifier(function)] { return known }
    let symbol =
      switch function {
      case let script as ScriptFunction: Self.symbol(script.definition, .function)
      case let object as ClassObject: classSymbol(object)
      default: ScriptSymbol(function.name, .builtin, at: .none)
      }
    symbol.function = function
    functions[ObjectIdentifier(function)] = symbol
    return symbol
  }

  static func symbol(_ definition: FunctionDefinition, _ kind: ScriptSymbol.Kind) -> ScriptSymbol {
    let name = definition.name ?? Identifier("", span: definition.span)
    let symbol = ScriptSymbol(name.text, kind, at: name.span, extent: definition.span)
    symbol.definition = definition
    return symbol
  }

  private func classSymbol(_ object: ClassObject) -> ScriptSymbol {
    let definition = object.definition
    let symbol = ScriptSymbol(definition.name.text, .class, at: definition.name.span, extent: definition.span)
    let attributes = definition.attributes.map { attribute in
      let member = define(attribute.name, .attribute, extent: attribute.name.span.through(attribute.type.span))
      member.type = attribute.type.words.joined(separator: " ")
      return member
    }
    let methods = definition.methods.filter { !$0.body.isForward }.map { Self.symbol($0, .method) }
    for method in methods { record(method.name == symbol.name ? symbol : method, at: method.span) }
    symbol.definition = methods.last { $0.name == symbol.name }?.definition
    let inherited = object.base.map { self.symbol(of: $0).members } ?? []
    symbol.setMembers((attributes + methods.filter { $0.name != symbol.name } + inherited).uniqued)
    return symbol
  }

  /// Nil for a file that does not begin with `module`.
  static func symbol(of module: Module) -> ScriptSymbol? {
    guard let first = module.text.statements.first, case .module(let words) = first.kind else { return nil }
    return ScriptSymbol(module.name, .module, at: QualifiedName(parts: words).span, extent: first.span)
  }
}
