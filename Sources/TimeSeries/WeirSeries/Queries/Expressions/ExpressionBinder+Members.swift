import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

// `x in (…)`
extension ExpressionBinder {
  /// The members of the list after `in`, `any` or `all`. Beside other members, a subquery without rows is a null.
  func members(ofList list: Expression) throws -> [VectorExpression] {
    let listed: [Expression] = list.listed
    return try listed.flatMap { member -> [VectorExpression] in
      guard listed.count > 1, member.isSubquery else { return try members(member) }
      let values: [VectorExpression] = try isCorrelated(member) ? [] : members(ofQuery: member)
      return values.isEmpty ? [try bind(member)] : values
    }
  }

  /// What a value behind `in` stands for: those of a vector, set or query, else itself.
  func members(_ expression: Expression) throws -> [VectorExpression] {
    if expression.isQuery { return try members(ofQuery: expression) }
    if case .name(let name) = expression.kind, let value = variables[name.text],
      let exact = variables[ExactForm.variable(of: name.text)]?.cell.vector
    {
      return try constants(value.cell, exact: exact)
    }
    guard let caller, needsScript(expression), !readsRows(expression) else { return [try bind(expression)] }
    let code = CodeObject(.expression(expression), variables: variables)
    if legacy.sharesStatesBySpelling, caller.isLasting, caller.callNames.number(of: expression) > 0 {
      caller.noteCollision(of: expression)
    }
    let value = try caller.constant("in \(caller.name(of: expression))") { try caller.session.evaluate(code) }
    // Single values are calculated by the rules of this dialect.
    return value.isScalar && !expression.isScript ? [try bind(expression)] : try constants(value)
  }

  /// Whether an expression is one of the script language, calculates with one, or has a variable with several values.
  private func needsScript(_ expression: Expression) -> Bool {
    let isCalculation =
      switch expression.kind {
      case .unary, .binary: true
      default: false
      }
    return expression.isScript
      || expression.contains { part in
        guard case .name(let name) = part.kind else { return isCalculation && part.isScript }
        return variables[name.text]?.cell.isScalar == false
      }
  }

  /// Whether the value of an expression depends on the row, the window or the moment.
  private func readsRows(_ expression: Expression) -> Bool {
    readsColumn(expression)
      || expression.contains { part in
        if case .star = part.kind { return true }
        guard let name = part.seriesName, !name.isQuoted, case let word = name.text.lowercased() else { return false }
        return placeholders[word] != nil || WindowWord(word) != nil || ["now", "today"].contains(word)
      }
  }

  func readsColumn(_ expression: Expression) -> Bool {
    expression.contains { part in
      if let name = part.tableName, let table = name.qualifiers.first { return isColumn(name.last, of: table.text) }
      return part.seriesName.map { isColumn($0, of: nil) } ?? false
    }
  }

  private func isColumn(_ name: Identifier, of table: String?) -> Bool {
    // A column that has no place here is reported when the expression is bound.
    do { return try scope.column(name, of: table) != nil } catch { return true }
  }

  func isMember(_ value: VectorExpression, of members: [VectorExpression]) throws -> VectorExpression {
    if value.known != nil || value.column != nil { return try membership(value, members) }
    return try .sharing([value] + members) { try membership($0[0], Array($0.dropFirst())) }
  }

  /// Many known values are looked up, those of each type at once; everything else is compared one by one.
  private func membership(_ value: VectorExpression, _ members: [VectorExpression]) throws -> VectorExpression {
    for member in members where refusesTicks && !member.isNull {
      try requireNoTicks(between: [value.type, member.type])
    }
    guard Shortcut.keyLookups.pays(members.count, from: 9), value.type != .jsonMember else {
      return joined(try members.map { try comparison(.equal, value, $0) }, by: .or)
    }
    var lookups: [DataType: Set<Scalar>] = [:]
    var tests: [VectorExpression] = []
    var hasNull = false
    var longNumbers: [VectorExpression] = []
    for written in members {
      let member = needsAllDigits(written, beside: value) ? number(ofKnown: written) ?? written : written
      if member.isNull {
        hasNull = true
      } else if needsAllDigits(value, beside: member) {
        longNumbers.append(member)
      } else if let known = member.known, let type = lookupType(value.type, member.type) {
        if let wanted = try converted(known, member, to: type) { lookups[type, default: []].insert(wanted) }
      } else {
        tests.append(try comparison(.equal, value, member))
      }
    }
    let isFloat = comparesAsFloat(value)
    func rounded(_ number: Scalar) -> Scalar { number.number.map { .real(Double(Float($0).apartFromNull)) } ?? number }
    tests += try lookups.map { type, known in
      let own = compared(value, as: type)
      guard isFloat, type.form == .real else { return try own.isMember(of: known) }
      return try own.roundedToFloat.isMember(of: Set(known.map(rounded)))
    }
    if !longNumbers.isEmpty { tests.append(try testingNumber(of: value) { try isMember($0, of: longNumbers) }) }
    if hasNull { tests.append(.constant(.null, .bool)) }
    return joined(tests, by: .or)
  }

  /// The type in which a value and a member are compared; nil where equal values may differ in it.
  private func lookupType(_ value: DataType, _ member: DataType) -> DataType? {
    if value == member, value.sessionElement != nil { return value }
    guard value.sessionElement == nil, member.sessionElement == nil else { return nil }
    let forms = [value.form, member.form]
    if forms == [.text, .text] { return value.hasNormalForm || member.hasNormalForm ? nil : .text }
    if forms.contains(.time) { return .timestamp }
    if forms.contains(where: \.isWide), !forms.contains(.real), !forms.contains(.text) { return value }
    return forms.contains { $0.isFractional || $0 == .text } ? .double : .bigint
  }

  /// - Returns: nil for a member that no value of the type is equal to.
  private func converted(_ known: Scalar, _ member: VectorExpression, to type: DataType) throws -> Scalar? {
    if type == .timestamp { return try moment(member).scalar(now: 0) }
    let converted = try compared(member, as: type).scalar(now: 0)
    guard let exact = known.exactNumber, let own = converted.exactNumber else { return converted }
    return exact < own || own < exact ? nil : converted
  }
}

extension Expression {
  /// Whether a condition holds for the expression or a part of it.
  func contains(_ condition: @escaping (Expression) -> Bool) -> Bool {
    var isFound = false
    forEachPart { part in
      isFound = isFound || condition(part)
      return !isFound
    }
    return isFound
  }
}
