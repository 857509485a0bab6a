import WeirSyntax
import WeirTables

/// A function with a template, `f:E`, `f:P`, …, which says how its arguments are split into calls.
package final class TemplateFunction: Function, @unchecked Sendable {
  // Unchecked: as `Function`.
  package let base: Function
  package let template: FunctionTemplate
  /// How many templates follow one another, this one counted.
  private let templateCount: Int
  package override var runsScript: Bool { base.runsScript }
  package override var changesArguments: Bool { base.changesArguments }

  private init(base: Function, template: FunctionTemplate) {
    self.base = base
    self.template = template
    templateCount = ((base as? TemplateFunction)?.templateCount ?? 0) + 1
    super.init(
      name: "",
      parameters: FunctionParameters(TemplateFunction.parameters(template.kind)), isAggregate: template.kind == .reduce)
  }

  /// Applies several templates from left to right: for `f:E:L` the arguments are first split by `E`.
  package static func make(
    _ base: Function, _ template: FunctionTemplate, _ session: SessionContext
  ) throws -> TemplateFunction {
    guard let outer = base as? TemplateFunction else { return TemplateFunction(base: base, template: template) }
    try NestingLimit.check(outer.templateCount + 1)
    return TemplateFunction(base: try make(outer.base, template, session), template: outer.template)
  }

  package override var name: String { writtenName }

  override func write(to text: inout NestedText) {
    text.add(base)
    text.add(":\(template.kind.rawValue)\(template.assembly.map { String($0.rawValue) } ?? "")")
  }

  private static func parameters(_ kind: TemplateKind) -> [FunctionParameter] {
    func optional(_ name: String) -> FunctionParameter { FunctionParameter(name: name, isOptional: true) }
    let x = FunctionParameter(name: "X")
    switch kind {
    case .each, .loop: return [FunctionParameter(name: "args", isOptional: true, isVariadic: true)]
    case .eachLeft, .eachRight: return [x, FunctionParameter(name: "Y")]
    case .eachPre, .eachPost, .accumulate, .reduce, .cross, .byRow, .byColumn: return [x, optional("Y")]
    case .groupby: return [FunctionParameter(name: "funcArgs"), FunctionParameter(name: "groupingCol")]
    case .contextby:
      return [
        FunctionParameter(name: "funcArgs"), FunctionParameter(name: "groupingCol"), optional("sortingCol"),
        optional("semanticFilter"),
      ]
    }
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell {
    try RetainedRowScope.run(if: call.mayReadRetainedRows()) { try apply(call) }
  }

  private func apply(_ call: borrowing Call) throws -> Cell {
    let rule = template.assembly ?? .defaultRule
    switch template.kind {
    case .each: return try HigherOrder.each(base, call.arguments, count: call.count, call.session, rule)
    case .loop: return try HigherOrder.each(base, call.arguments, count: call.count, call.session, .tuple)
    case .eachLeft: return try HigherOrder.eachLeft(base, call[0], call[1], call.session, rule)
    case .eachRight: return try HigherOrder.eachRight(base, call[0], call[1], call.session, rule)
    case .eachPre, .accumulate, .reduce: return try seeded(call, rule)
    case .eachPost: return try HigherOrder.eachPost(base, call[0], call.argumentOrMissing(1), call.session, rule)
    case .cross: return try HigherOrder.cross(base, call[0], call.argumentOrMissing(1), call.session)
    case .byRow: return try HigherOrder.byRow(base, call[0], call.argumentOrMissing(1), call.session)
    case .byColumn: return try HigherOrder.byColumn(base, call[0], call.argumentOrMissing(1), call.session)
    case .groupby: return try HigherOrder.groupby(base, call[0], call[1], call.session)
    case .contextby:
      return try HigherOrder.contextby(
        base, call[0], call[1], sortingColumn: call.argumentOrMissing(2), columns: call.has(3) ? try call.int(3) : 1,
        takesNested: false, call.session)
    }
  }

  /// Of two arguments the first is the initial value.
  private func seeded(_ call: borrowing Call, _ rule: AssemblyRule) throws -> Cell {
    let values = call.has(1) ? call[1].copy() : call[0].copy()
    let initial = call.has(1) ? call[0].copy() : .missing
    switch template.kind {
    case .accumulate: return try HigherOrder.accumulate(base, values, initial, call.session, rule)
    case .reduce: return try HigherOrder.reduce(base, values, initial, call.session)
    default: return try HigherOrder.eachPre(base, values, initial, call.session, rule)
    }
  }
}

extension Call {
  /// An argument, or `Cell.missing` when the call has fewer.
  package func argumentOrMissing(_ index: Int) -> Cell { index < count ? arguments[index].copy() : .missing }
}
