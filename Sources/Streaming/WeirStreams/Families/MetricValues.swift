import WeirRuntime
import WeirSyntax
import WeirTables

/// A checksum of the values that the text of an engine's metrics does not show: those of variables, and generated ones.
/// Snapshots store it, so it is the same in every process. Tables and dictionaries do not count, because they may
/// change while the engine runs.
final class MetricValues {
  /// FNV-1a.
  private(set) var checksum: UInt64 = 0xcbf2_9ce4_8422_2325
  /// The variables of the session that the metrics name.
  private(set) var globalNames: [String] = []
  private let session: SessionContext
  private let columns: Set<String>

  init(of call: borrowing Call, over inputs: [TableSnapshot]) throws {
    session = call.session
    columns = Set(inputs.flatMap(\.names).map { $0.lowercased() })
    for name in ["metrics", "metrics1", "metrics2", "filter"] where call.hasParameter(name) && call.isGiven(name) {
      try add(call[call.index(of: name)])
    }
  }

  private func add(_ text: String) {
    for byte in Array(text.utf8) + [0xff] { checksum = (checksum ^ UInt64(byte)) &* 0x100_0000_01b3 }
  }

  @inline(never)
  private func add(_ value: borrowing Cell) throws {
    try NestingLimit.checkStack()
    if let code = value.code {
      for item in code.items { try add(item.expression, code.variables) }
    } else if let elements = value.vector ?? value.pair?.elements {
      add("\(elements.count) elements")
      for index in 0..<elements.count { try add(elements.cell(at: index)) }
    } else if let function = value.function {
      add(function.name)
    } else if value.isScalar {
      // The text of a DOUBLE is rounded.
      add(value.elementType.isFloating ? String(value.rawDouble.bitPattern) : value.text)
    }
  }

  private func add(_ expression: Expression, _ variables: CapturedVariables) throws {
    var words = NameCollector()
    words.visit(expression)
    for name in words.allNames.sorted() where !columns.contains(name.lowercased()) {
      let value: Cell = variables[name]?.cell.copy() ?? session.globals.value(name) ?? .missing
      if !value.isMissing, variables[name] == nil { globalNames.append(name) }
      if !value.isMissing, value.code == nil { try add(value) }
    }
    try expression.forEachPart { part in
      if case .embedded(let value as EmbeddedValue) = part.kind { try add(value.cell) }
      return true
    }
  }
}
