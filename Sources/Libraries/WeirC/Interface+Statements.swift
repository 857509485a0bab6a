import CWeir
import Synchronization
import Weir
import WeirDistributed
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

// The functions of weir.h for statements with parameters. The header documents them.

/// A `weir_statement`.
private final class ForeignStatement: ForeignObject, @unchecked Sendable {
  // Unchecked: only the running task of the session uses `unit`.
  let session: ForeignSession
  private let text: String
  /// Nil before the first run, whose variables may decide how the text is read, and while the session has its plan.
  private var unit: PreparedUnit?
  let maySpill: Bool
  let changedRows = Atomic<Int64>(-1)
  let mayHaveWritten: Atomic<Bool> = Atomic(false)

  init(_ text: String, in session: ForeignSession, maySpill: Bool) {
    self.maySpill = maySpill
    self.text = text
    self.session = session
  }

  private func withUnit(in session: Session, _ body: (PreparedUnit) throws -> Void) throws {
    if let unit { return try body(unit) }
    try session.context.withUnit(for: text, maySpill: maySpill) { lent in
      if !lent.isCached { unit = lent }
      try body(lent)
    }
  }

  func isShort(in session: Session) -> Bool {
    unit?.isShort(in: session.context) ?? session.context.isShort(text, maySpill: maySpill)
  }

  /// The dictionary of `weir_start_describe`.
  func description(in session: Session) throws -> Value {
    let facts: DictionaryObject = try DictionaryObject(keyType: .string, valueType: .any)
    try withUnit(in: session) { unit in
      try facts.set(.string("names"), .vector(try StringVector(unit.parameters.names)))
      try facts.set(.string("inserts"), .bool(unit.startsWithInsert))
      guard let insert = unit.rowInsert(in: session.context) else { return }
      try facts.set(.string("head"), .string(insert.head))
      try facts.set(.string("markers"), .vector(try StringVector(insert.markers)))
      try facts.set(.string("takesVectors"), .bool(insert.takesVectors))
    }
    return Value(Cell.dictionary(facts))
  }

  func run(_ arguments: [(name: String, value: Value)], in session: Session) throws -> Value? {
    var positional: [Value] = []
    var named: [String: Value] = [:]
    var variables: [(name: String, value: Value)] = []
    for argument in arguments {
      switch argument.name.first {
      case "?": positional.append(argument.value)
      case "$": named[String(argument.name.dropFirst())] = argument.value
      default: variables.append(argument)
      }
    }
    changedRows.store(-1, ordering: .relaxed)
    mayHaveWritten.store(true, ordering: .relaxed)
    var hasWritten: Bool = false
    defer { mayHaveWritten.store(hasWritten, ordering: .relaxed) }
    return try session.withVariables(variables) {
      var result: Value?
      try withUnit(in: session) { unit in
        defer { hasWritten = unit.mayHaveWritten }
        let values = positional + unit.parameters.names.compactMap { named[$0] }
        result = try session.execute(unit, count: positional.count, names: Array(named.keys)) { values[$0] }
        if unit.changesRows { changedRows.store(Int64(session.context.matchedRowCount), ordering: .relaxed) }
      }
      return result
    }
  }
}

extension Session {
  /// Runs `body` with variables that do not stay.
  func withVariables(_ variables: [(name: String, value: Value)], _ body: () throws -> Value?) throws -> Value? {
    let globals = context.globals
    let hidden = ArgumentSlab(count: variables.count)
    for (index, variable) in variables.enumerated() { hidden[index] = globals.value(variable.name) ?? .missing }
    for (name, value) in variables { self[name] = value }
    defer { for (index, variable) in variables.enumerated() { globals.set(variable.name, hidden.cells[index].copy()) } }
    return try body()
  }
}

@c @implementation
package func weir_prepare(
  _ session: OpaquePointer?, _ script: UnsafePointer<CChar>?, _ statement: ForeignResult?
) -> Int32 {
  prepare(session, script, statement, maySpill: false)
}

@c @implementation
package func weir_prepare_large(
  _ session: OpaquePointer?, _ script: UnsafePointer<CChar>?, _ statement: ForeignResult?
) -> Int32 {
  prepare(session, script, statement, maySpill: true)
}

@c @implementation
package func weir_changed_rows(_ statement: OpaquePointer?) -> Int64 {
  ForeignStatement.of(statement)?.changedRows.load(ordering: .relaxed) ?? -1
}

@c @implementation
package func weir_may_have_written(_ statement: OpaquePointer?) -> Bool {
  ForeignStatement.of(statement)?.mayHaveWritten.load(ordering: .relaxed) ?? false
}

private func prepare(
  _ session: OpaquePointer?, _ script: UnsafePointer<CChar>?, _ statement: ForeignResult?, maySpill: Bool
) -> Int32 {
  statement?.pointee = nil
  let session = ForeignSession.of(session)
  return ForeignError.status(session) {
    let result = try required(statement, "statement")
    let text = try requiredText(script, "script")
    result.pointee = ForeignStatement(text, in: try required(session, "session"), maySpill: maySpill).retained()
  }
}

@c @implementation
package func weir_finalize(_ statement: OpaquePointer?) { ForeignStatement.taking(statement) }

@c @implementation
package func weir_start_execute(
  _ statement: OpaquePointer?, _ names: UnsafePointer<UnsafePointer<CChar>?>?,
  _ values: UnsafePointer<OpaquePointer?>?, _ count: Int
) -> OpaquePointer? {
  let statement = ForeignStatement.of(statement)
  do {
    let statement = try required(statement, "statement")
    let origin = statement.session.origin
    let arguments = try ForeignValue.all(values, count: count).enumerated().map { index, value in
      (name: names == nil ? "?" : try requiredText(names?[index], "names"), value: try value.value(for: origin))
    }
    let hasOnlyScalars: Bool = arguments.allSatisfy { name, value in
      let kind: HeapKind? = value.cell.heapKind
      let isSmall: Bool = kind == nil || kind == .wide || value.cell.stringValue?.utf8.count ?? .max <= 1024
      return (name.hasPrefix("?") || name.hasPrefix("$")) && isSmall
    }
    var isShort: ((Session) -> Bool)?
    if hasOnlyScalars { isShort = { statement.isShort(in: $0) } }
    return try statement.session.start(isShort: isShort) { session in
      guard let value = try statement.run(arguments, in: session) else { return nil }
      if statement.maySpill, let rows = value.cell.spilledResult { return try ForeignValue(rows) }
      return ForeignValue(value, from: origin)
    }.retained()
  } catch {
    return ForeignTask(failing: error, in: statement?.session).retained()
  }
}

@c @implementation
package func weir_start_describe(_ statement: OpaquePointer?) -> OpaquePointer? {
  let statement: ForeignStatement? = ForeignStatement.of(statement)
  do {
    let statement: ForeignStatement = try required(statement, "statement")
    let origin = statement.session.origin
    return try statement.session.start { ForeignValue(try statement.description(in: $0), from: origin) }.retained()
  } catch {
    return ForeignTask(failing: error, in: statement?.session).retained()
  }
}

@c @implementation
package func weir_execute(
  _ statement: OpaquePointer?, _ names: UnsafePointer<UnsafePointer<CChar>?>?,
  _ values: UnsafePointer<OpaquePointer?>?, _ count: Int, _ result: ForeignResult?
) -> Int32 {
  weir_finish(weir_start_execute(statement, names, values, count), result)
}

@c @implementation
package func weir_new_planner(_ result: ForeignResult?) -> Int32 {
  ForeignValue.give(result) { ForeignValue(Value(DistributedPlan.planner())) }
}

@c @implementation
package func weir_tokens(_ script: UnsafePointer<CChar>?, _ result: ForeignResult?) -> Int32 {
  ForeignValue.give(result) {
    let source = SourceText(name: "script", text: try requiredText(script, "script"))
    let tokens = tokenize(source, .withoutSession).dropLast()
    let texts = tokens.map { source.text(SourceSpan(start: $0.start, end: $0.end)) }
    return ForeignValue(Value(Cell.vector(try StringVector(texts))))
  }
}
