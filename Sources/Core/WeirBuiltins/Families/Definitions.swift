import WeirAnalytics
import WeirRuntime
import WeirTables

// What is defined: functions, variables, their sizes.
extension StandardCatalog {
  static let definitions: [Builtin] = [
    Builtin("defs([X])") { call in
      let pattern = call.has(0) ? WildcardPattern(try call.string(0), ignoresCase: false) : nil
      let names = try Set(call.session.definedFunctionNames).sorted().filter { try pattern?.matches($0) ?? true }
      return .table(try functionTable(names, call.session))
    },
    Builtin("syntax(X)") { call in
      let function = try call[0].stringValue.flatMap { call.session.function(named: $0) } ?? call.function(0)
      guard function is ScriptFunction else {
        return .string(function.name + parameterText(function))
      }
      // Programs split this text at its commas to build calls.
      return .string("\(function.name)(\(function.parameters.list.map(\.name).joined(separator: ",")))")
    },
    Builtin("objs([shared=false])") { call in
      var listing = ObjectListing()
      let session = call.session
      for name in session.globals.definedNames {
        if let value = session.globals.value(name) { try listing.add(name, value, isShared: false) }
      }
      if try call.bool(0, default: false) {
        for name in session.shared.names {
          if let value = session.shared.value(name) { try listing.add(name, value, isShared: true) }
        }
      }
      return .table(try listing.table(withOwner: try call.bool(0, default: false)))
    },
    Builtin("memSize(obj)") { call in .long(try MemorySize.bytes(call[0])) },
    Builtin("evalTimer(funcs, [count=1])") { call in
      var functions: [Function] = []
      if let function = call[0].function {
        functions = [function]
      } else {
        let values = try call.vector(0)
        for index in 0..<values.count {
          guard let function = values.cell(at: index).function else {
            throw call.expected(0, "functions without parameters")
          }
          functions.append(function)
        }
      }
      let count = try call.int(1, default: 1)
      guard count > 0 else { throw call.invalid(1, "must be positive") }
      let clock = call.session.host.clock
      let start = clock.monotonicNanoseconds()
      for _ in 0..<count { for function in functions { _ = try call.session.call(function, call.arguments, count: 0) } }
      return .double(Double(clock.monotonicNanoseconds() - start) / 1_000_000)
    },
  ]

  private static func functionTable(_ names: [String], _ session: SessionContext) throws -> Table {
    let functions = names.compactMap { session.function(named: $0) }
    let flags = try FixedVector(.bool, count: names.count)
    let scripted = try FixedVector(.bool, count: names.count)
    let least = try FixedVector(.int, count: names.count)
    let most = try FixedVector(.int, count: names.count)
    for (index, function) in functions.enumerated() {
      flags.pointer(Int8.self)[index] = 0
      scripted.pointer(Int8.self)[index] = function is BuiltinFunction ? 0 : 1
      least.pointer(Int32.self)[index] = Int32(function.parameters.required)
      // Any number: no limit to tell.
      most.pointer(Int32.self)[index] = function.parameters.most.map { Int32($0) } ?? Int32.min
    }
    return try Table(
      names: ["name", "isCommand", "userDefined", "minParamCount", "maxParamCount", "syntax"],
      columns: [try StringVector(names), flags, scripted, least, most, try StringVector(functions.map(parameterText))])
  }

  /// `(X, [Y])`: a built-in's as it is declared, without what only the implementation asks.
  private static func parameterText(_ function: Function) -> String {
    if let builtin = function as? BuiltinFunction, let open = builtin.declaration.signature.firstIndex(of: "(") {
      return String(builtin.declaration.signature[open...]).split(
        separator: "mutable ", omittingEmptySubsequences: false
      ).joined()
    }
    let words = function.parameters.withoutImplicit.list.map { parameter in
      parameter.isOptional ? "[\(parameter.name)]" : parameter.name
    }
    return "(" + words.joined(separator: ", ") + ")"
  }
}

/// The columns of `objs()`.
private struct ObjectListing {
  private var names: [String] = []
  private var types: [String] = []
  private var forms: [String] = []
  private var counts = AnyVector(capacity: 8)
  private var columns = AnyVector(capacity: 8)
  private var bytes = AnyVector(capacity: 8)
  private var shared = AnyVector(capacity: 8)

  mutating func add(_ name: String, _ value: borrowing Cell, isShared: Bool) throws {
    names.append(name)
    let tableType = value.table.map { $0.kind.isStream ? "REALTIME" : "BASIC" }
    let suffix = value.vector?.storage == .array ? "[]" : ""
    types.append(value.segmentedTable != nil ? "SEGMENTED" : tableType ?? value.elementType.name + suffix)
    let form = value.heapKind == .resource || value.heapKind == .instance ? "SYSOBJ" : "\(value.form)".uppercased()
    forms.append(value.segmentedTable != nil ? "TABLE" : form)
    let size = try ObjectListing.size(value)
    counts.push(.int(size.rows))
    columns.push(.int(size.columns))
    bytes.push(.long(try MemorySize.bytes(value)))
    shared.push(.bool(isShared))
  }

  private static func size(_ value: borrowing Cell) throws -> (rows: Int, columns: Int) {
    switch value.heapKind {
    case .vector: (value.unsafeObject(as: Vector.self).count, 1)
    case .pair: (2, 1)
    case .set: (value.unsafeObject(as: SetObject.self).count, 1)
    case .dictionary: (value.unsafeObject(as: DictionaryObject.self).count, 1)
    case .matrix: (value.unsafeObject(as: MatrixObject.self).rows, value.unsafeObject(as: MatrixObject.self).columns)
    case .table:
      (value.unsafeObject(as: Table.self).rowCount, value.unsafeObject(as: Table.self).columnNames.count)
    case .resource: try value.segmentedTable.map { try size(of: $0.partitions().counted()) } ?? (1, 1)
    default: (1, 1)
    }
  }

  private static func size(of partitions: any PartitionView) -> (rows: Int, columns: Int) {
    (partitions.rowCount, partitions.shape.names.count)
  }

  func table(withOwner: Bool) throws -> Table {
    let empty = try StringVector(names.map { _ in "" })
    var titles = ["name", "type", "form", "rows", "columns", "bytes", "shared", "extra"]
    var values: [Vector] = [
      try StringVector(names), try StringVector(types), try StringVector(forms),
      try counts.converted(to: .int, scale: 0), try columns.converted(to: .int, scale: 0),
      try bytes.converted(to: .long, scale: 0), try shared.converted(to: .bool, scale: 0), empty,
    ]
    if withOwner {
      titles.append("owner")
      values.append(empty)
    }
    return try Table(names: titles, columns: values)
  }
}
