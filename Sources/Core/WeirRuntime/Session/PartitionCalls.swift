import WeirStorage
import WeirSyntax
import WeirTables

/// The functions by which tables on disk tell partitions. They see nothing of the session that writes or reads.
enum PartitionCalls {
  /// What the function makes of a column.
  static func values(_ function: PartitionFunction, _ column: Vector) throws -> Vector {
    guard let running = SessionContext.ofTask.value else {
      throw KernelError.unsupported("the partition function `\(function.call)` runs only for a script")
    }
    let (callee, session) = try StoredWork.run { try lowered(function, beside: running) }
    let values = try session.principal.acting {
      // Release 0.5.0 marked its partition functions as 0.4.0 did, and ran both with its own kernels.
      try FormerKernels.ofTask.withValue(FormerKernels.excluded) {
        try Loss.tolerating {
          try SessionZone.ofTask.withValue(session.zone) {
            try StoredWork.run { try FunctionCall.apply(callee, session, .vector(column.sharingHeader())) }
          }
        }
      }
    }
    guard let values = values.vector, values.count == column.count else {
      throw KernelError.shape("the partition function `\(function.call)` must give a value for each row")
    }
    return values
  }

  /// The function, and the session that it runs in.
  /// - Throws: `ScriptError` for names that have no meaning.
  fileprivate static func lowered(
    _ function: PartitionFunction, beside running: SessionContext
  ) throws -> (Function, SessionContext) {
    let session = SessionFactory.isolatedHelper(of: running, output: running.output)
    session.measureStack()
    // Rows lie where the function put them, so it has to keep its meaning.
    session.zone.set(.utc, isNamed: false)
    session.legacy = StoredCode.rules { $0 == function.definitions.last } ?? .unmarkedFunctions
    session.runsPartitionFunction = true
    for text in function.definitions {
      try session.receive(definitions: text, of: Set(function.definedNames), calledAs: function.call)
    }
    return (try session.function(of: [function.column], giving: try session.partitionCall(function.call)), session)
  }
}

extension SessionContext {
  /// Whether `LegacyRules.partitionsByFormerScalars` applies to the code at a source location.
  package func keepsFormerScalars(at span: SourceSpan) -> Bool {
    runsPartitionFunction && rules(at: span).partitionsByFormerScalars
  }

  fileprivate func partitionCall(_ text: String) throws -> Expression {
    guard case .expression(let call) = try parseMetacode(text, of: "partitionColumns") else {
      throw KernelError.value("`\(text)` is neither a column nor a function of one")
    }
    return call
  }

  /// What tells the partitions of a table.
  /// - Parameter texts: for each level a column, or a function of one: `dayOf(id, 6)`.
  package func partitioning(
    _ texts: [String], of table: TableSnapshot
  ) throws -> (columns: [String], functions: [PartitionFunction?]) {
    var (columns, functions): ([String], [PartitionFunction?]) = ([], [])
    for text in texts {
      guard text.contains("("), table.columnIndex(text) == nil else {
        columns.append(text)
        functions.append(nil)
        continue
      }
      var words = NameCollector()
      words.visit(try partitionCall(text))
      let named = words.names.filter { table.columnIndex($0) != nil }
      guard named.count == 1, let column = named.first else {
        throw KernelError.value("the partition function `\(text)` must have one column among its arguments")
      }
      let definitions = try definitions(namedIn: text)
      // A built-in conversion of a time is no code of the user.
      let conversions: [String] = ["date", "month", "year", "datehour"].map { "\($0)(\(column))" }
      if !conversions.contains(text) || definitions.contains(where: { $0.name == "stored code" }) {
        try requireUnrestricted(to: "store a partition function")
      }
      let function = PartitionFunction(
        call: text, column: column, definedNames: definitions.map(\.name),
        definitions: definitions.map(\.text) + [StoredCode.mark(legacy)])
      _ = try PartitionCalls.lowered(function, beside: self)
      columns.append(column)
      functions.append(function)
    }
    return (columns, functions)
  }
}
