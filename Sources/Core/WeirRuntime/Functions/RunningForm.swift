import WeirTables

/// The incremental form of a built-in, for rows that arrive in batches.
package struct RunningForm: Sendable {
  /// The indices of the arguments that are columns. Other arguments are constants. An argument may be a tuple of
  /// columns, as in `moving(func, (x, y), 3)`, which counts as several columns, and `[]` as none.
  package let columns: [Int]
  /// Makes the function. The columns of the call have the types of later batches; their rows do not matter.
  package let make: @Sendable (borrowing Call) throws -> RunningFunction

  // Two initializers, because a generic one looks up conformances at every start.
  package init(columns: Range<Int>, make: @escaping @Sendable (borrowing Call) throws -> RunningFunction) {
    self.init(columns: Array(columns), make: make)
  }

  package init(columns: [Int], make: @escaping @Sendable (borrowing Call) throws -> RunningFunction) {
    self.columns = columns
    self.make = make
  }

  /// The columns among the arguments of a call. Scalars are repeated for each row.
  fileprivate func columns(_ call: borrowing Call) throws -> [Vector] {
    var columns: [Vector] = []
    var scalars: [Int] = []
    for index in self.columns where call.has(index) {
      if call[index].isScalar { scalars.append(columns.count) }
      if let members = call.columnTuple(index) {
        columns += members
      } else {
        columns.append(try call.vectorOrScalar(index))
      }
    }
    let count = columns.indices.filter { !scalars.contains($0) }.map { columns[$0].count }.max() ?? 1
    // `[]` stands for no column.
    columns.removeAll { $0 is AnyVector && $0.isEmpty && count > 0 }
    return try columns.map { $0.count == 1 ? try $0.gather([Int](repeating: 0, count: count)) : $0 }
  }
}

extension Call {
  /// The members of a tuple of columns; nil when the argument is something else.
  package func columnTuple(_ index: Int) -> [Vector]? {
    guard has(index), let tuple = self[index].tuple, tuple.count > 0 else { return nil }
    let members = (0..<tuple.count).compactMap { tuple.cell(at: $0).vector }
    return members.count == tuple.count ? members : nil
  }
}

extension Builtin {
  /// A function with an incremental form only. A call on whole columns takes them as one batch.
  package convenience init(
    alongRows signature: String, aliases: [String] = [], axis: AxisRule = .whole, running form: RunningForm
  ) {
    self.init(signature, aliases: aliases, axis: axis, running: form) { call in
      let columns = try form.columns(call)
      let count: Int = columns.first?.count ?? 0
      guard columns.allSatisfy({ $0.count == count }) else {
        throw KernelError.shape(
          "\(call.name): the columns differ in length: \(columns.map { String($0.count) }.joined(separator: ", "))")
      }
      return .vector(try form.make(call).step(columns, BatchGroups(rowCount: count)))
    }
  }
}

extension Function {
  /// The function of columns whose rows come one after another. Its other arguments are fixed, as in `msum{, 3}`.
  /// - Parameter columns: vectors of the types that are to come.
  /// - Throws: `.unsupported` for a function that does not go along rows, and what the function throws.
  package func running(over columns: [Vector], in session: SessionContext) throws -> RunningFunction {
    let partial = self as? PartialFunction
    let fixed = partial?.boundValues() ?? []
    guard let builtin = (partial?.target ?? self) as? BuiltinFunction,
      builtin.declaration.running?.columns.count == columns.count
    else {
      throw KernelError.unsupported("\(plainName) cannot go along \(columns.count) column(s) of rows as they come")
    }
    let arguments = ArgumentList(capacity: fixed.count + columns.count)
    var rest = columns[...]
    for value in fixed {
      if value.cell.isMissing, let column = rest.popFirst() {
        arguments.push(.vector(column))
      } else {
        arguments.push(value.cell.isUseDefault ? .missing : value.cell.copy())
      }
    }
    while let column = rest.popFirst() { arguments.push(.vector(column)) }
    guard let function = try builtin.running(arguments, in: session) else {
      preconditionFailure("\(plainName) has a running form")
    }
    return function
  }
}

extension BuiltinFunction {
  /// The function for rows that come one after another; nil for one that cannot go along rows.
  /// - Parameter arguments: those of the columns are vectors of the types that are to come.
  /// - Throws: what the function throws for such arguments.
  package func running(_ arguments: ArgumentList, in session: SessionContext) throws -> RunningFunction? {
    guard let form = declaration.running else { return nil }
    try session.checkArgumentCount(self, arguments.base, arguments.count)
    return try form.make(Call(arguments.base, count: arguments.count, state: session.state, function: self))
  }
}
