import WeirFlinkInput
import WeirHost
import WeirRuntime
import WeirTables

/// Writes the statements of a job whose input has been read.
struct FlinkJobWriter {
  let job: FlinkJob
  let input: FlinkInput
  /// The folders that Flink writes the result and the counts of rows to.
  let resultPath: String
  let countPath: String

  private var translator: FlinkTranslator { job.translator }
  private var rowtime: String { translator.columnNames[job.plan.shape.names.count] }
  private var keys: [String] { translator.keys.indices.map { "key\($0 + 1)" } }
  private func table(_ suffix: String = "") -> String { FlinkSQL.name(input.table + suffix) }

  /// - Throws: `.unsupported` for windows of days in a zone whose offset changes within the input.
  func statements() throws -> [String] {
    let settings = [
      ("pipeline.name", FlinkSQL.printable(job.name)), ("table.local-time-zone", "UTC"),
      ("execution.runtime-mode", job.isStreaming ? "streaming" : "batch"),
    ]
    let columns = zip(FlinkSQL.columnNames(job.items.map(\.name)), job.items).map { "\($0) \(shownType($1.term.type))" }
    // A record with one null would be an empty line.
    let null = columns.count == 1 ? "\"\"" : ""
    var statements: [String] = settings.map { Self.setting($0.0, $0.1) }
    statements += [source, rows]
    var relation = table(translator.hasGroups ? " groups" : " rows")
    if job.isStreaming {
      // A view would lose the parentheses of `PARTITION BY (a, b)`, which Flink then cannot parse.
      relation = "(\n\(try groups()))"
    } else if translator.hasGroups {
      statements.append("CREATE TEMPORARY VIEW \(relation) AS\n\(try groups())")
    }
    return statements + [
      file(table(" result"), columns, at: resultPath, null: null),
      file(table(" counts"), ["rows_used BIGINT", "rows_written BIGINT"], at: countPath),
      "EXECUTE STATEMENT SET BEGIN\n\(try insert(from: relation));\n\(counts(from: relation));\nEND",
    ]
  }

  static func setting(_ name: String, _ value: String) -> String { "SET '\(name)' = \(FlinkSQL.string(value))" }

  // MARK: Tables

  private func file(_ name: String, _ columns: [String], at path: String, null: String = "") -> String {
    """
    CREATE TEMPORARY TABLE \(name) (
      \(columns.joined(separator: ",\n  "))
    ) WITH (
      'connector' = 'filesystem', 'format' = 'csv', 'csv.null-literal' = '\(null)',
      'path' = \(FlinkSQL.string("file://" + path))
    )
    """
  }

  private var source: String {
    var columns = input.columns.map {
      "\(translator.columnNames[$0]) \(FlinkSQL.type(job.plan.shape.columns[$0].type) ?? "")"
    }
    if input.hasFiller { columns.append("\(translator.columnNames[job.plan.shape.names.count + 1]) INT") }
    if job.window != nil { columns.append("\(rowtime) AS CAST(TO_TIMESTAMP_LTZ(\(milliseconds), 3) AS TIMESTAMP(3))") }
    // Without a delay, a session would close before a row that comes exactly one gap after its last.
    if job.isStreaming { columns.append("WATERMARK FOR \(rowtime) AS \(rowtime) - INTERVAL '1' SECOND") }
    return file(table(), columns, at: input.copyPath)
  }

  /// The time of a row.
  private var milliseconds: String {
    job.timeColumns.map {
      FlinkSQL.product(translator.columnNames[$0], job.plan.shape.columns[$0].type.unitMilliseconds)
    }
    .joined(separator: " + ")
  }

  // MARK: Views

  /// A streaming job has no filter here. Rows that the conditions reject form sessions of their own, so the rows of all
  /// sessions add up to those of the input, unless Flink drops one as late.
  private var marksRows: Bool { job.isStreaming && !job.conditions.isEmpty }

  private var rows: String {
    var columns: [String] = job.window == nil ? [] : ["\(rowtime) AS row_time"]
    if job.engine != nil { columns.append("\(milliseconds) AS row_ms") }
    columns += zip(translator.keys, keys).map { "\($0.keySQL) AS \($1)" }
    columns += translator.values.enumerated().map { "\($1) AS value\($0 + 1)" }
    let filter = job.conditions.map(\.sql).joined(separator: " AND ")
    if marksRows { columns.append("(\(filter)) IS TRUE AS is_kept") }
    let clause = filter.isEmpty || marksRows ? "" : "\nWHERE \(filter)"
    return "CREATE TEMPORARY VIEW \(table(" rows")) AS\n\(select(columns))\nFROM \(table())\(clause)"
  }

  private func groups() throws -> String {
    let partition = keys + (marksRows ? ["is_kept"] : [])
    var columns = keys + ["COUNT(*) AS row_count"]
    // A condition on `is_kept` itself would be pushed into the window.
    if marksRows { columns.append("MAX(CASE WHEN is_kept THEN 1 ELSE 0 END) AS kept") }
    columns += translator.aggregates.enumerated().map { "\($1) AS aggregate\($0 + 1)" }
    var (source, gap) = (table(" rows"), Int64(0))
    switch job.window {
    case .interval(let size, let step, let offset):
      let shift = try self.offset(offset, size: size, step: step)
      let lengths = [size == step ? 0 : step, size, shift].filter { $0 > 0 }.map(FlinkSQL.interval)
      let function = size == step ? "TUMBLE" : "HOP"
      source = "TABLE(\(function)(TABLE \(source), DESCRIPTOR(row_time), \(lengths.joined(separator: ", "))))"
    case .session(let length):
      let clause = partition.isEmpty ? "" : " PARTITION BY (\(partition.joined(separator: ", ")))"
      source = "TABLE(SESSION(TABLE \(source)\(clause), DESCRIPTOR(row_time), \(FlinkSQL.interval(length))))"
      gap = length
    case .calendar, nil: break
    }
    let bounds: [String] = job.window == nil ? [] : ["window_start", "window_end"]
    let times = bounds.map { "EXTRACT(EPOCH FROM \($0)) * 1000 + EXTRACT(MILLISECOND FROM \($0))" }
    if !times.isEmpty { columns = ["\(times[0]) AS start_ms", "\(FlinkSQL.sum(times[1], -gap)) AS end_ms"] + columns }
    if job.engine != nil { columns.append("MAX(row_ms) AS last_ms") }
    var query = "\(select(columns))\nFROM \(source)\nGROUP BY \((bounds + partition).joined(separator: ", "))"
    if job.engine != nil {
      let clause = keys.isEmpty ? "" : "PARTITION BY \(keys.joined(separator: ", "))"
      query = "SELECT *, MAX(last_ms) OVER (\(clause)) AS latest_ms FROM (\n\(query))"
    }
    return query
  }

  private func select(_ columns: [String]) -> String {
    "SELECT\n  " + (columns.isEmpty ? ["0 AS filler"] : columns).joined(separator: ",\n  ")
  }

  /// The distance of the windows from multiples of `step`.
  private func offset(_ written: Int64, size: Int64, step: Int64) throws -> Int64 {
    var offset = written
    if let engine = job.engine, let first = input.times(of: job.timeColumns)?.lowerBound {
      // An engine counts the times of windows with a right bound from one unit later.
      let (unit, shift) = (engine.type.unitMilliseconds, Int64(engine.closesRight ? 1 : 0))
      offset = (engine.origin(first / unit - shift) + shift) * unit
    } else if let zone = job.plan.series?.zone, size % FlinkSQL.dayMilliseconds == 0, let times = input.times(of: [0]) {
      offset -= zone.offsetMilliseconds(at: times.lowerBound)
      let grid = TimeGrid(origin: offset, step: step)
      let reach = (grid.start(before: times.lowerBound) + step - size)...(grid.start(before: times.upperBound) + size)
      guard try zone.changes(within: reach).isEmpty else {
        let subject = "a window of days in the zone \(zone.name), whose offset changes within the input,"
        throw KernelError(.unsupported, subject, hint: "name a zone with a fixed offset in `set timezone`")
      }
    }
    return (offset % step + step) % step
  }

  // MARK: Results

  /// The conditions on groups. An engine has closed a window when its key has a row at or after the end.
  private var resultFilter: String? {
    let tests: [String?] = [
      marksRows ? "kept = 1" : nil, job.engine == nil ? nil : "end_ms <= latest_ms", job.having?.sql,
    ]
    return tests.allSatisfy { $0 == nil } ? nil : tests.compactMap { $0 }.joined(separator: " AND ")
  }

  private func filtered(_ relation: String) -> String { relation + (resultFilter.map { "\nWHERE \($0)" } ?? "") }

  private func insert(from relation: String) throws -> String {
    let order = job.order.filter { $0.term.constant == nil }.map {
      "\($0.term.keySQL) \($0.isDescending ? "DESC" : "ASC") NULLS \($0.hasNullsFirst ? "FIRST" : "LAST")"
    }
    let clause = order.isEmpty ? "" : "\nORDER BY \(order.joined(separator: ", "))"
    let columns = try job.items.map { try shown($0.term) }
    return "INSERT INTO \(table(" result"))\n\(select(columns))\nFROM \(filtered(relation))\(clause)"
  }

  /// Rows whose sums are the rows that Flink has used and written. `FlinkResult` compares both with the files.
  private func counts(from relation: String) -> String {
    let head = "INSERT INTO \(table(" counts"))\n"
    guard job.isStreaming else {
      return head + "SELECT COUNT(*), 0 FROM \(table())\nUNION ALL SELECT 0, COUNT(*) FROM \(filtered(relation))"
    }
    let written = resultFilter.map { "CASE WHEN \($0) THEN 1 ELSE 0 END" } ?? "1"
    return head + "SELECT row_count, \(written) FROM \(relation)"
  }

  private func shownType(_ type: ElementType) -> String {
    type.isTemporal ? "STRING" : type == .float ? "FLOAT" : FlinkSQL.type(type) ?? ""
  }

  private func shown(_ term: FlinkTerm) throws -> String {
    guard let pattern = FlinkSQL.timePattern(term.type) else {
      return term.type == .float ? "CAST(\(term.sql) AS FLOAT)" : term.sql
    }
    let time = try job.plan.series.map { try local(term, $0.zone) } ?? term.inUnits(of: .timestamp).sql
    return "DATE_FORMAT(TO_TIMESTAMP_LTZ(\(time), 3), '\(pattern)')"
  }

  /// A timestamp as the clocks of a zone show it, by the offsets that the zone has around the times of the input.
  private func local(_ term: FlinkTerm, _ zone: TimeZone) throws -> String {
    if case .integer(let time)? = term.constant { return FlinkSQL.sum(term.sql, zone.offsetMilliseconds(at: time)) }
    guard let times = input.allTimestamps else { return term.sql }
    var margin: Int64 = term.sql.hasPrefix("(") ? 366 * FlinkSQL.dayMilliseconds : 0
    if case .interval(let size, _, _) = job.window { margin += size }
    let changes = try zone.changes(within: (times.lowerBound - margin)...(times.upperBound + margin))
    let last = zone.offsetMilliseconds(at: times.upperBound + margin)
    guard !changes.isEmpty else { return FlinkSQL.sum(term.sql, last) }
    let cases = changes.map { "WHEN \(term.sql) < \($0) THEN \(zone.offsetMilliseconds(at: $0 - 1))" }
    return "\(term.sql) + CASE \(cases.joined(separator: " ")) ELSE \(last) END"
  }
}

extension TimeZone {
  fileprivate func offsetMilliseconds(at time: Int64) -> Int64 {
    Int64(offsetSeconds(atUTC: TimeGrid(step: 1000).number(of: time))) * 1000
  }

  /// The first millisecond of each new offset in a range of UTC.
  /// - Throws: `.unsupported` for more than 200 of them.
  fileprivate func changes(within range: ClosedRange<Int64>) throws -> [Int64] {
    var changes: [Int64] = []
    for start in stride(from: range.lowerBound, to: range.upperBound, by: Int(FlinkSQL.dayMilliseconds)) {
      var (low, high) = (start, min(start + FlinkSQL.dayMilliseconds, range.upperBound))
      let offset = offsetMilliseconds(at: low)
      guard offsetMilliseconds(at: high) != offset else { continue }
      while high - low > 1 {
        let middle = low + (high - low) / 2
        if offsetMilliseconds(at: middle) == offset { low = middle } else { high = middle }
      }
      changes.append(high)
      if changes.count > 200 {
        throw KernelError.unsupported("an input over more than 200 changes of the zone's offset")
      }
    }
    return changes
  }
}
