import Testing
import Weir
import WeirFoundation
import WeirRuntime
import WeirTables

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

@Suite struct FieldTests {
  private typealias One = RecordTests.One

  @Test(arguments: [
    "2024.03M", "1969.12M", "2024.03.15", "datehour(2024.03.15T09:00:00)", "2024.03.15T09:30:00",
    "1969.12.31T23:59:59.999",
    "2024.03.15T09:30:00.000000001", "09:30m", "09:30:01", "09:30:01.002", "09:30:01.000000003", "true", "1.5", "7l",
    "decimal128('-1.50', 2)", "90s", "'text'", "blob('bytes')", "1l 2l NULL", "NULL",
  ]) func aValueComesBackAsItWas(literal: String) throws {
    let session = Session()
    let value = try session.evaluate("[\(literal), (1, 2)][0]") ?? .null
    let again = try session.execute("\(try value.decode(Field.self))") ?? .null
    #expect(again.description == value.description)
    #expect(again.valueType == value.valueType)
  }

  @Test func timesKnowTheirUnit() throws {
    let day = try #require(try Session().evaluate("2024.03.15")).decode(Timestamp.self)
    #expect(day.count == 19_797 && day.unit == .day)
    #expect(day == Timestamp(19_797 * 86_400, .second) && day < Timestamp(19_797 * 86_400 + 1, .second))
    #expect(Set([day, Timestamp(19_797 * 24, .hour)]).count == 1)
    #expect(day.converted(to: .month)?.description == "2024.03M")
    #expect(Timestamp(-1, .nanosecond).converted(to: .month)?.converted(to: .day)?.count == -31)
    #expect(Timestamp(-4801, .month).converted(to: .day)?.converted(to: .month)?.count == -4801)
    #expect(TimeOfDay(570, .minute).converted(to: .second)?.description == "09:30:00")
    let mixed = try Rows(encoding: [One(x: day), One(x: Timestamp(1, .nanosecond))])
    #expect(mixed.columnTypes == [.nanotimestamp])
  }

  @Test(arguments: [Int64.min, .min + 1, Int64(Int32.min) + 1, -1, Int64(Int32.max), .max])
  func extremeTimesAreKeptOrRefused(count: Int64) throws {
    let session = Session()
    func check<Time: FieldConvertible & Equatable>(_ time: Time) throws {
      #expect(!"\(time)".isEmpty)
      do { #expect(try session.query("[\(time)]").column("value", as: Time.self) == [time]) } catch let error
        as WeirError
      {
        #expect(error.code == .range)
      }
    }
    for unit in Timestamp.Unit.allCases {
      let time = Timestamp(count, unit)
      try check(time)
      for other in Timestamp.Unit.allCases { #expect(time.converted(to: other) ?? time <= time) }
      #expect(Date(time).timeIntervalSince1970.isFinite)
    }
    for unit in TimeOfDay.Unit.allCases { try check(TimeOfDay(count, unit)) }
    try check(Swift.Duration.seconds(count))
    try check(count)
  }

  @Test func decimalsAreExact() throws {
    let price = try #require(FixedDecimal("-0.050"))
    #expect(price.unscaled == -50 && price.scale == 3 && price.description == "-0.050")
    #expect(price == FixedDecimal("-.05") && price.rescaled(to: 1) == nil)
    let (most, least) = (FixedDecimal(unscaled: .max, scale: 0), FixedDecimal(unscaled: .max, scale: 38))
    #expect(try #require(least) < #require(most) && most?.rescaled(to: 1) == nil)
    for text in ["", ".", "1.2.3", "1e5", ".-5", "١", String(repeating: "9", count: 40)] {
      #expect(FixedDecimal(text) == nil, "\(text)")
    }
    let session = Session()
    try session.evaluate("t = table(1:0, [`x], [DECIMAL32(2)])")
    try session.append([One(x: price)], to: "t")
    try session.append([One(x: 3)], to: "t")
    #expect(try session.query("t", as: FixedDecimal.self).map(\.description) == ["-0.05", "3.00"])
    #expect(try session.query("select x from t where x = \(price)", as: Double.self) == [-0.05])
    for text in ["0.001", "30000000"] {
      expectError(.type, text, "DECIMAL32(2)") { try session.append([One(x: FixedDecimal(text))], to: "t") }
    }
  }

  struct Document: Codable, Equatable {
    var date = Date(timeIntervalSince1970: 1_710_495_000.123)
    var price = Decimal(string: "10.25")
    var content = Data([0, 0xFF, 0xC3, 0x28, 0xF4, 0x8F, 0xBA, 0x80])
    var address = URL(string: "https://example.com/a%20b?q=1")
    var id = UUID(uuidString: "5D212A78-CC48-E3B1-4235-B4D91473EE87")
  }

  @Test func foundationTypesAreElements() throws {
    let documents = [Document(), Document(price: nil, content: Data(), address: nil, id: nil)]
    let rows = try Rows(encoding: documents)
    #expect(rows.columnTypes == [.timestamp, .decimal128, .blob, .string, .uuid])
    let (session, first) = (Session(), documents[0])
    try session.execute("t = select * from \(rows) limit 0")
    try session.append(documents, to: "t")
    #expect(try session.query("t", as: Document.self) == documents)
    let found = try session.query(
      "select * from t where date = \(first.date), price = \(first.price), content = \(first.content), id = \(first.id)"
    )
    #expect(try found.decode(Document.self) == [first])
    #expect(try session.query("strlen(string(\(first.address)))", as: Int.self) == [29])
    expectError(.type, "BLOB", "String") { try session.query("select content from t", as: String.self) }
    expectError(.type, "UUID") { try session.append([["id": "no uuid"]], to: "t") }
    for date in [Date.distantPast, .distantFuture] { #expect(try session.query("[\(date)]", as: Date.self) == [date]) }
    for seconds in [Double.nan, .infinity, 1e300] {
      expectError(.range) { try session.execute("\(Date(timeIntervalSince1970: seconds))") }
    }
    expectError(.range) { try session.execute("\(Decimal.greatestFiniteMagnitude)") }
  }

  @Test func foundationTypesGoToTimeSeriesTables() throws {
    let session = Session()
    try session.evaluate(
      """
      create database d
      create table d.t (date timestamp, price decimal(10, 2), content varbinary(20), address varchar(40))
      """)
    var documents = [Document(id: nil), Document(id: nil)]
    documents[1].date += 1
    struct Stored: Encodable {
      let date: Date
      let price: Decimal?
      let content: Data
      let address: URL?
    }
    let (first, second) = (documents[0], documents[1])
    let hex = "\\x00FFC328F48FBA80"
    try session.append(
      [Stored(date: first.date, price: first.price, content: first.content, address: first.address)], to: "d.t")
    try session.execute(
      "insert into d.t values (\(second.date), \(second.price), \(second.content), \(second.address))")
    #expect(try session.query("select content from d.t", as: String.self) == [hex, hex])
    #expect(try session.query("select length(content) from d.t", as: Int.self) == [8, 8])
    #expect(
      try session.query("select date, price, address from d.t").map {
        try ($0["date", as: Date.self], $0["price", as: Decimal?.self], $0["address", as: URL?.self])
      }.elementsEqual(documents) { $0 == ($1.date, $1.price, $1.address) })
  }

  @Test func typesAndErrorsAreMatchedWithoutStrings() throws {
    #expect(ValueType.allCases.map(\.description) == ElementType.allCases.map(\.name))
    let session = Session()
    #expect(try session.evaluate("1 2")?.valueType == .int)
    #expect(try session.evaluate("1 2 NULL")?.decode([Int?].self) == [1, 2, nil])
    expectError(.type, "vector of INT") { try session.evaluate("1 2 NULL")?.decode([Int].self) }
    expectError(.type) { try session.evaluate("sum")?.decode(Field.self) }
    expectError(.syntax) { try session.evaluate("1 +") }
    expectError(.user) { try session.evaluate("throw 'no'") }
    expectError(.exit) { try session.evaluate("exit(3)") }
    for code in WeirError.Code.allCases where code != .exit {
      #expect(ScriptError.Kind(rawValue: code.rawValue) != nil)
    }
    session.close()
    expectError(.runtime, "closed") { try Session(beside: session).evaluate("1") }
  }
}
