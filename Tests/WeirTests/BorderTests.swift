import Foundation
import Testing
import Weir
import WeirFoundation

/// Values and names on their way between Swift and time-series tables.
@Suite(.timeLimit(.minutes(5))) struct BorderTests {
  struct Reading: Codable, Equatable {
    var ts: Date
    var s: String?
  }

  /// Both passes of the hour that the clocks of Berlin repeat on 27 October 2024.
  static let readings: [Reading] = zip(0..<4, ["ab", "", nil, "c"] as [String?]).map { step, text in
    Reading(ts: Date(timeIntervalSince1970: 1_729_987_200 + 1800 * Double(step)), s: text)
  }

  private static func setUp(_ precision: String = "ms") -> Script {
    Script(
      text: """
        set timezone 'Europe/Berlin'
        create database d precision '\(precision)'
        create table d.t (ts timestamp, s varchar(8))
        """)
  }

  private func filled(_ precision: String = "ms") throws -> Session {
    let session = Session()
    try session.execute(Self.setUp(precision))
    try session.append(Self.readings, to: "d.t")
    return session
  }

  @Test(arguments: [("d.t", "ms"), ("d.t", "us"), ("whole", "ms")])
  func aSubscriptionKeepsTheInstantWhileHandlersGetLocalTimes(name: String, precision: String) async throws {
    let session = AsyncSession()
    try await session.execute(Self.setUp(precision))
    try await session.execute("create topic whole as select ts, s from d.t")
    let readings = try await session.subscribe(to: name).decoding(Reading.self)
    let batches = try await session.subscribe(to: name)
    try await session.execute("share table(1:0, `ts`s, [NANOTIMESTAMP, STRING]) as copy")
    try await session.execute("subscribeTable(tableName=\(name), handler=copy, msgAsTable=true)")
    try await session.append(Self.readings, to: "d.t")
    let handled = try await session.query("exec ts from copy", as: Timestamp.self)
    #expect(try await session.query("select ts from d.t", as: Timestamp.self) == handled)
    await session.close()
    #expect(try await readings.reduce(into: []) { $0.append($1) } == Self.readings)
    #expect(try await batches.reduce(into: []) { $0 += try $1.column("ts", as: Timestamp.self) } == handled)
    #expect(handled.count == 4 && handled[0] == handled[2])
  }

  @Test func aFunctionTellsTheEmptyStringFromNull() throws {
    let session = try filled()
    try session.register("bytes") { (text: String) in text.utf8.count }
    try session.register("missing") { (text: String?) in text == nil }
    try session.register("same") { (text: String?) in text }
    #expect(try session.query("select bytes(s) from d.t", as: Int?.self) == [2, 0, nil, 1])
    #expect(try session.query("select count(*) from d.t where missing(s)", as: Int.self) == [1])
    #expect(try session.query("select same(s) from d.t", as: String?.self) == Self.readings.map(\.s))
    #expect(try session.query("bytes(['a', ''])", as: Int?.self) == [1, nil])
    try session.register("blank") { (_: Int) in "" }
    #expect(try session.query("isNull(blank(1 2))", as: Bool.self) == [true, true])
  }

  @Test func aSingleResultTellsTheEmptyStringFromNull() throws {
    let session = try filled()
    for reading in Self.readings {
      let script: Script = "exec last_row(s) from d.t where ts = \(reading.ts)"
      #expect(try session.query(script, as: String?.self) == [reading.s])
      #expect(try #require(try session.execute(script)).decode(String?.self) == reading.s)
    }
    let column = try #require(try session.execute("exec s from d.t"))
    #expect(try (0..<4).map { try column[$0].decode(String?.self) } == Self.readings.map(\.s))
  }

  @Test(arguments: ["ms", "us", "ns"]) func aFunctionGetsAndGivesInstants(precision: String) throws {
    let session = try filled(precision)
    try session.register("seconds") { (time: Date) in time.timeIntervalSince1970 }
    try session.register("later") { (time: Date) in time + 1800 }
    try session.register("between2") { (first: Date, second: Date) in second.timeIntervalSince(first) }
    let times = Self.readings.map(\.ts)
    #expect(try session.query("select seconds(ts) from d.t", as: Double.self) == times.map(\.timeIntervalSince1970))
    #expect(try session.query("select later(ts) from d.t", as: Date.self) == times.map { $0 + 1800 })
    #expect(try session.query("select between2(ts, later(ts)) from d.t", as: Double.self) == [1800, 1800, 1800, 1800])
    #expect(try session.query("select between2(ts, \(times[2])) from d.t", as: Double.self) == [3600, 1800, 0, -1800])
  }

  @Test func aDatabaseWithCapitalsIsFoundByLaterCalls() throws {
    let session = Session()
    try session.execute("create database `Plant`")
    try session.execute("create table `Plant`.motor (ts timestamp, v int)")
    try session.execute("create stable `Plant`.`Pumps` (ts timestamp, v int) tags (g int)")
    try session.execute("insert into `Plant`.motor values (1000, 7) (2000, 8)")
    try session.execute("insert into `Plant`.`Pump1` using `Plant`.`Pumps` tags (1) values (1000, 1)")
    try session.execute("delete from `Plant`.motor where ts = 2000")
    try session.execute("alter table `Plant`.motor add column w int")
    #expect(try session.query("select v from `Plant`.`motor`", as: Int.self) == [7])
    #expect(try session.query("select v from `Plant`.motor where v > 0 context by v", as: Int.self) == [7])
    #expect(try session.query("describe `Plant`.motor").count == 3)
    expectError(.name) { try session.query("select v from Plant.motor") }
    try session.execute("use `Plant`")
    try session.execute("insert into `Pump1` (ts, v) values (2000, 2)")
    #expect(try session.query("select v from `Pump1`", as: Int.self) == [1, 2])
    try session.execute("drop table `Plant`.motor")
    try session.execute("drop database `Plant`")
  }

  struct Sample: Codable { var ts: Date, v: Int }

  @Test func appendReadsANameAsSQLDoes() throws {
    let notices = Notices()
    let session = Session(in: try notices.workspace())
    func append(_ value: Int, to name: String) throws {
      try session.append([Sample(ts: Date(timeIntervalSince1970: Double(value)), v: value)], to: name)
    }
    try session.execute("create database d; create table d.`Pump1` (ts timestamp, v int)")
    try append(1, to: "d.`Pump1`")
    try append(2, to: "`d`.`Pump1`")
    let error = #expect(throws: WeirError.self) { try append(3, to: "d.Pump1") }
    #expect(error?.code == .name && error?.description.contains("write `d`.`Pump1`") == true)
    try session.execute("create table d.pump1 (ts timestamp, v int)")
    try append(4, to: "D.PUMP1")
    #expect(notices.take().isEmpty)
    expectError(.value) { try append(5, to: "d.Pump1") }
    try session.execute("use d")
    try append(6, to: "`Pump1`")
    try session.execute("seriesTable('d.`Pump1`').tableInsert(timestamp(7000), 7)")
    try session.execute("seriesTable('d.Pump1').tableInsert(timestamp(8000), 8)")
    try session.execute("seriesTable('D.PUMP1').tableInsert(timestamp(9000), 9)")
    #expect(try session.query("select v from `Pump1` order by v", as: Int.self) == [1, 2, 6, 7, 8])
    #expect(try session.query("select v from pump1 order by v", as: Int.self) == [4, 9])
    for name in ["", ".", "`", "d.`", "d.``", "a.b.c", "d.`x.y`"] { expectError(.name) { try append(1, to: name) } }
  }

  @Test(arguments: [("d.`Pump1`", 1), ("d.Pump1", 1), ("d.pump1", 2), ("D.PUMP1", 2)])
  func aSubscriptionFindsTheExactNameFirst(name: String, value: Int) async throws {
    let session = AsyncSession()
    try await session.execute(
      "create database d; create table d.`Pump1` (ts timestamp, v int); create table d.pump1 (ts timestamp, v int)")
    let samples = try await session.subscribe(to: name).decoding(Sample.self)
    try await session.execute("insert into d.`Pump1` values (1, 1); insert into d.pump1 values (1, 2)")
    await session.close()
    #expect(try await samples.reduce(into: []) { $0.append($1.v) } == [value])
  }
}
