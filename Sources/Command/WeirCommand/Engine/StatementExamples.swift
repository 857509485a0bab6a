/// Examples of statements and clauses, which are shown below errors.
///
/// In each table, a line lists the phrases that begin a clause, and the indented lines below it are its examples.
enum StatementExamples {
  /// - Parameters:
  ///   - phrase: the first two words of a clause, in lower case.
  ///   - isSyntax: whether the error is a syntax error. The form of an everyday clause explains no other error.
  static func examples(for phrase: String, isSeries: Bool, isSyntax: Bool) -> [String] {
    let table: String = (isSeries ? series : scripts) + (isSyntax ? "\n" + everyday : "")
    let lines: ArraySlice<Substring> = table.split(separator: "\n").drop { line in
      line.first == " " || !line.split(separator: "/").contains { (phrase + " ").hasPrefix($0 + " ") }
    }
    return lines.dropFirst().prefix { $0.first == " " }.map { String($0.dropFirst(2)) }
  }

  private static let everyday: String = """
    select/exec
      select sym, qty * 2 as doubled from t where qty > 1 order by sym limit 10
    where
      select * from t where qty between 1 and 5 and sym in ("A", "B")
    group/having
      select sum(qty) as total from t group by sym having sum(qty) > 1
    order/limit
      select * from t order by sym, qty desc limit 10
    context/csort
      select sym, cumsum(qty) from t context by sym csort ts
    pivot
      select sum(qty) from t pivot by ts, sym
    join
      select * from t left join u on t.sym = u.sym
    case
      select case when qty > 1 then "many" else "one" end as amount from t
    over
      select sum(qty) over (partition by sym order by ts rows between 2 preceding and current row) from t
    with
      with large as (select * from t where qty > 1) select * from large
    insert
      insert into t (sym, qty) values ("A", 1), ("B", 2)
    update
      update t set qty = qty + 1, price = 0.5 where sym = "A"
    delete
      delete from t where qty > 5
    def/defg
      def scaled(x, factor=2) { return x * factor }
    if/else
      if (x > 1) { print("many") } else { print("one") }
    for
      for (i in 0:3) { print(i) }
    do/while
      do { x += 1 } while (x < 3)
    try/catch
      try { throw "failed" } catch (ex) { print(ex) }
    share
      share t as trades
    """

  private static let scripts: String = """
    create database
      create database "dfs://market" partitioned by VALUE(2024.01.01..2024.01.31)
    create table
      create table prices (day DATE, sym SYMBOL, price DOUBLE)
      create table "dfs://market"."prices" (day DATE, price DOUBLE) partitioned by day
    alter
      alter table t add note STRING
      alter table t rename note to remark
      alter table t drop remark
    interval
      select avg(price) from t group by interval(ts, 5m, "prev")
    """

  private static let series: String = """
    create database
      create database power precision 'ms' keep 365d
    create stable
      create stable meters (ts timestamp, v int) tags (city varchar(20))
    create table
      create table readings (ts timestamp, v int, note varchar(20))
      create table d1 using meters tags ('Oslo')
    insert
      insert into d1 values ('2024-01-31 09:30:00', 1) ('2024-01-31 09:31:00', 2)
      insert into d2 using meters tags ('Rome') values ('2024-01-31 09:30:00', 3)
    alter table/alter stable
      alter stable meters add column note varchar(20)
      alter table d1 set tag city = 'Bergen'
    delete
      delete from d1 where ts < '2024-01-01'
    interval/sliding/partition/slimit
      select _wstart, avg(v) from meters where v > 0 partition by city interval(10m) sliding(5m)
    group
      select city, avg(v) from meters group by city
      select _wstart, city, avg(v) from meters partition by city interval(10m)
    fill
      select _wstart, avg(v) from meters where ts >= '2024-01-31' and ts < '2024-02-01' interval(1h) fill(value, 0)
    range/every
      select _irowts, interp(v) from d1 range('2024-01-31', '2024-02-01') every(1h) fill(linear)
    session
      select _wstart, count(*) from d1 session(ts, 10m)
    state_window
      select _wstart, count(*) from d1 state_window(v)
    event_window/start/end with
      select _wstart, count(*) from d1 event_window start with v > 1 end with v < 1
    count_window
      select _wstart, avg(v) from d1 count_window(10)
    join
      select a.ts, a.v, b.v from d1 a join d2 b on a.ts = b.ts
    create stream
      create stream s1 into means as select _wstart, avg(v) from meters interval(1m)
      create stream s2 interval(1m) sliding(1m) from meters into sums as select _twstart, sum(v) from %%trows
    create topic
      create topic high as select ts, v from meters where v > 1
    """
}
