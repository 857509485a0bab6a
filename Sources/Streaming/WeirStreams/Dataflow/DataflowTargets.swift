import WeirQueries
import WeirRuntime
import WeirTables

/// The receivers of the rows of a handler or an output, as its definition shows them.
///
///     let targets = DataflowTargets(of: handler, in: session)
///     let ids: [String] = targets.ids(in: session)  // ["engine:bars"]
///
/// It refers to no object, so it keeps none alive, and it also finds an object that gets one of its names later.
package struct DataflowTargets: Sendable {
  /// An object or a name by which rows reach nodes of the `DataflowGraph`.
  enum Address: Hashable {
    case node(ObjectIdentifier)
    case table(ObjectIdentifier)
    case engineName(String)
    case tableName(String)
    /// All joins of a user, except those of stream graphs.
    case joins(user: String)
  }

  enum Certainty {
    /// A definition makes the edge, or a row has passed it.
    case certain
    /// A function has the object or its name.
    case possible
    /// A function computes a name.
    case computed
  }

  struct Target {
    let address: Address
    /// The side of a join, or the inlet of a merger; nil if it is not known.
    var port: Int?
    let certainty: Certainty
  }

  var all: [Target] = []
  /// The user who has made the definition.
  private(set) var user: String = ""
  /// The ids of the `StreamEndpoint`s.
  private var endpoints: [String] = []

  init() {}

  /// - Parameter receiver: a table, an engine or a function.
  package init(of receiver: borrowing Cell, in session: SessionContext) { add(receiver, in: session) }

  mutating func add(_ receiver: borrowing Cell, in session: SessionContext) {
    user = session.user
    guard let function = receiver.function else { return add(receiver, .certain, in: session) }
    if let partial = function as? PartialFunction, partial.target is BuiltinFunction,
      let first = partial.firstArgument, first.cell.rowTarget != nil
    {
      return add(first.cell, .certain, side: Self.side(of: partial), in: session)
    }
    let survey: CodeSurvey = CodeSurvey(in: session)
    survey.call(function, with: [.rows, .computed])
    for value in survey.targets { add(value.cell, .possible, in: session) }
    // A function that has both inputs of a join may write to only one of them.
    let possible: [Target] = all.filter { $0.certainty == .possible && $0.port != nil }
    for (index, target) in all.enumerated() where target.certainty == .possible {
      if possible.contains(where: { $0.address == target.address && $0.port != target.port }) { all[index].port = nil }
    }
    for name in survey.names.union(survey.strings).sorted() {
      all.append(Target(address: .tableName(name), certainty: .possible))
    }
    for name in survey.strings.sorted() { all.append(Target(address: .engineName(name), certainty: .possible)) }
    if survey.computesNames { all.append(Target(address: .joins(user: user), certainty: .computed)) }
  }

  private mutating func add(
    _ value: borrowing Cell, _ certainty: Certainty, side: Int? = nil, in session: SessionContext
  ) {
    let object: (any RowTarget)? = value.rowTarget
    if let endpoint = object as? any StreamEndpoint { endpoints.append(endpoint.nodeID) }
    if let engine = value.fedEngine {
      let port: Int? = side ?? (object as? EngineInput)?.index
      all.append(Target(address: engine.pipelineNode.identity, port: port, certainty: certainty))
      // The next engine of its name gets the rows of a retired copy.
      all.append(Target(address: .engineName(engine.name), port: port, certainty: .possible))
    } else if let writer = object as? TableWriter {
      all.append(Target(address: writer.lane.pipelineNode.identity, certainty: certainty))
    } else if let inlet = object as? CopyMerger.Inlet {
      all.append(Target(address: inlet.merger.lane.pipelineNode.identity, port: inlet.copy, certainty: certainty))
    } else if let table = value.table {
      all.append(Target(address: .table(ObjectIdentifier(table)), certainty: certainty))
      // The subscribers of a replicated table observe copies of it.
      if let name = session.shared.name(of: value) { add(tableNamed: name) }
    }
  }

  mutating func add(tableNamed name: String) { all.append(Target(address: .tableName(name), certainty: .possible)) }

  /// The input of a join that a handler such as `appendForJoin{e, true}` writes; nil for other built-ins.
  private static func side(of handler: PartialFunction) -> Int? {
    let fixed: [EmbeddedValue] = handler.boundValues()
    guard handler.target.name == "appendForJoin", fixed.count == 2, fixed[1].cell.isScalar,
      fixed[1].cell.elementType.isIntegerLike
    else { return nil }
    return fixed[1].cell.rawInteger == 0 ? 1 : 0
  }

  /// The ids of the `StreamNode`s that exist among the receivers.
  /// - Parameter tables: the names of shared tables, for those that were shared after the definition.
  package func ids(in session: SessionContext, tables: [ObjectIdentifier: String] = [:]) -> [String] {
    var ids: Set<String> = Set(endpoints)
    for target in all {
      switch target.address {
      case .table(let table): if let name = tables[table] { ids.insert(StreamNode.Kind.table.id(name)) }
      case .tableName(let name):
        if session.shared.value(name)?.table != nil { ids.insert(StreamNode.Kind.table.id(name)) }
      case .engineName(let name):
        if EngineBoard.of(session).contains(name) { ids.insert(StreamNode.Kind.engine.id(name)) }
      case .node, .joins: break
      }
    }
    return ids.sorted()
  }
}
