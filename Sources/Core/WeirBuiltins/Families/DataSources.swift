import WeirAnalytics
import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

// Data that is read piece by piece.
extension StandardCatalog {
  static let dataSources: [Builtin] = dataSourceConstructors + dataSourceFunctions + dataSourceCaches

  private static let dataSourceConstructors: [Builtin] = [
    Builtin("sqlDS(sqlObj, [forcePartition=false])") { call in
      let query = try DataSourceArguments.query(call, call[0])
      return .vector(
        DataSourceArguments.tuple(
          try naming(call.name) { try query.byPartition(forced: try call.bool(1, default: false)) }))
    },
    Builtin("repartitionDS(query, [column], [partitionType], [partitionScheme], [local=true])") { call in
      if let queries = call[0].tuple {
        return .vector(
          DataSourceArguments.tuple(
            try (0..<queries.count).map { try DataSourceArguments.query(call, queries.cell(at: $0)).whole }))
      }
      return .vector(
        DataSourceArguments.tuple(
          try DataSourceArguments.repartitioned(call, try DataSourceArguments.query(call, call[0]))))
    },
    Builtin("multiTableRepartitionDS(query, [column], [partitionType], [partitionScheme], [local=true])") { call in
      guard let queries = call[0].tuple else { throw call.expected(0, "a tuple of queries") }
      let isSplit = call.has(1) && !call[1].isVoid
      return .vector(
        DataSourceArguments.tuple(
          try (0..<queries.count).flatMap { index in
            let query = try DataSourceArguments.query(call, queries.cell(at: index))
            return isSplit
              ? try DataSourceArguments.repartitioned(call, query)
              : try naming(call.name) { try query.byPartition(forced: false) }
          }))
    },
    Builtin("replayDS(sqlObj, [dateColumn], [timeColumn], [timeRepartitionSchema])") { call in
      let query = try DataSourceArguments.query(call, call[0])
      guard let date = try call.has(1) && !call[1].isVoid ? call.string(1) : query.levels().first?.column else {
        throw KernelError.value("replayDS: the table of the query is not partitioned")
      }
      let time = call.has(2) && !call[2].isVoid ? try call.string(2) : nil
      let columns = ([date] + (time.map { [$0] } ?? [])).map { ColumnReference.make($0) }
      let cuts = try DataSourceArguments.cuts(call, time ?? date, of: query)
      return .vector(
        DataSourceArguments.tuple(
          try naming(call.name) { try query.byTime(date, orderedBy: columns, splitBy: cuts) }))
    },
    Builtin(
      "textChunkDS(filename, chunkSize, [delimiter], [schema], [skipRows=0], [arrayDelimiter], [containHeader], "
        + "[arrayMarker], [sheet], [nullPadding], [nullValues], [trim], [keepEmptyRows=false], [encoding])"
    ) { call in
      let size = try call.int(1)
      guard (1...2048).contains(size) else { throw call.invalid(1, "must be 1 to 2048 MB, got \(size)") }
      return try naming(call.name) {
        let inputs = try TextArguments.inputs(call, .textChunkDS)
        if try TextArguments.areJSON(inputs, call, .textChunkDS) {
          throw KernelError(.io, "'\(inputs[0].path)' holds JSON, which `loadText` reads only whole")
        }
        var loaders = try TextArguments.loaders(inputs, call, .textChunkDS, isReadInParts: true)
        let described = try TextArguments.columns(call, .textChunkDS, &loaders)
        let columns: [[TextColumn]] = try zip(loaders, described).map { try $0.read($1) }
        try TextArguments.report(TextLoader.warnings(loaders, columns[0]), nil, call)
        call.session.site.notifyOnce(TextLoader.notices(loaders, columns[0]))
        let isURL: Bool = URLPath.isSupported(inputs[0].path)
        let sources = zip(loaders, columns).flatMap { loader, columns in
          TextPartSource.make(isURL ? loader.heldParts(of: size << 20) : loader.parts(of: size << 20), columns)
        }
        return .vector(DataSourceArguments.tuple(sources))
      }
    },
  ]

  private static let dataSourceFunctions: [Builtin] = [
    Builtin("mr(ds, mapFunc, [reduceFunc], [finalFunc], [parallel=true])") { call in
      let sources = try DataSourceArguments.sources(call, 0)
      let function = ComposedFunction(DataSource.loader, try call.function(1))
      let results = try MapReduce.map(
        function, [DataSourceArguments.tuple(sources)], call.session,
        isParallel: try call.bool(4, default: true) && sources.allSatisfy(\.isPortable))
      let reduced = try MapReduce.reduce(results, try MapReduce.function(call, 2), call.session)
      guard let final = try MapReduce.function(call, 3) else { return reduced }
      return try FunctionCall.apply(final, call.session, reduced)
    },
    Builtin("imr(ds, initValue, mapFunc, [reduceFunc], [finalFunc], terminateFunc, [carryover=false])") { call in
      try IteratedMapReduce(call).run()
    },
    Builtin("transDS!(ds, transFunc)") { call in
      let function = try call.function(1)
      for source in try DataSourceArguments.sources(call, 0) { source.addStep(function) }
      return call[0].copy()
    },
  ]

  private static let dataSourceCaches: [Builtin] = [
    Builtin("cacheDS!(ds)") { call in
      for source in try DataSourceArguments.sources(call, 0) { source.setCaching(true) }
      return .bool(true)
    },
    Builtin("cacheDSNow(ds)") { call in
      var count = 0
      for source in try DataSourceArguments.sources(call, 0) {
        source.setCaching(true)
        let rows = try source.load(in: call.session)
        count += rows.table?.snapshot.rowCount ?? rows.vector?.count ?? rows.matrix?.rows ?? 1
      }
      return .int(count)
    },
    Builtin("clearDSCache!(ds)", aliases: ["clearDSCacheNow"]) { call in
      for source in try DataSourceArguments.sources(call, 0) { source.setCaching(false) }
      return .missing
    },
  ]
}

/// Data sources as arguments, and what they are made of.
package enum DataSourceArguments {
  package static func tuple(_ sources: [DataSource]) -> AnyVector {
    let tuple = AnyVector(capacity: sources.count)
    for source in sources { tuple.push(.dataSource(source)) }
    return tuple
  }

  /// One data source, or a tuple of them.
  package static func sources(_ call: borrowing Call, _ index: Int) throws -> [DataSource] {
    if let source = call[index].dataSource { return [source] }
    guard let tuple = call[index].vector, tuple.storage == .any || tuple.count == 0 else {
      throw call.expected(index, "data sources, such as `sqlDS` makes")
    }
    return try (0..<tuple.count).map { place in
      guard let source = tuple.cell(at: place).dataSource else {
        throw call.expected(index, "data sources, such as `sqlDS` makes")
      }
      return source
    }
  }

  static func query(_ call: borrowing Call, _ value: borrowing Cell) throws -> QueryPartitioning {
    guard let code = value.code else { throw call.expected(0, "metacode of a query") }
    return try naming(call.name) { try QueryPartitioning(code, call.session) }
  }

  static func repartitioned(_ call: borrowing Call, _ query: QueryPartitioning) throws -> [DataSource] {
    let column = try call.string(1)
    guard try query.hasColumn(column) else { throw call.invalid(1, "must be a column of the query's table") }
    guard call.has(2), !call[2].isVoid else { return try naming(call.name) { try query.byLevel(of: column) } }
    guard let kind = PartitionScheme.Kind(rawValue: try call.int(2)), kind != .list else {
      throw call.invalid(2, "must be RANGE, VALUE or HASH")
    }
    return query.byConditions(try conditions(call, ColumnReference.make(column), kind))
  }

  /// Conditions that cut a column at the times of `timeRepartitionSchema`; none where it is left out.
  static func cuts(_ call: borrowing Call, _ name: String, of query: QueryPartitioning) throws -> [[Expression]] {
    guard call.has(3), !call[3].isVoid else { return [] }
    let times = try call.vectorOrScalar(3)
    guard times.type.isTemporal, times.count > 0 else { throw call.expected(3, "times") }
    let column = try cutColumn(call, name, try query.type(of: name) ?? times.type, times.type)
    var assembly = CodeAssembly(call.session)
    let borders = try (0..<times.count).map { try assembly.expression(times.cell(at: $0)) }
    return (0...borders.count).map { index in
      var conditions: [Expression] = []
      if index > 0 { conditions.append(Expression(.binary(.greaterOrEqual, column, borders[index - 1]))) }
      if index < borders.count { conditions.append(Expression(.binary(.less, column, borders[index]))) }
      return conditions
    }
  }

  /// The values that are compared with the times of `timeRepartitionSchema`: times of the day cut each day.
  /// - Throws: `.value` for a column that cannot be compared with them.
  private static func cutColumn(
    _ call: borrowing Call, _ name: String, _ type: ElementType, _ times: ElementType
  ) throws -> Expression {
    let column = ColumnReference.make(name)
    if times.isTimeOfDay == type.isTimeOfDay { return column }
    guard times.isTimeOfDay, type.isTemporal, type != .date, type != .month else {
      throw call.invalid(
        3, "must be times that the column `\(name)` of type \(type.name) can be compared with, got \(times.name)")
    }
    return Expression(.call(Expression(.name(Name(builtin: "nanotime"))), [Argument(value: column)]))
  }

  /// The conditions that tell the partitions of a scheme.
  private static func conditions(
    _ call: borrowing Call, _ column: Expression, _ kind: PartitionScheme.Kind
  ) throws
    -> [[Expression]]
  {
    var assembly = CodeAssembly(call.session)
    let scheme = try call.vectorOrScalar(3)
    let value = { (index: Int) throws in try assembly.expression(scheme.cell(at: index)) }
    switch kind {
    case .range:
      guard scheme.count >= 2 else { throw call.invalid(3, "must have at least two borders") }
      return try (0..<(scheme.count - 1)).map {
        [
          Expression(.binary(.greaterOrEqual, column, try value($0))),
          Expression(.binary(.less, column, try value($0 + 1))),
        ]
      }
    case .hash:
      let buckets = try scheme.cell(at: scheme.count - 1).asInt64()
      guard (1...(1 << 16)).contains(buckets) else { throw call.invalid(3, "must end with the number of partitions") }
      let count = try assembly.expression(.int(Int(buckets)))
      let bucket = Expression(
        .call(Expression(.name(Name(builtin: "hashBucket"))), [Argument(value: column), Argument(value: count)]))
      return try (0..<Int(buckets)).map { [Expression(.binary(.equal, bucket, try assembly.expression(.int($0))))] }
    case .value, .list: return try (0..<scheme.count).map { [Expression(.binary(.equal, column, try value($0)))] }
    }
  }
}

/// The parts of a text file as data sources.
private enum TextPartSource {
  static func make(_ parts: [TextPart], _ columns: [TextColumn]) -> [DataSource] {
    let loader = BuiltinFunction(
      Builtin("loadTextPart(filename, part)") { call in
        try naming("textChunkDS") {
          let host = call.session.host
          let part = parts[try call.int(1)]
          let loaded = try TextLoader.load([TextLoader(part, on: host.disk, threads: host.threads)], [columns])
          try TextArguments.report([], loaded.faults, call)
          return .table(try Table(names: loaded.names, columns: loaded.columns))
        }
      })
    let callee = Expression(.embedded(EmbeddedValue(.function(loader))))
    return parts.indices.map { part in
      let file = Argument(value: Expression(.embedded(EmbeddedValue(.string(parts[part].path)))))
      let number = Argument(value: Expression(.embedded(EmbeddedValue(.int(part)))))
      return DataSource(CodeObject(.expression(Expression(.call(callee, [file, number])))))
    }
  }
}

/// The steps of `mr` and `imr`.
private enum MapReduce {
  /// Nil for a function that is left out.
  static func function(_ call: borrowing Call, _ index: Int) throws -> Function? {
    call.has(index) && !call[index].isVoid ? try call.function(index) : nil
  }

  /// The results for the elements of `lists`, in their order.
  static func map(
    _ function: Function, _ lists: [AnyVector], _ session: SessionContext, isParallel: Bool
  ) throws
    -> AnyVector
  {
    let slab = ArgumentSlab(count: lists.count)
    for (index, list) in lists.enumerated() { slab[index] = .vector(list) }
    return try HigherOrder.each(function, slab.cells, count: slab.count, session, .tuple, isParallel: isParallel).tuple
      ?? AnyVector(capacity: 0)
  }

  /// The results joined two by two; without a function the tuple of them.
  static func reduce(_ results: AnyVector, _ function: Function?, _ session: SessionContext) throws -> Cell {
    guard let function else { return .vector(results) }
    guard results.count > 0 else { return .void }
    var joined = results.cell(at: 0)
    for index in 1..<max(results.count, 1) {
      joined = try FunctionCall.apply(function, session, joined, results.cell(at: index))
    }
    return joined
  }
}

private struct IteratedMapReduce {
  private let sources: [DataSource]
  private let map: Function
  private let reduce: Function?
  private let final: Function?
  /// Nil where a number of rounds is given.
  private let terminate: Function?
  private let roundsMax: Int
  private let carriesOver: Bool
  private let session: SessionContext
  private let start: EmbeddedValue

  init(_ call: borrowing Call) throws {
    sources = try DataSourceArguments.sources(call, 0)
    start = EmbeddedValue(call[1].copiedForAssignment())
    map = try call.function(2)
    (reduce, final) = (try MapReduce.function(call, 3), try MapReduce.function(call, 4))
    terminate = call[5].function
    roundsMax = terminate == nil ? try call.int(5) : .max
    guard roundsMax > 0 else { throw call.invalid(5, "must be a function, or a number greater than 0") }
    carriesOver = try call.bool(6, default: false)
    session = call.session
  }

  func run() throws -> Cell {
    for source in sources { source.setCaching(true) }
    defer { for source in sources { source.setCaching(false) } }
    var current = start.cell.copy()
    var carried = AnyVector(capacity: sources.count)
    for _ in sources { carried.push(.void) }
    for _ in 0..<roundsMax {
      let results = try results(after: current, &carried)
      let reduced = try MapReduce.reduce(results, reduce, session)
      let next = try final.map { try FunctionCall.apply($0, session, current, reduced) } ?? reduced.copy()
      let isDone = try terminate.map { try FunctionCall.apply($0, session, current, next).asInt64() == 1 } ?? false
      current = next.copy()
      if isDone { break }
    }
    return current
  }

  /// What `mapFunc` gives for each source. With `carryover` the last member of each result goes to the next call for
  /// the same source.
  private func results(after previous: borrowing Cell, _ carried: inout AnyVector) throws -> AnyVector {
    let data = try MapReduce.map(
      DataSource.loader, [DataSourceArguments.tuple(sources)], session,
      isParallel: sources.allSatisfy(\.isPortable))
    let bound = ArgumentSlab(count: 2)
    bound[1] = previous.copy()
    let function = try PartialFunction(map, UnsafePointer(bound.cells), count: 2)
    let results = try MapReduce.map(function, carriesOver ? [data, carried] : [data], session, isParallel: true)
    guard carriesOver else { return results }
    let (rest, next) = (AnyVector(capacity: results.count), AnyVector(capacity: results.count))
    for index in 0..<results.count {
      guard let members = results.cell(at: index).vector, members.count >= 2 else {
        throw KernelError.type("imr: with `carryover`, `mapFunc` must give a tuple whose last member is carried over")
      }
      next.push(members.cell(at: members.count - 1))
      rest.push(members.count == 2 ? members.cell(at: 0) : .vector(members.slice(0, members.count - 1)))
    }
    carried = next
    return rest
  }
}
