import WeirHost

/// Random queries and changes of the table `t`, whose answers do not depend on the order in which its rows lie.
/// Prices are quarters, so that sums of them are exact.
struct TableWalk {
  private var random: SeededRandom
  private let isChanging: Bool
  /// Ids are used once, so that a key refuses none.
  private var nextID = 0

  init(random: SeededRandom, isChanging: Bool) {
    self.random = random
    self.isChanging = isChanging
  }

  /// A statement that prints one line: its answer, or that it was refused.
  mutating func statement() -> String {
    let isInsertion = nextID < 60 || random.below(6) == 0
    let text = isInsertion ? insertion() : isChanging && random.below(3) == 0 ? change() : "print(\(query()))"
    return "try { \(text) } catch (ex) { print(\"refused\") }"
  }

  private mutating func insertion() -> String {
    let count = 1 + random.below(40)
    let ids = (0..<count).map { String(nextID + $0) }
    nextID += count
    let symbols = (0..<count).map { _ in random.element(of: ["\"\"", "\"a\"", "\"b\"", "\"c d\""]) }
    let values = (0..<count).map { _ in random.below(8) == 0 ? "00l" : "\(random.below(50))l" }
    let prices = (0..<count).map { _ in random.below(8) == 0 ? "00F" : "\(Double(random.below(64)) / 4)" }
    let days = (0..<count).map { _ in "2024.0\(1 + random.below(3)).1\(random.below(9))" }
    let columns = [ids, symbols, values, prices, days].map { "[\($0.joined(separator: ","))]" }
    let rows =
      "table(\(zip(columns, ["id", "sym", "val", "price", "day"]).map { "\($0) as \($1)" }.joined(separator: ", ")))"
    let text = random.below(2) == 0 ? "t.append!(\(rows))" : "insert into t values(\(columns.joined(separator: ", ")))"
    return "\(text); print(exec long(count(*)) from t)"
  }

  private mutating func change() -> String {
    let text =
      switch random.below(6) {
      case 0: "delete from t where \(condition()), val > 30"
      case 1: "update t set price = val * 0.5, val = id where \(condition())"
      case 2: "update t set sym = `new where \(condition())"
      case 3: "update t set val = NULL where \(condition())"
      case 4: "update t set price = iif(sym = `a, price, -price)"
      default: "update t set val = val + 1, price = price + val where \(condition())"
      }
    return "\(text); print(select * from t order by id)"
  }

  private mutating func condition() -> String {
    let (id, other) = (random.below(nextID + 5), random.below(nextID + 5))
    let simple = [
      "id = \(id)", "id in [\(id), \(other)]", "id between \(min(id, other)) and \(max(id, other))", "sym = `a",
      "sym in [\"\", \"b\"]", "sym != \"c d\"", "val > \(id)", "isNull(val)",
      "day < 2024.02.14", "day between 2024.01.15 and 2024.02.12", "month(day) = 2024.02M", "price * 2 >= val",
      "id % 3 = 1", "not (sym = `b)", "price is not null", "sym like \"%a%\"",
    ]
    return switch random.below(5) {
    case 0: "\(random.element(of: simple)) or \(random.element(of: simple))"
    case 1, 2: "\(random.element(of: simple)), \(random.element(of: simple))"
    default: random.element(of: simple)
    }
  }

  /// A count over several partitions on disk is a LONG, and any other an INT.
  private static let aggregates = [
    "sum(val)", "avg(price)", "long(count(*))", "long(count(val))", "min(day)", "max(price)", "med(val)",
    "round(std(price), 6)", "nunique(sym)", "wavg(price, val)", "sum(val * price)",
    "max(val) - min(val)",
    "first(id) * 0 + size(id)", "sum(iif(val > 10, 1, 0))", "percentile(val, 50)",
  ]

  private mutating func query() -> String {
    let (aggregate, other) = (random.element(of: Self.aggregates), random.element(of: Self.aggregates))
    let filter = random.below(4) == 0 ? "" : " where \(condition())"
    let key = random.element(of: ["sym", "day", "month(day) as m", "id % 4 as rest", "sym, day", "val"])
    let name = key.split(separator: " ").last.map(String.init) ?? key
    return switch random.below(12) {
    case 0: "select * from t\(filter) order by id"
    case 1: "select id, val * 2 as twice, price from t\(filter) order by price desc, id limit 7"
    case 2: "select top 5 id, sym from t\(filter) order by sym, id desc"
    case 3, 4:
      "select \(aggregate) as x, \(other) as y from t\(filter) group by \(key) order by \(name == "day" && key != "day" ? "sym, day" : name)"
    case 5: "select \(aggregate) as x, \(other) as y from t\(filter)"
    case 6:
      "select id, cumsum(val) as c, prev(price) as p, rank(val) as r from t\(filter) context by sym csort id order by id"
    case 7: "select id, \(aggregate) as x from t\(filter) context by sym order by id"
    case 8: "exec distinct sym from t\(filter) order by sym"
    case 9: "select sum(val) from t\(filter) pivot by day, sym"
    case 10: "select * from lj((select * from t\(filter)), table(`a`b`x as sym, 1 2 3 as w), `sym) order by id"
    default: "select id, w from ej(t, table(`a`b`a as sym, 1 2 3 as w), `sym)\(filter) order by id, w"
    }
  }
}
