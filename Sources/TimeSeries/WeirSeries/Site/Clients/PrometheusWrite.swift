import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Parses Prometheus's remote write, version 1, into the layout of taosAdapter: the super table
/// `metrics (ts timestamp, v double) tags (labels json)`.
///
/// - Source: `prompb/remote.proto` and `prompb/types.proto` of Prometheus.
package enum PrometheusWrite {
  static let superTable = "metrics"

  /// Values that are not finite, such as the marks of stale series, become null.
  /// - Throws: `.value` for an invalid message.
  package static func batch(_ message: [UInt8]) throws -> LineBatch {
    var builder = PointBuilder(timeColumn: "ts")
    var number = 0
    try ProtobufReader.forEachField(in: message[...]) { series in
      guard series.number == 1 else { return }
      number += 1
      try Interruption.check(atRow: number)
      var labels: [(name: String, value: String)] = []
      var points: [(time: Int64, value: Scalar)] = []
      try ProtobufReader.forEachField(in: series.bytes) { field in
        if field.number == 1 { labels.append(try label(field.bytes)) }
        if field.number == 2 { points.append(try sample(field.bytes)) }
      }
      if !points.isEmpty { try builder.add(to: Self.series(labels), field: "v", .double, points, line: number) }
    }
    return builder.finish()
  }

  private static func label(_ bytes: ArraySlice<UInt8>) throws -> (name: String, value: String) {
    var label = (name: "", value: "")
    try ProtobufReader.forEachField(in: bytes) { field in
      if field.number == 1 { label.name = field.text }
      if field.number == 2 { label.value = field.text }
    }
    return label
  }

  private static func sample(_ bytes: ArraySlice<UInt8>) throws -> (time: Int64, value: Scalar) {
    var (value, milliseconds): (Double, Int64) = (0, 0)
    try ProtobufReader.forEachField(in: bytes) { field in
      if field.number == 1 { value = Double(bitPattern: field.bits) }
      if field.number == 2 { milliseconds = Int64(bitPattern: field.bits) }
    }
    guard (0...TimePrecision.nanoseconds.ticksMax / 1_000_000).contains(milliseconds) else {
      throw KernelError.value("the timestamp \(milliseconds) is not between 1970 and 2199")
    }
    return (milliseconds * 1_000_000, value.isFinite ? .real(value) : .null)
  }

  private static func series(_ labels: [(name: String, value: String)]) -> LineSeries {
    let labels = labels.sortedInline { $0.name.bytesPrecede($1.name) }
    var writer = JSONWriter()
    writer.raw("{")
    writer.commaSeparated(labels.count) { index, writer in
      writer.string(labels[index].name)
      writer.raw(":")
      writer.string(labels[index].value)
    }
    writer.raw("}")
    let tag = LineTag(name: "labels", value: writer.text, kind: .json)
    return LineSeries(key: [], measurement: superTable, tags: [tag])
  }
}
