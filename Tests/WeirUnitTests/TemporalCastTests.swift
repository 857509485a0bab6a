import Testing
import WeirHost
import WeirTables

/// Columns are divided by a multiplication; single values are not.
@Suite struct TemporalCastTests {
  private static let types: [ElementType] = [
    .date, .dateHour, .datetime, .timestamp, .nanotimestamp, .minute, .second, .time, .nanotime,
  ]

  @Test(arguments: [ElementType.datetime, .timestamp, .nanotimestamp], types)
  func columnsAreConvertedAsSingleValues(source: ElementType, target: ElementType) throws {
    var random = SeededRandom(seed: 1)
    let greatest = source == .datetime ? Int64(Int32.max) : .max
    let unit = max(1, target.nanosecondsPerUnit / source.nanosecondsPerUnit)
    var values = [0, 1, greatest]
    for _ in 0..<200 {
      let border = Int64(random.next(below: UInt64(greatest)) >> random.next(below: 40)) / unit * unit
      values += [border - 1, border, border + 1]
    }
    values += values.map { -$0 }
    let converted = try FixedVector.ofIntegers(source, count: values.count) { values[$0] }.cast(to: target)
    let expected = try values.map { try TemporalConversion.convert($0, from: source, to: target) }
    #expect(values.indices.map { converted.cell(at: $0).rawInteger } == expected)
  }
}
