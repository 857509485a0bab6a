import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// A request of Prometheus's remote read, on the table of `PrometheusWrite`.
package struct PrometheusRead {
  /// A condition on a label, as in PromQL: a missing label is empty, and a pattern matches the whole value.
  private struct Matcher {
    /// 0 for `=`, 1 for `!=`, 2 for `=~`, 3 for `!~`.
    var kind: UInt64 = 0
    var name = ""
    /// For `=~` and `!~` a pattern for `RegexMatcher`.
    var value = ""

    func accepts(_ labels: JSONValue) throws -> Bool {
      let text = labels.member(name)?.text ?? ""
      let matches =
        kind < 2 ? text.hasSameBytes(as: value) : try RegexMatcher.with(value) { try $0.occurs(in: text) }
      return matches == (kind % 2 == 0)
    }
  }

  private struct Query {
    var firstMilliseconds: Int64 = 0
    var lastMilliseconds: Int64 = 0
    var matchers: [Matcher] = []
  }

  private var queries: [Query] = []

  /// - Throws: `.value` for an invalid message.
  package init(_ message: [UInt8]) throws {
    var queries: [Query] = []
    try ProtobufReader.forEachField(in: message[...]) { if $0.number == 1 { queries.append(try Self.query($0.bytes)) } }
    self.queries = queries
  }

  private static func query(_ bytes: ArraySlice<UInt8>) throws -> Query {
    var query = Query()
    try ProtobufReader.forEachField(in: bytes) { field in
      if field.number == 1 { query.firstMilliseconds = Int64(bitPattern: field.bits) }
      if field.number == 2 { query.lastMilliseconds = Int64(bitPattern: field.bits) }
      guard field.number == 3 else { return }
      var matcher = Matcher()
      try ProtobufReader.forEachField(in: field.bytes) { field in
        if field.number == 1 { matcher.kind = field.bits }
        if field.number == 2 { matcher.name = field.text }
        if field.number == 3 { matcher.value = field.text }
      }
      guard matcher.kind < 4 else { throw KernelError.value("there is no matcher of the type \(matcher.kind)") }
      if matcher.kind >= 2 { matcher.value = try ForeignPattern.translate(matcher.value, from: .promQL) }
      query.matchers.append(matcher)
    }
    return query
  }

  /// The `ReadResponse`, not compressed. A database that nothing was written to has no series.
  package func answer(from database: String, in session: SessionContext) throws -> [UInt8] {
    let site = SeriesSite.of(session)
    let source = try site.withLock(on: .databases([database])) { () -> SeriesSource? in
      try site.database(database)?.requireReadable()
      guard let family = site.database(database)?.superTable(PrometheusWrite.superTable) else { return nil }
      try site.require(.read, toAllOf: .family(family))
      guard family.columns[1].type.form == .real, family.tags.first?.type.kind == .json else {
        throw KernelError.type("`\(family.name)` needs the columns `ts` and `v`, and a JSON tag")
      }
      return try SeriesSource(family, name: nil).frozen(now: site.now)
    }
    var writer = ProtobufWriter()
    for query in queries {
      try writer.add(1) { result in if let source { try Self.write(query, source, to: &result) } }
    }
    return writer.bytes
  }

  private static func write(_ query: Query, _ source: SeriesSource, to result: inout ProtobufWriter) throws {
    let ticksPerMillisecond = source.precision.ticksPerSecond / 1000
    let end = source.precision.ticksMax / ticksPerMillisecond
    let (first, last) = (max(0, query.firstMilliseconds), min(end, query.lastMilliseconds))
    guard first <= last, let tags = source.snapshot?.childColumns[1] else { return }
    var labels: [Int: [JSONValue.Member]] = [:]
    for table in 0..<tags.count where !tags.isNull(at: table) {
      try Interruption.check(atRow: table)
      let document = try JSONParser.document(tags.text(at: table))
      guard case .object(let members) = document, try query.matchers.allSatisfy({ try $0.accepts(document) }) else {
        continue
      }
      labels[table] = members.sortedInline { $0.name.bytesPrecede($1.name) }
    }
    let tables = labels.keys.sorted()
    let ticks = first * ticksPerMillisecond...(last + 1) * ticksPerMillisecond - 1
    let rows = try source.read([0, 1], ticks, tables: tables)
    // A sample takes up to 20 bytes, and is copied into each enclosing message.
    try BufferPool.checkRoom(bytes: 100 * rows.count)
    let (times, values) = (rows.columns[0], rows.columns[1])
    let samples = Dictionary(grouping: (0..<rows.count).filter { !values.isNull(at: $0) }) { Int(rows.tables[$0]) }
    for table in tables {
      guard let own = samples[table] else { continue }
      try Interruption.check()
      result.add(1) { series in
        for label in labels[table] ?? [] {
          series.add(1) { pair in
            pair.add(1, bytes: label.name.utf8)
            pair.add(2, bytes: (label.value.text ?? label.value.number ?? "").utf8)
          }
        }
        for row in own.sortedInline(by: { times.pointer(Int64.self)[$0] < times.pointer(Int64.self)[$1] }) {
          series.add(2) { sample in
            sample.add(1, double: values.pointer(Double.self)[row])
            sample.add(2, integer: times.pointer(Int64.self)[row] / ticksPerMillisecond)
          }
        }
      }
    }
  }
}
