import CKernels
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Parses InfluxDB's line protocol: `measurement[,tag=value]... field=value[,field=value]... [timestamp]`.
///
/// A parser remembers the series of earlier batches, so that a known one costs a single lookup. One thread at a time
/// uses it.
package final class LineParser {
  private var all: [LineSeries] = []
  /// Indices in `all`, by the hash of the key. After a collision the later one replaces the earlier one.
  private var known: [UInt64: Int] = [:]
  /// For each series the index of the one that followed it last. Agents send their series in the same order each time.
  private var successors: [Int] = []
  /// The index of the series of the previous line.
  private var previous = 0
  private var knownBytes = 0
  private var batchNumber = 0

  private static let knownBytesMax = 64 << 20
  /// An estimate of the memory of a series or a tag, besides its text.
  private static let seriesBytes = 128

  package init() {}

  /// The nanoseconds in the unit of timestamps; nil for an unknown name.
  package static func nanoseconds(inPrecision name: String) -> Int64? {
    switch name {
    case "", "n", "ns": 1
    case "u", "us": 1_000
    case "ms": 1_000_000
    case "s": 1_000_000_000
    case "m": 60_000_000_000
    case "h": 3_600_000_000_000
    default: nil
    }
  }

  /// - Parameters:
  ///   - unit: the nanoseconds in the unit of timestamps.
  ///   - now: the time of the first line without a timestamp, in nanoseconds. Each further one is a nanosecond later.
  /// - Throws: `.value` with the number of the first invalid line.
  package func parse(_ text: [UInt8], unit: Int64, now: Int64) throws -> LineBatch {
    if knownBytes > Self.knownBytesMax {
      (all, known, successors) = ([], [:], [])
      (previous, knownBytes) = (0, 0)
    }
    batchNumber += 1
    // Every scan stops at a newline, so none needs to compare with the end.
    let text = text.last == LineScanner.newline ? text : text + [LineScanner.newline]
    var (batch, indices) = (LineBatch(), [ByteKey: Int]())
    var arrival = now
    try LineScanner.scanning(text) { scanner in
      while scanner.beginLine() {
        try Interruption.check(atRow: scanner.line)
        let series = try series(try scanner.seriesKey(), &scanner)
        if series.use.batch != batchNumber { add(series, to: &batch, &indices, line: scanner.line) }
        let measurement = batch.measurements[series.use.measurement]
        try readFields(&scanner, into: measurement)
        let time: Int64? = try scanner.timestamp(unit: unit)
        measurement.times.append(time ?? arrival)
        if time == nil { arrival += 1 }
        measurement.owners.append(series.use.series)
      }
    }
    for measurement in batch.measurements {
      for field in measurement.fields { try field.pad(to: measurement.times.count) }
    }
    return batch
  }

  private func add(_ series: LineSeries, to batch: inout LineBatch, _ indices: inout [ByteKey: Int], line: Int) {
    var index = batch.measurements.count - 1
    if batch.measurements.last?.name.hasSameBytes(as: series.measurement) != true {
      index = indices[ByteKey(series.measurement)] ?? batch.measurements.count
    }
    if index == batch.measurements.count {
      indices[ByteKey(series.measurement)] = index
      batch.measurements.append(LineMeasurement(series.measurement, line: line))
    }
    let measurement = batch.measurements[index]
    series.use = (batchNumber, index, Int32(truncatingIfNeeded: measurement.series.count))
    measurement.series.append((series, line))
  }

  // MARK: Series

  private func series(_ key: TextBytes, _ scanner: inout LineScanner) throws -> LineSeries {
    if !all.isEmpty, Self.areEqual(all[successors[previous]].key, key) {
      previous = successors[previous]
      return all[previous]
    }
    let hash = KeyHash.hash(key)
    var index = known[hash] ?? all.count
    if index == all.count || !Self.areEqual(all[index].key, key) {
      index = all.count
      all.append(try newSeries(key, scanner))
      successors.append(index)
      known[hash] = index
    }
    successors[previous] = index
    previous = index
    return all[index]
  }

  private func newSeries(_ key: TextBytes, _ scanner: LineScanner) throws -> LineSeries {
    let series = try scanner.series(key)
    let steps = knownBytes / Self.knownBytesMax
    knownBytes += 2 * key.count + (1 + series.tags.count) * Self.seriesBytes
    guard knownBytes / Self.knownBytesMax == steps || SystemMemory.holds(4 * Self.knownBytesMax) else {
      throw KernelError.memory("the series of the request do not fit into memory")
    }
    return series
  }

  @inline(__always)
  private static func areEqual(_ known: [UInt8], _ bytes: TextBytes) -> Bool {
    guard known.count == bytes.count, let start = bytes.baseAddress else { return false }
    return memcmp(known, start, bytes.count) == 0
  }

  // MARK: Fields

  private func readFields(_ scanner: inout LineScanner, into measurement: LineMeasurement) throws {
    let row = measurement.times.count
    var index = 0
    repeat {
      let key = scanner.word(endsAtEquals: true)
      guard !key.isEmpty, scanner.take("=") else { throw scanner.error("`field=value` is expected") }
      let value = try scanner.value()
      // Lines mostly have their fields in the same order.
      if index >= measurement.fields.count || !Self.areEqual(measurement.fields[index].key, key) {
        index = try fieldIndex(key, value.kind, in: measurement, scanner)
      }
      let field = measurement.fields[index]
      guard field.kind == value.kind else {
        throw scanner.error("`\(field.name)` is \(DataType(value.kind).name) here and \(field.type.name) before")
      }
      guard field.values.count <= row else { throw scanner.error("the field `\(field.name)` occurs twice") }
      if field.values.count < row { try field.pad(to: row) }
      if let text = value.text { try append(text, to: field, scanner) } else { try field.append(bits: value.bits) }
      index += 1
    } while scanner.take(",")
  }

  private func fieldIndex(
    _ key: TextBytes, _ kind: DataType.Kind, in measurement: LineMeasurement, _ scanner: LineScanner
  ) throws -> Int {
    let plain = scanner.plain(key)
    if let index = measurement.fieldIndices[plain] { return index }
    guard measurement.fields.count < LineBatch.fieldsMax else {
      throw scanner.error("a measurement has \(LineBatch.fieldsMax) fields at most")
    }
    measurement.fieldIndices[plain] = measurement.fields.count
    measurement.fields.append(
      try LineField(try scanner.name(of: key, "field"), key: Array(key), kind, line: scanner.line))
    return measurement.fields.count - 1
  }

  private func append(_ written: TextBytes, to field: LineField, _ scanner: LineScanner) throws {
    func append(_ text: TextBytes) throws { try field.append(text: text, line: scanner.line) }
    guard written.contains(LineScanner.backslash) else { return try ForeignBytes.withText(of: written, append) }
    try LineScanner.unescaped(written, escaping: "\"\\").withUnsafeBufferPointer {
      try ForeignBytes.withText(of: $0, append)
    }
  }
}
