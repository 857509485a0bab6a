import WeirHost
import WeirSyntax
import WeirTables

/// A text with parameters, parsed once for many runs in one session.
///
///     let unit = try PreparedUnit("select * from t where id = ?", name: "script", in: session)
///     try unit.run(in: session) { _, _ in .long(7) }
///
/// The parameters are local variables of the top level. So closures, metacode and time-series statements capture them
/// as they capture any variable. The nodes are kept for as long as the words of the text mean the same.
package final class PreparedUnit {
  package let parameters: ScriptParameters
  /// Keeps the text for the locations of errors.
  private let source: SourceText
  private let variables: [String]
  private let words: Set<String>
  /// The variables that stand for literals; see `CachedPlan`.
  private let literalVariables: [String]
  /// False for a script, in which `?` and `$` are only operators.
  private let takesParameters: Bool
  /// Set while the `PlanCache` lends the unit for a text.
  var plan: CachedPlan?
  /// The statements between two `go`.
  private let parts: [[Statement]]
  private var lowered: [Lowered?]
  private let keys: KeyParameters
  /// Whether a value has had an `ExactForm`. From then on, each parameter has three variables.
  private var hasExactForms = false
  /// Whether a query that is the last statement may show a `SpilledResult`.
  private let maySpill: Bool
  /// False if the last run has had only queries without side effects, or has failed before its first statement.
  package private(set) var mayHaveWritten: Bool = false
  private lazy var short: ShortStatement? = parts.count == 1 && parts[0].count == 1 ? ShortStatement(parts[0][0]) : nil

  private struct Lowered {
    let actions: [Action]
    /// See `namesOfReading`.
    let readNames: Set<String>?
    let hasExactForms: Bool
    /// Whether a time-series statement takes the exact forms.
    let takesExactForms: Bool
    /// See `KeyParameters`.
    let replacements: [String: String]
    let meanings: NameMeanings
    let database: String?
    let catalog: String
  }

  private static let parametersMax = 1 << 16

  /// - Throws: `UnitErrors` with all syntax errors; `.range` for too many parameters.
  package convenience init(_ text: String, name: String, in session: SessionContext, maySpill: Bool = false) throws {
    try self.init(session.addSource(text, name: name), in: session, takesParameters: true, maySpill: maySpill, for: nil)
  }

  /// - Parameter plan: the new plan that is to keep the unit.
  init(
    _ written: SourceText, in session: SessionContext, takesParameters: Bool, maySpill: Bool, for plan: CachedPlan?
  ) throws {
    self.maySpill = maySpill
    self.takesParameters = takesParameters
    var source: SourceText = written
    func read() throws -> (statements: [Statement], parameters: ScriptParameters, words: Set<String>) {
      do {
        return try session.runningText {
          try session.interruptibly {
            var unit = try UnitReader(session).read(source, takesParameters: takesParameters)
            guard let plan, !unit.words.contains("include") else { return unit }
            let scope: Scope = Scope(enclosing: nil, isTopLevel: true)
            for name in unit.parameters.variableNames { scope.addParameter(name, isMutable: true) }
            unit.statements = plan.admit(unit.statements, scope, in: session)
            return unit
          }
        }
      } catch { throw takesParameters ? ForeignMarker.explaining(error, in: source) : error }
    }
    var unit = try read()
    parameters = unit.parameters
    variables = unit.parameters.variableNames
    if let plainText = unit.parameters.plainText {
      source = session.addSource(plainText, name: written.name)
      unit = try read()
    }
    self.source = source
    words = unit.words
    literalVariables = plan?.variables ?? []
    parts = unit.statements.split(whereSeparator: { $0.isGo }).map { Array($0) }
    keys = KeyParameters(unit.statements, variables: variables, words: unit.words)
    lowered = parts.map { _ in nil }
    guard variables.count <= Self.parametersMax else {
      throw KernelError.range("a script has \(Self.parametersMax) parameters at most")
    }
  }

  /// Whether the unit belongs to the `PlanCache`, and runs only while that lends it.
  package var isCached: Bool { plan != nil }

  /// Whether the last statement sets the session's `matchedRowCount`.
  package var changesRows: Bool {
    switch parts.last?.last?.kind {
    case .insert?, .update?, .delete?: true
    default: false
    }
  }

  /// Whether a run with scalars for the parameters would be a `ShortStatement` now.
  package func isShort(in session: SessionContext) -> Bool { short?.holds(in: session) == true }

  package var startsWithInsert: Bool {
    if case .insert? = parts.first?.first?.kind { true } else { false }
  }

  /// Describes a text that is one `insert` of one row of parameters, so that a driver can write its rows in batches.
  /// - Returns: the text before the first parameter, the parameters as written, and whether the table takes a vector
  ///   for each of them; nil for any other text.
  package func rowInsert(in session: SessionContext) -> (head: String, markers: [String], takesVectors: Bool)? {
    guard parts.count == 1, parts[0].count == 1, literalVariables.isEmpty, case .insert(let insert) = parts[0][0].kind,
      insert.targets.count == 1, case .values(let rows) = insert.targets[0].rows, rows.count == 1
    else { return nil }
    var markers: [String] = []
    for value in rows[0] {
      guard let value, case .name(let name) = value.kind, ScriptParameters.isVariableName(name.text),
        source.bytes[value.span.range.lowerBound] != UInt8(ascii: "(")
      else { return nil }
      markers.append(source.text(value.span))
    }
    guard let start = rows[0].first??.span.range.lowerBound else { return nil }
    let head: String = String(decoding: source.bytes[..<start], as: UTF8.self)
    // A batch would lose a comment after the first parameter, and would not bind the parameters of tags.
    let rest: [UInt8] = source.bytes[start...].filter { $0 > 32 && $0 != UInt8(ascii: ";") }
    guard rest.elementsEqual((markers.joined(separator: ",") + ")").utf8),
      !head.utf8.contains(where: "?$".utf8.contains)
    else { return nil }
    let lowerer: Lowerer = Lowerer(session: session)
    let scope: Scope = Scope(enclosing: nil, isTopLevel: true)
    let target: InsertStatement.Target = lowerer.withColumnList(insert.targets[0], scope)
    return (head, markers, !lowerer.isTimeSeries(Statement(.insert(InsertStatement(targets: [target]))), scope))
  }

  /// - Throws: `.arguments` unless there is one value for each parameter.
  package func check(count: Int, names: [String]) throws {
    mayHaveWritten = false
    guard count == parameters.count else {
      throw mismatch("the script has \(parameters.count) `?`, but got \(count) value(s)")
    }
    if let name = parameters.names.first(where: { !names.contains($0) }) {
      throw KernelError.arguments("the parameter `$\(name)` has no value")
    }
    if let name = names.first(where: { !parameters.names.contains($0) }) {
      throw mismatch("the script has no parameter `$\(name)`")
    }
  }

  private func mismatch(_ text: String) -> KernelError {
    KernelError(.arguments, text, hint: ForeignMarker(in: plan?.source ?? source)?.hint)
  }

  /// - Parameters:
  ///   - session: the one that parsed the text.
  ///   - value: gives the value for an index: first those of each `?`, then those of `parameters.names`. It sets its
  ///     second argument to the `ExactForm`, if there is one. It may be called twice for an index.
  package func run(in session: SessionContext, _ value: (Int, inout Cell) throws -> Cell) throws {
    let source: SourceText = plan?.source ?? source
    let outerEntry: SourceText? = session.entry
    session.entry = outerEntry ?? source
    defer { session.entry = outerEntry }
    mayHaveWritten = false
    do {
      try session.runningText {
        do {
          while try !attempt(in: session, hasExactForms: hasExactForms, value) { hasExactForms = true }
        } catch { throw plan?.relocated(error) ?? error }
      }
    } catch { throw takesParameters ? ForeignMarker.explaining(error, in: source) : error }
  }

  /// - Returns: false, with nothing run, for a value with an exact form that the frame has no room for.
  private func attempt(
    in session: SessionContext, hasExactForms: Bool, _ value: (Int, inout Cell) throws -> Cell
  ) throws -> Bool {
    let count = variables.count
    let slotCount: Int = (hasExactForms ? 3 : 1) * count
    return try session.withFrame(size: 1 + slotCount + literalVariables.count) { frame -> Bool in
      let values = frame.locals + 1
      try plan?.bindLiterals(to: values + slotCount)
      for index in 0..<count {
        var exact = Cell.void
        values[index] = try value(index, &exact)
        if hasExactForms {
          values[count + index] = exact.copy()
        } else if !exact.isVoid {
          return false
        }
      }
      let replacements = keys.replacements { first, second in
        Self.areEqual(values[first], values[second])
          && (!hasExactForms || Self.areEqual(values[count + first], values[count + second]))
      }
      for part in parts.indices {
        do {
          try session.interruptibly {
            let actions: [Action] = try actions(of: part, hasExactForms, replacements, session)
            if hasExactForms, part == 0 {
              try Self.bindInstants(values, count, isForSeries: lowered[0]?.takesExactForms == true, in: session)
            }
            if lowered[part]?.readNames?.contains(where: session.mayHoldCode) != false { mayHaveWritten = true }
            try session.run(actions, frame)
          }
        } catch {
          // The error may come from a table or database that was missing when the nodes were made.
          lowered[part] = nil
          throw error
        }
      }
      return true
    }
  }

  /// Gives the parameters the local times of their instants, and sets their finer values.
  /// - Parameters:
  ///   - values: the three variables of each of `count` parameters.
  ///   - isForSeries: whether a time-series statement takes the instants. The table then decides the session's zone.
  private static func bindInstants(
    _ values: UnsafeMutablePointer<Cell>, _ count: Int, isForSeries: Bool, in session: SessionContext
  ) throws {
    let hasInstants: Bool = (0..<count).contains { ExactForm.hasInstants(values[count + $0]) }
    // The times in a set, a tuple or a dictionary have no exact form, and cannot follow another zone.
    if isForSeries, (0..<count).allSatisfy({ values[$0].isScalar || values[$0].vector?.storage.isNested == false }) {
      session.zone.withdrawProposal()
    }
    let zone: TimeZone? = !hasInstants ? nil : isForSeries ? session.adoptLocalZone() : session.zone.adopt(.utc)
    // A time-series table keeps the instants, so their local times are not recorded.
    try SessionZone.ofTask.withValue(isForSeries ? SessionZone() : session.zone) {
      for index in 0..<count {
        if let zone, ExactForm.hasInstants(values[count + index]) {
          values[index] = try ExactForm.local(values[index], values[count + index], in: zone)
        }
        values[2 * count + index] = try ExactForm.finer(values[index], values[count + index], in: zone)
      }
    }
  }

  private static func areEqual(_ first: borrowing Cell, _ second: borrowing Cell) -> Bool {
    guard first.tag == second.tag else { return false }
    if first.bits == second.bits { return true }
    guard first.heapKind == .string || first.heapKind == .wide else { return false }
    let (left, right) = (first.text, second.text)
    return left.utf8.elementsEqual(right.utf8)
  }

  private func actions(
    of part: Int, _ hasExactForms: Bool, _ replacements: [String: String], _ session: SessionContext
  ) throws -> [Action] {
    if let known = lowered[part], known.meanings.hold(in: session), known.database == session.timeSeriesDatabase,
      known.catalog == session.schemaCatalog, known.hasExactForms == hasExactForms, known.replacements == replacements
    {
      return known.actions
    }
    let scope = Scope(enclosing: nil, isTopLevel: true)
    for name in variables { scope.addParameter(name, isMutable: true) }
    if hasExactForms {
      for name in variables { scope.addParameter(ExactForm.variable(of: name), isMutable: true) }
      for name in variables { scope.addParameter(ExactForm.finerVariable(of: name), isMutable: true) }
    }
    for name in literalVariables { scope.addParameter(name, isMutable: false) }
    // Taken first: a unit that defines functions is lowered again for each run.
    let meanings = NameMeanings(words, scope, session)
    let exactCount: Int = session.exactStatementCount.load(ordering: .relaxed)
    let actions = try session.lower(try KeyParameters.replacing(replacements, in: parts[part]), scope)
    if maySpill, part == parts.count - 1, let last = actions.last as? ShowAction {
      Lowerer(session: session).queries.allowSpilledResult(of: last.node, isExported: false)
    }
    lowered[part] = Lowered(
      actions: actions, readNames: takesParameters ? session.namesOfReading(parts[part]) : nil,
      hasExactForms: hasExactForms,
      takesExactForms: session.exactStatementCount.load(ordering: .relaxed) != exactCount,
      replacements: replacements, meanings: meanings, database: session.timeSeriesDatabase,
      catalog: session.schemaCatalog)
    return actions
  }
}
