import WeirHost

/// Writes small tables with nulls and duplicates, and random queries over two to five of them.
struct RandomQueries {
  private static let tableCount = 6
  private var random: SeededRandom
  private var aliasCount = 0

  init(seed: UInt64) { random = SeededRandom(seed: seed) }

  private mutating func number(_ bound: Int) -> Int { Int(random.next(below: UInt64(bound))) }
  private mutating func pick<Value>(_ values: [Value]) -> Value { values[number(values.count)] }
  private mutating func chance(_ percent: Int) -> Bool { number(100) < percent }

  // MARK: Tables

  /// The tables `t0` to `t5`. One is empty, one partitioned, and one has a key.
  mutating func tables() -> String {
    var lines = ["limit2 = 2; list = 0 2 NULL", "def twice(v) { return v * 2 }"]
    for index in 0..<RandomQueries.tableCount {
      let count = index == 0 ? 24 : 1 + number(8)
      func column(_ values: [String]) -> String {
        "[" + (0..<count).map { _ in pick(values) }.joined(separator: ", ") + "]"
      }
      let keys = column(["0", "1", "2", "3", "1", "2", "70000", "int()"])
      let texts = column(["\"a\"", "\"b\"", "\"cd\"", "\"\""])
      let columns = [
        "\(pick(["int", "int", "long", "double"]))(\(keys)) as k",
        "\(column(["0", "1", "2", "5", "-1", "int()"])) as x",
        "\(pick(["symbol", "string"]))(\(texts)) as s", "\(column(["0.5", "2.0", "-1.25", "double()"])) as f",
        "\(column(["2024.01.02", "2024.01.01", "2024.03.01", "date()"])) as d", "0..\(count - 1) as id",
        "\(column(["1", "2", "3"])) as own\(index)",
      ]
      lines.append("t\(index) = table(\(columns.joined(separator: ", ")))")
    }
    lines.append("t3 = keyedTable(`id, t3); t5 = select * from t5 where id < \(pick([0, 0, 3]))")
    lines.append("t4 = database(\"\", VALUE, 1 2 3).createPartitionedTable(t4, `t4, `own4).append!(t4)")
    return lines.joined(separator: "\n")
  }

  private struct Table {
    let text: String
    let alias: String
    /// A column that no other table of the script has.
    let own: String?
  }

  private mutating func table(depth: Int) -> Table {
    aliasCount += 1
    let (alias, index) = ("a\(aliasCount)", pick([0, 0, 1, 1, 2, 2, 3, 4, 4, 5]))
    guard depth > 0, chance(25) else { return Table(text: "t\(index) as \(alias)", alias: alias, own: "own\(index)") }
    let subquery = pick([
      "select * from t\(index) where x \(pick([">", "<", "!="])) 1",
      "select k, x + 1 as x, s, f * 2 as f, d, id from t\(index) order by s",
      "select distinct k, x, s, f, d, 1 as id from t\(index)",
      "select sum(x) as x, max(f) as f, min(d) as d, count(*) as id from t\(index) group by k, s",
      "select k, max(s) as s, sum(f) as f, count(x) as id from t\(index) group by k, x, d having count(*) < 3",
      "select k, cumsum(x) as x, s, f, d, id from t\(index)", "select * from t\(index) limit 3",
      "select * from t\(index) where x > avg(x)",
      "select k, x, s, f, d, id from t1 union \(pick(["", "all"])) select k, f, s, x, d, id from t\(index)",
      "select u.k, v.x, u.s, v.f, u.d, v.id from t1 u, t\(index) v where u.s = v.s",
    ])
    return Table(text: "(\(subquery)) as \(alias)", alias: alias, own: nil)
  }

  // MARK: Conditions

  private mutating func equality(_ first: Table, _ second: Table) -> String {
    let (left, right) = pick([("k", "k"), ("k", "k"), ("k", "x"), ("s", "s"), ("d", "d"), ("f", "x"), ("id", "x")])
    let shift = left != "s" && chance(15) ? " + 1" : ""
    return "\(first.alias).\(left)\(shift) = \(second.alias).\(right)"
  }

  private mutating func filter(_ table: Table) -> String {
    let name = table.alias
    return pick([
      "\(name).x \(pick([">", "<", "<>", "=", ">="])) \(pick(["1", "limit2", "0"]))", "\(name).k in list",
      "\(name).s like \"%d\"", "\(name).s <> \"a\"", "\(name).f is \(pick(["", "not"])) null",
      "\(name).d between 2024.01.01 and 2024.02.01", "\(name).\(table.own ?? "id") < 3",
      "nullFill(\(name).x, 9) > 1", "case when \(name).x > 0 then \(name).k else 1 end < 2",
    ])
  }

  private mutating func condition(_ tables: [Table], depth: Int) -> String {
    let (first, second) = (pick(tables), pick(tables))
    switch number(20) {
    case 0..<7: return filter(first)
    case 7: return "\(first.alias).x \(pick(["<", "<>"])) \(second.alias).k"
    case 8: return "(\(filter(first)) \(pick(["or", "||"])) \(filter(second)))"
    case 9, 10:
      let common = equality(first, second)
      return "((\(common) and \(filter(first)) and \(filter(second))) or (\(filter(second)) and \(common)))"
    case 11:
      return pick([
        "\(first.alias).x > min(\(first.alias).x)", "deltas(\(first.alias).id) <> 0", "twice(\(first.alias).x) > 1",
        "rowNo(\(first.alias).id) % 2 = 0",
      ])
    default: return depth > 0 ? subqueryCondition(tables, depth: depth - 1) : filter(first)
    }
  }

  /// The `from` and `where` of a subquery, mostly correlated.
  private mutating func subquerySource(_ outer: [Table], depth: Int) -> (text: String, alias: String) {
    let inner = (0..<pick([1, 1, 1, 2])).map { _ in table(depth: depth) }
    var conditions = inner.dropFirst().map { equality(inner[0], $0) }
    if chance(75) { conditions.append(equality(inner[0], pick(outer))) }
    if let own = pick(outer).own, chance(25) { conditions.append("\(inner[0].alias).id \(pick(["=", "<"])) \(own)") }
    if chance(50) { conditions.append(condition(chance(30) ? inner + outer : inner, depth: depth)) }
    let clause = conditions.isEmpty ? "" : " where " + conditions.joined(separator: pick([" and ", ", "]))
    return ("from \(inner.map(\.text).joined(separator: ", "))\(clause)", inner[0].alias)
  }

  private mutating func scalarSubquery(_ outer: [Table], depth: Int) -> String {
    let (source, name) = subquerySource(outer, depth: depth)
    return pick([
      "(select count(*) \(source))", "(select \(pick(["sum", "max", "last", "count"]))(\(name).x) \(source))",
      "(exec nullFill(avg(\(name).f) * 2, 1) \(source))", "(select \(name).x \(source) order by \(name).f limit 1)",
      "(select min(\(name).x) + \(pick(outer).alias).id \(source))",
    ])
  }

  private mutating func subqueryCondition(_ outer: [Table], depth: Int) -> String {
    let operand = "\(pick(outer).alias).\(pick(["x", "k"]))"
    if chance(35) { return "\(operand) \(pick(["<", "=", ">="])) \(scalarSubquery(outer, depth: depth))" }
    let (source, name) = subquerySource(outer, depth: depth)
    return pick([
      "exists (select * \(source))", "not exists (select 1 \(source))", "\(operand) in (select \(name).x \(source))",
      "\(operand) not in (select distinct \(name).k \(source))", "\(operand) > any(select \(name).x \(source))",
      "exists (select count(*) \(source) group by \(name).s having count(*) > 1)",
    ])
  }

  // MARK: Queries

  mutating func query() -> String {
    aliasCount = 0
    var tables = [table(depth: 1)]
    var source = tables[0].text
    // After a comma, `on` sees only the tables since that comma.
    var visible = tables
    var conditions: [String] = []
    for _ in 1..<pick([2, 2, 2, 3, 3, 4, 5]) {
      let next = table(depth: 1)
      if chance(45) {
        source += ", \(next.text)"
        if tables.count > 1 || chance(85) { conditions.append(equality(pick(tables), next)) }
        visible = []
      } else {
        let kind = pick(["join", "join", "join", "left join", "left join", "right join", "full join", "left semi join"])
        let more = chance(30) ? " and \(condition([pick(visible), next], depth: 0))" : ""
        source += " \(kind) \(next.text) on \(equality(pick(visible), next))\(more)"
      }
      tables.append(next)
      visible.append(next)
    }
    for _ in 0..<number(3) { conditions.insert(condition(tables, depth: 2), at: number(conditions.count + 1)) }
    let clause = conditions.enumerated().map { ($0 == 0 ? " where " : pick([" and ", " and ", ", "])) + $1 }.joined()
    let (first, second) = (pick(tables).alias, pick(tables).alias)
    let rest = "from \(source)\(clause)"
    switch number(8) {
    case 0, 1: return "select * \(rest)"
    case 2: return "select count(*), sum(\(first).f), max(\(second).s) \(rest)"
    case 3: return "select count(*), sum(\(first).x) \(rest) group by \(second).\(pick(["s", "k", "d"]))"
    case 4: return "select last(\(first).id), first(\(second).x) \(rest) group by \(second).s"
    case 5: return "select \(first).id, \(second).f \(rest) order by \(second).x limit 5"
    case 6: return "select \(first).id, \(scalarSubquery(tables, depth: 1)) as v \(rest)"
    default: return "with w as (select \(first).k as m, \(second).x as n \(rest)) select n from w where m > 0"
    }
  }
}
