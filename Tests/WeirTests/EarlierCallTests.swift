import Foundation
import Testing
import Weir
import WeirFoundation

/// The forms of call of release 0.8.0 still compile, and choose the same overloads.
struct EarlierCallTests {
  struct Row: Codable, Equatable, Sendable { var x: Int }

  struct Meters: ScalarConvertible, FieldConvertible {
    static let scalarType: String = "DOUBLE"
    static let fieldType: ValueType? = .string
    let number: Double

    init?(element: ScalarElement) {
      guard let number = Double(element: element) else { return nil }
      self.number = number
    }

    init?(field: Field) { return nil }

    var field: Field { .text("\(number) m") }
    var scalarElement: ScalarElement {
      // An exhaustive switch shows that the enum has no new case.
      switch number.scalarElement {
      case .null, .bool, .integer, .text: .null
      case .number(let number): .number(number)
      }
    }
  }

  @Test func functionsAreRegisteredInEachForm() throws {
    let session = Session()
    try session.register("a(x)") { $0[0] }
    try session.register("b()") { _ in Value(1) }
    try session.register("c(x)") { (arguments: [Value]) in arguments[0] }
    try session.register("d") { (x: Double) in x / 2 }
    try session.register("e") { (_: Int) in 1 }
    try session.register("f") { (_: Int) in 1.5 }
    try session.register("g") { (x: String?, y: Bool) -> String? in y ? x : nil }
    try session.register("h") { (x: Meters) in x }
    try session.register("i", Self.twice)
    let types = try session.query("each(typestr, (e(0), f(0), g(`a, true), h(1)))", as: String.self)
    #expect(types == ["LONG", "DOUBLE", "STRING", "DOUBLE"])
    #expect(try session.query("[a(1), b(), c(1), d(2), h(1), i(2)]", as: Double.self) == [1, 1, 1, 1, 1, 4])
  }

  @Sendable private static func twice(_ x: Int) -> Int { 2 * x }

  @Test func methodsAreReferredToByTheirNames() throws {
    let session = Session()
    let (execute, prepare, subscribe) = (session.execute(_:timeLimit:), session.prepare, session.subscribe)
    try _ = execute("share streamTable(1:0, [`x], [INT]) as t", nil)
    let append: ([Row], String) throws -> Void = session.append
    try append([Row(x: 1)], "t")
    try session.append(CollectionOfOne(Row(x: 2)), to: "t")
    _ = try subscribe("t", .first, 10, nil)
    let rows: Rows = try prepare("t", "script").query()
    let decode: (Row.Type) throws -> [Row] = rows.decode
    #expect(try decode(Row.self) == [Row(x: 1), Row(x: 2)])
    #expect(try [[Row(x: 3)]].map(Rows.init(encoding:)).first?.columnNames == ["x"])
    #expect(try [Value(1)].map(Rows.init).first?.count == 1)
  }

  @Test func valuesAreBoundInEachForm() async throws {
    let shared = AsyncSession()
    let (date, amount, none) = (Date(timeIntervalSince1970: 1), Decimal(2), nil as Date?)
    #expect(try await shared.query("[\(date), \(none)]", as: Date?.self, timeLimit: .seconds(600)) == [date, nil])
    #expect(try await shared.query("\([amount]) + \(amount) + \(1)", as: Decimal.self) == [5])
    #expect(try await shared.prepare("? + $y").query(1, named: ["y": amount]).decode(Decimal.self) == [3])
    #expect(try await shared.withSession { try $0.call("add", Value(1), Value(2.5)).number } == 3.5)
  }
}
