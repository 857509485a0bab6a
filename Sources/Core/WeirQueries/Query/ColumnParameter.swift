import WeirRuntime
import WeirSyntax
import WeirTables

/// A parameter whose value goes into a column of an ordinary table. Unlike a value of the script, it must not become
/// null there.
struct ColumnParameter {
  private let slot: Int
  /// See `ExactForm.finerVariable`.
  private let finerSlot: Int?
  private let span: SourceSpan

  /// Nil for an expression that is no parameter.
  init?(_ expression: Expression?, _ scope: Scope) {
    guard let expression, let name = expression.parameterName, let slot = scope.slot(of: name) else { return nil }
    self.slot = slot
    finerSlot = scope.slot(of: ExactForm.finerVariable(of: name))
    span = expression.span
  }

  /// The value for a column of a type.
  /// - Throws: `.range` for a number or time that the type cannot hold.
  func value(for type: ElementType, named column: String, _ frame: Frame) throws -> Cell {
    let value = frame.locals[type == .nanotimestamp ? finerSlot ?? slot : slot].copy()
    guard try ColumnParameter.holds(type, value) else {
      throw ScriptError(
        .range, "the parameter is out of the range of the column `\(column)`, which is \(type.name)", at: span)
    }
    guard value.elementType == .double, type != .double else { return value }
    if value.isScalar { return try Vector.repeating(value, count: 1).restored(as: type)?.cell(at: 0) ?? value.copy() }
    guard let restored = try value.vector?.restored(as: type) else { return value }
    return .vector(restored)
  }

  private static func holds(_ type: ElementType, _ value: borrowing Cell) throws -> Bool {
    let own = value.elementType
    let isNumber = own.category == .integral || own.isFloating
    guard own != type, (isNumber && (type.category == .integral || type == .float)) || (own.hasDate && type.hasDate)
    else { return true }
    if value.isScalar {
      if value.isNull { return true }
      if own.category == .integral, type.category == .integral {
        let (number, null) = (value.rawInteger, Cell.nullBits(type))
        return number > null && number <= ~null
      }
      return try !Vector.repeating(value, count: 1).converted(to: type, scale: 0).hasNull
    }
    guard let values = value.vector, !values.storage.isNested else { return true }
    let converted = try values.converted(to: type, scale: 0)
    return !converted.hasNull || (0..<values.count).allSatisfy { !converted.isNull(at: $0) || values.isNull(at: $0) }
  }
}

extension Vector {
  /// DOUBLE values in the type of their column, if that loses nothing; else nil. Data frames hold integers with missing
  /// values as doubles, and any missing value as NaN.
  package func restored(as target: ElementType) throws -> Vector? {
    guard type == .double, !storage.isNested else { return nil }
    let isWhole: Bool = target.category == .integral
    guard isWhole || target.isLiteral || target.isTemporal || target == .bool else { return nil }
    let numbers: UnsafeBufferPointer<Double> = UnsafeBufferPointer(start: pointer(Double.self), count: count)
    let limit: Double = isWhole ? Double(UInt64(1) << UInt64(8 * target.storage.width - 1)) : 0
    guard numbers.allSatisfy({ $0 == .null || abs($0) < limit && $0 == $0.rounded() }) else { return nil }
    return isWhole ? try converted(to: target, scale: 0) : try .nulls(target, count: count)
  }
}

extension SelectStatement {
  /// The query in which a parameter that is compared with a NANOTIMESTAMP column has all its digits.
  func withFinerParameters(for source: SourceRows, _ scope: Scope) throws -> SelectStatement {
    guard source.columns.contains(where: { $0.type == .nanotimestamp }) else { return self }
    let columns = source.queryColumns
    let types = source.columns.map(\.type)
    let finer = TreeRewriter { part in
      guard let name = part.parameterName.map(ExactForm.finerVariable), scope.slot(of: name) != nil else {
        if case .select = part.kind { return part }
        return nil
      }
      return Expression(.name(Name(name)), span: part.span)
    }
    let comparisons = TreeRewriter { part in
      let operands: [Expression]
      switch part.kind {
      case .select, .exists, .quantified: return part
      case .binary(let operation, let left, let right) where operation.level == .comparison: operands = [left, right]
      case .comparisons(let first, let links): operands = [first] + links.map(\.operand)
      case .between(let value, _, _), .infix(let value, _, _): operands = [value]
      default: return nil
      }
      let isFine = operands.contains { operand in
        columns.index(of: operand).map { types[$0] == .nanotimestamp } ?? false
      }
      return isFine ? try finer.rewrite(part) : nil
    }
    var query = self
    query.conditions = try conditions.map { try comparisons.rewrite($0) }
    return query
  }
}
