import WeirHost
import WeirTables

/// Collects points that have one field each, as OpenTSDB and Prometheus send them.
struct PointBuilder {
  private var batch = LineBatch()
  private var measurements: [ByteKey: LineMeasurement] = [:]
  /// The index of each series in its measurement, by the name of its table.
  private var seriesIndices: [String: Int32] = [:]

  init(timeColumn: String = LineBatch().timeColumn) { batch.timeColumn = timeColumn }

  /// - Parameter points: times in nanoseconds, and values of the kind.
  /// - Throws: `.value` when earlier points of the measurement have another type.
  mutating func add(
    to series: LineSeries, field name: String, _ kind: DataType.Kind, _ points: [(time: Int64, value: Scalar)],
    line: Int
  ) throws {
    let measurement = measurements[ByteKey(series.measurement)] ?? LineMeasurement(series.measurement, line: line)
    if measurement.fields.isEmpty {
      measurement.fields = [try LineField(name, key: Array(name.utf8), kind, line: line)]
      measurement.fieldIndices[Array(name.utf8)] = 0
      measurements[ByteKey(series.measurement)] = measurement
      batch.measurements.append(measurement)
    }
    let field = measurement.fields[0]
    guard field.kind == kind else {
      throw LineBatch.error(inLine: line, "the value is \(DataType(kind).name) here and \(field.type.name) before")
    }
    let index = seriesIndices[series.escapedName] ?? Int32(measurement.series.count)
    if index == measurement.series.count {
      seriesIndices[series.escapedName] = index
      measurement.series.append((series, line))
    }
    for (time, value) in points {
      if case .text(var text) = value {
        try text.withUTF8 { try field.append(text: $0, line: line) }
      } else {
        try field.values.append(scalar: value)
      }
      measurement.times.append(time)
      measurement.owners.append(index)
    }
  }

  func finish() -> LineBatch { batch }
}
