import WeirAnalytics
import WeirRuntime
import WeirTables

extension ChartObject: ChartRepresentable {
  func entries() throws -> DictionaryObject {
    let entries = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
    try entries.set(.string("title"), .vector(try StringVector(chart.titles)))
    try entries.set(.string("chartType"), .int(chart.kind.rawValue))
    try entries.set(.string("stacking"), .bool(chart.isStacked))
    try entries.set(.string("data"), data.cell)
    if let count = chart.binCount { try entries.set(.string("binCount"), .int(count)) }
    if let range = chart.binRange {
      try entries.set(.string("binStart"), .double(range.lowerBound))
      try entries.set(.string("binEnd"), .double(range.upperBound))
    }
    let extras = try DictionaryObject(keyType: .string, valueType: .any)
    try extras.set(.string("multiYAxes"), .bool(chart.hasOwnAxes))
    try entries.set(.string("extras"), .dictionary(extras))
    return entries
  }
}
