import WeirQueries
import WeirRuntime
import WeirStreams
import WeirTables

/// Decides whether a submitted graph follows the leader of a Raft group, or stays on its node.
///
///     let placement = try GraphPlacement(of: definition, settings, in: session)
///     if let group = placement.group { try submit(placement.definition, to: group) }
final class GraphPlacement {
  /// For a graph that follows, it has only stored values, because another node may run it.
  private(set) var definition: GraphDefinition
  /// Nil for a graph that stays.
  private(set) var group: (any GraphGroup)?
  /// Why a graph stays although its sources are replicated; else empty.
  private(set) var obstacle: String = ""
  private let session: SessionContext
  private let groups: [any GraphGroup]

  /// - Parameter former: the graph of this name, unless that was dropped.
  /// - Throws: `.value` if the settings name a group that it cannot follow.
  init(
    of given: GraphDefinition, _ settings: GraphSettings, replacing former: GraphEntry?, in session: SessionContext
  ) throws {
    definition = given
    self.session = session
    groups = session.site.graphGroups
    let wanted: Int? = settings.given[GraphSettings.groupKey.name]
    let sources: [GraphStep] = given.steps.filter { $0.table != nil && $0.inputs.isEmpty }
    let found: [any GraphGroup] = try groups.isEmpty ? [] : sources.compactMap { try group(of: $0) }
    if let first = found.first, found.count == sources.count {
      obstacle = try wanted == 0 ? "`raftGroup` is 0" : findObstacle(to: first, settings, former) ?? ""
      if obstacle.isEmpty { group = first }
    }
    guard let wanted, wanted > 0, wanted != group?.id else { return }
    let reason: String = obstacle.isEmpty ? "its sources are not tables of that group" : obstacle
    throw KernelError.value("\(given.name) cannot follow raft group \(wanted), because \(reason)")
  }

  /// The group of the table of a step, also of one that the step has yet to create.
  private func group(of step: GraphStep) throws -> (any GraphGroup)? {
    if let group = groups.first(where: { $0.tableNumber(step.name) != nil }) { return group }
    // A node may still have the record of a replicated table that another one has dropped.
    let record: GraphTableRecord? = try? GraphTables.of(session).record(step.name, at: session.site)
    let isLeft: Bool = record?.step.method.isReplicated == true
    return try GraphTables.of(session).exists(step.name, in: session) && !isLeft ? nil : step.raftGroup(in: session)
  }

  private func findObstacle(
    to group: any GraphGroup, _ settings: GraphSettings, _ known: GraphEntry?
  ) throws -> String? {
    for step in definition.steps {
      guard let name = step.declaredTable, try self.group(of: step) !== group else { continue }
      // The group gets a dead-letter table that is new.
      if step.method.role == .deadLetters, try !GraphTables.of(session).exists(name, in: session) { continue }
      return "\(name) is no table of raft group \(group.id)"
    }
    let hasOffset: Bool = try GraphLayout(definition, in: session).hasGivenOffset
    guard settings.given["enable"] ?? (hasOffset ? 0 : 1) == 1 else { return "it has no checkpoints" }
    for other in GraphBoard.graphsOfMembers(of: group, for: session) {
      if other.name == definition.name {
        if known?.group == nil, other.node != session.site.alias { return "\(other.node) has a graph of this name" }
      } else if let name = other.record.definition.engineNames.first(where: definition.engineNames.contains) {
        return "\(other.node) has the engine \(name)"
      }
    }
    if let former = known?.record, known?.group == nil {
      let folder: GraphFolder = GraphFolder(of: session.site)
      let letters: String? = try DeadLetterTable.ownTable(of: former.name, owner: former.owner.name, folder, session)
      let tables: [String] = former.definition.tables + (letters.map { [$0] } ?? [])
      if let name = tables.first(where: { group.tableNumber($0) == nil }) {
        return "its former version uses \(name), which is no table of raft group \(group.id)"
      }
    }
    var stored: GraphDefinition = definition
    try dropUnneededVariables(of: &stored)
    for argument in stored.steps.flatMap(\.arguments) + stored.variables {
      if let object = try localObject(in: argument, beside: group) { return "it uses \(object) of this node" }
    }
    if let reason = try stored.store(in: session) { return "it cannot be stored: \(reason)" }
    stored.keepOnlyStoredValues()
    definition = stored
    return nil
  }

  private func dropUnneededVariables(of definition: inout GraphDefinition) throws {
    guard !definition.variables.isEmpty else { return }
    let helper: SessionContext = SessionFactory.helper(of: session, output: SilentOutput())
    try helper.receive(Definitions(of: session))
    do {
      let plan: GraphPlan = try helper.enterFromOutside { try GraphPlan(definition, in: helper) }
      try definition.dropVariables(unusedIn: plan)
    } catch {
      // The start makes the plan again, and reports its error.
      try session.checkCancellation()
    }
  }

  /// Describes a table, an engine or a variable that an argument names, and that the other members do not have.
  private func localObject(in argument: GraphArgument, beside group: any GraphGroup) throws -> String? {
    guard let value = argument.original else { return nil }
    let survey: CodeSurvey = CodeSurvey(in: session)
    survey.add(value.cell)
    var names: Set<String> = survey.names
    if survey.builtins.contains("objByName") { names.formUnion(survey.strings) }
    if !survey.builtins.isDisjoint(with: ["runSQL", "runScript", "parseExpr"]) {
      names.formUnion(survey.strings.flatMap(Self.words))
    }
    if let name = try localTable(in: survey, beside: group) { return "the table \(name)" }
    let partial: PartialFunction? = value.cell.function as? PartialFunction
    let bound: [EmbeddedValue] = partial?.boundValues() ?? []
    for object in survey.targets + bound + [value] {
      if let name = session.shared.name(of: object.cell) { names.insert(name) }
    }
    if let name = names.sorted().first(where: { session.shared.names.contains($0) && group.tableNumber($0) == nil }) {
      return "the shared object `\(name)`"
    }
    if (bound + [value]).contains(where: { $0.cell.dictionary?.isSynchronized == true }) { return "a `syncDict`" }
    let targets: [EmbeddedValue] = survey.targets.filter { $0.cell.table == nil && $0.cell.databaseTable == nil }
    if !targets.isEmpty || survey.builtins.contains("getStreamEngine") { return "an engine or a table" }
    // A stored graph would write to a copy.
    var isCopied: Bool = ["name", "args"].contains(argument.name) && value.cell.table?.isReplicated == false
    for (own, parameter) in zip(bound, partial?.target.parameters.list ?? []) where parameter.isMutable {
      if own.cell.table?.isReplicated == false || own.cell.dictionary != nil || own.cell.vector != nil {
        isCopied = true
      }
    }
    return isCopied ? "a table or a variable" : nil
  }

  /// A table of graphs that the code names, as `orca_table.t` or in `appendOrcaStreamTable("t", …)` and its kin.
  private func localTable(in survey: CodeSurvey, beside group: any GraphGroup) throws -> String? {
    let texts: [String] = survey.definitions.map(\.text) + survey.strings
    let words: [String] = texts.flatMap(Self.words)
    var names: Set<String> = Set(zip(words, words.dropFirst()).filter { $0.0 == GraphHooks.tableSchema }.map(\.1))
    if survey.builtins.contains(where: { $0.hasSuffix("OrcaStreamTable") }) { names.formUnion(survey.strings) }
    return try GraphTables.names(at: session.site).first {
      names.contains(Self.words($0).last ?? "") && group.tableNumber($0) == nil
    }
  }

  private static func words(_ text: String) -> [String] {
    text.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map(String.init)
  }
}

extension GraphStep {
  /// The group that a step such as `haSink` names; nil for any other step, and for a group that the site lacks.
  func raftGroup(in session: SessionContext) throws -> (any GraphGroup)? {
    guard method.isReplicated, let value = try values(in: session)["raftGroup"] else { return nil }
    return session.site.graphGroups.first { $0.isNamed(value.cell.stringValue ?? value.cell.text) }
  }
}

extension GraphDefinition {
  /// Makes each value independent of its author's session.
  fileprivate mutating func keepOnlyStoredValues() {
    func stored(_ arguments: [GraphArgument], _ graph: String) -> [GraphArgument] {
      arguments.map { GraphArgument($0.name, stored: $0.stored, in: graph) }
    }
    for index in steps.indices { steps[index].arguments = stored(steps[index].arguments, name) }
    variables = stored(variables, name)
  }

  /// Whether two stored definitions are equal, apart from the later changes of their rules.
  func isCopy(of other: GraphDefinition) -> Bool {
    let others: [GraphStep] = other.steps.filter { $0.method.role != .ruleChange }
    let hasSameSteps: Bool = steps.filter { $0.method.role != .ruleChange }.elementsEqual(others) {
      $0.name == $1.name && $0.inputs == $1.inputs && $0.isCopy(of: $1)
    }
    return hasSameSteps && variables.elementsEqual(other.variables) { $0.isCopy(of: $1) }
  }
}
