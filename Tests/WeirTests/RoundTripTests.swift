import Testing
import Weir
import WeirFoundation

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// Edge values through parameters, appends and results.
/// `Tests/Python/timeseries/test_round_trip.py` has the other ways.
@Suite struct RoundTripTests {
  static let zones = ["UTC", "Asia/Shanghai", "Europe/Berlin"]
  /// Berlin's clocks skip an hour at the first of these instants, and repeat one at the second.
  static let changes: [Int64] = [1_711_846_800, 1_729_990_800]
  static let microseconds: [Int64] = [-1_800_000_000, -100, 0, 100, 1_800_000_000, 5_400_000_000]
  static let dates: [Date] = changes.flatMap { change -> [Date] in
    microseconds.map { Date(Timestamp((change * 1_000_000 + $0) * 1000, .nanosecond)) }
  }

  struct Reading<Element: Codable>: Codable {
    let ts: Date
    let v: Element
  }

  /// Sends values into a table as parameters and as records. Each comes back equal, and finds its own row.
  private func check<Element: Codable & FieldConvertible & Equatable>(
    _ values: [Element], as type: String, in zone: String
  ) throws {
    let session = Session()
    try session.evaluate("set timezone '\(zone)'; create database d precision 'us'")
    let rows = zip(Self.dates, values).map { Reading(ts: $0, v: $1) }
    for table in ["bound", "appended"] { try session.evaluate("create table d.\(table) (ts timestamp, v \(type))") }
    for row in rows { try session.execute("insert into d.bound values (\(row.ts), \(row.v))") }
    try session.append(rows, to: "d.appended")
    for table in ["d.bound", "d.appended"] {
      let read = try session.query("select * from \(raw: table)", as: Reading<Element>.self)
      #expect(read.map(\.ts) == rows.map(\.ts) && read.map(\.v) == values, "\(type) in \(table)")
      for row in rows {
        let found = try session.query("exec ts from \(raw: table) where v = \(row.v)", as: Date.self)
        #expect(found == [row.ts], "\(row.v) in \(table)")
        let value = try session.execute("exec last(v) from \(raw: table) where ts in \([row.ts])")
        #expect(try value?.decode(Element.self) == row.v, "\(row.v) in \(table)")
      }
    }
  }

  @Test(arguments: zones) func edgeValuesComeBackAndFindTheirRows(zone: String) throws {
    try check(Self.dates, as: "timestamp", in: zone)
    try check([false, true], as: "bool", in: zone)
    try check([-127, .min, .max] as [Int8], as: "tinyint", in: zone)
    try check([1, .min] as [Int32], as: "int", in: zone)
    try check([1, 1 << 63, .max - 1, .max] as [UInt64], as: "bigint unsigned", in: zone)
    try check([-.max, 1 << 53 + 1, .max] as [Int64], as: "bigint", in: zone)
    try check([0, .max] as [UInt32], as: "int unsigned", in: zone)
    try check([0.1, .greatestFiniteMagnitude] as [Float], as: "float", in: zone)
    try check([0.1, 0.1.nextUp, .greatestFiniteMagnitude], as: "double", in: zone)
    try check(["", " ", "NULL", "it's", "\\x41"], as: "varchar(8)", in: zone)
    try check([Data(), Data([0, 255]), Data("A".utf8), Data("\\x41".utf8)], as: "varbinary(8)", in: zone)
  }

  @Test(arguments: zones) func aDateIsALocalTimeOfTheSession(zone: String) throws {
    struct Reading: Codable, Equatable { var ts: Date }
    let session = Session()
    try session.evaluate("set timezone '\(zone)'; t = table(1:0, [`ts], [TIMESTAMP])")
    let date = Date(timeIntervalSince1970: 1_710_509_400)
    try session.append([Reading(ts: date)], to: "t")
    try session.execute("insert into t values (\(date))")
    try session.execute("t.append!(\(try Rows(encoding: [Reading(ts: date)])))")
    session["bound"] = try date.boundValue()
    let found = try session.query("select * from t where ts = timestamp('2024-03-15T09:30:00-04:00'), ts = bound")
    #expect(try found.decode(Reading.self) == Array(repeating: Reading(ts: date), count: 3))
    #expect(try session["bound"]?.decode(Date.self) == date)
  }

  @Test(arguments: zones) func aDateIsAnInstant(zone: String) async throws {
    let session = AsyncSession()
    try await session.execute("set timezone '\(raw: zone)'; create database d; create table d.t (ts timestamp, v int)")
    let date = Date(timeIntervalSince1970: 1_704_067_200)
    let batches = try await session.subscribe(to: "d.t")
    try await session.execute("insert into d.t values (\(date), 1)")
    #expect(try await session.query("select cast(ts as bigint) from d.t", as: Int.self) == [1_704_067_200_000])
    for query in ["select ts from d.t context by v", "kept = select ts from d.t; kept"] {
      #expect(try await session.query("\(raw: query)", as: Date.self) == [date], "\(query)")
    }
    let all: Script = "select v from d.t where ts between \(Date.distantPast) and \(Date.distantFuture)"
    #expect(try await session.query(all, as: Int.self) == [1])
    for try await rows in batches {
      #expect(try rows.column("ts", as: Date.self) == [date])
      break
    }
    await session.close()
  }

  @Test func aDateFindsItsRowInAnOrdinaryColumnOfEitherUnit() throws {
    let session = Session()
    try session.evaluate("t = table(1:0, `id`coarse`fine, [LONG, TIMESTAMP, NANOTIMESTAMP])")
    let dates = Array(Self.dates[2...3])
    for (id, date) in dates.enumerated() { try session.execute("insert into t values (\(id), \(date), \(date))") }
    #expect(try session.query("exec fine from t", as: Date.self) == dates)
    #expect(try session.query("exec id from t where fine = \(dates[1])", as: Int.self) == [1])
    #expect(try session.query("exec id from t where fine in \([dates[1]])", as: Int.self) == [1])
    #expect(try session.query("exec id from t where coarse = \(dates[1])", as: Int.self) == [0, 1])
    try session.execute("update t set fine = \(dates[1]) where id = 0")
    #expect(try session.query("exec fine from t", as: Date.self) == [dates[1], dates[1]])
  }

  @Test func aWholeDoubleIsAnInteger() throws {
    let session = Session()
    try session.evaluate("create database d; create table d.t (ts timestamp, v int); insert into d.t values (1, 4)")
    #expect(try session.query("select v + 1 from d.t", as: Int.self) == [5])
    for number in ["v / 8", "pow(2, 53)"] {
      expectError(.type, "DOUBLE", "Int") { try session.query("select \(raw: number) from d.t", as: Int.self) }
    }
  }
}
