import TestSamples
import Testing

/// Queries give the same rows in the same order when a tiny threshold makes each step spill.
@Suite struct SpillTests {
  /// Skewed keys, nulls and long strings. All sums are exact.
  private static let tables = """
    i = 0..599; h = i * i % 607 * i % 607
    base = table(2024.01.01 + i / 100 as day, i as id, symbol(iif(h % 11 == 0, "", "S" + string(h % 7))) as sym,
      iif(h % 3 == 0, 7, iif(h % 13 == 0, int(), h % 150)) as k, iif(h % 17 == 0, double(), h % 90 * 0.25) as px,
      iif(h % 19 == 0, "", repeat("long", 30) + string(h % 200)) as s)
    t = database("", VALUE, 2024.01.01..2024.01.06).createPartitionedTable(base, `t, `day).append!(base)
    u = select id * 2 as id, day, k, px as y from base where id % 2 = 0
    few = table("S" + string(0..4) as sym, 0..4 % 2 as sector)
    calls = dict(INT, INT)
    def counted(mutable seen, x) { seen[x[0]] = nullFill(seen[x[0]], 0) + 1; return sum(x) }
    """
  private static let tiny = "spillThreshold=4e-6"

  private static let spilling = [
    "select * from t order by px, s desc", "select * from t order by px limit 400, 10",
    "select id from t order by k desc nulls first, -px limit -5", "select id from t order by s desc limit 150",
    "select k, sum(px) as v, count(*), last(s) from t group by k", "select avg(px) from t group by s order by avg_px",
    "select max(id) from t group by day + k % 5 as d, k having count(*) > 1", "select med(px) from t group by sym",
    "select count(distinct k), sum(px) from t", "select distinct k, sym from t",
    "select distinct s from t order by s desc limit 20, 90", "select count(*) from (select distinct k, s from t)",
    "select id, cumsum(px) from t context by k", "select id, deltas(px) from t context by s csort px desc limit 2",
    "select id, px from t context by k limit -1", "select distinct k, max(px) from t context by s",
    "select id, sum(px) over (partition by k order by id) as v from t where id > 5",
    "select max(m), last(m) from (select msum(px, 3, 1) as m from t context by day, sym)",
    "select * from t join u on t.id = u.id", "select t.id, y from t left join u on t.k = u.k and y > 20",
    "select t.id, u.id from t right join u on t.id = u.id", "select t.id, u.id from t full join u on t.id = u.id",
    "select id, y from aj(t, u, `k`id)", "select id, y from lsj(t, u, `k)",
    "select sector, id from few join t on t.sym = few.sym",
    "select med(px), quantile(id, 0.25), percentile(px, 90, `lower), count(*) from t",
    "select count(distinct id), nunique(s), last(px) from t", "select * from base order by s, px desc",
    "select last(k), count(*) from (select k, px from t union select k, y from u)",
    "select med(px) from (select k, px from t union all select k, y from u) group by k",
    "select id, px * 2 as v from t order by v desc", "select id, cumsum(px) as v from t context by k order by v",
  ]
  private static let streaming = [
    "select id, px from t order by px desc limit 10", "select id, s from t order by s limit 3",
    "select id from t order by sym desc limit 4", "select id from t order by sym, px limit 2, 3",
    "select id from t order by k limit 3", "select id from t order by s desc, id desc limit 3",
    "select id from t order by string(k) desc, id limit 3",
    "select id from t where px > 3 limit 7, 5", "select avg(px), count(*) from t pivot by day, sym",
    "select sum(px) from t join few on t.sym = few.sym group by sector",
    "select sum(a.px * b.k) from t a join t b on a.id = b.id and a.day = b.day",
    "select med(px) from t where px > 1000 group by k",
  ]

  @Test(arguments: [tiny, "spillThreshold=1e-5"]) func answersAreTheSame(settings: String) throws {
    let whole = try QueryRunner(Self.tables, plansQueries: true)
    let parted = try QueryRunner(Self.tables, plansQueries: true, settings: settings)
    for query in (Self.spilling + Self.streaming).sampled(every: 3) {
      let expected = whole.answer(query)
      #expect(expected != nil, "\(query): \(whole.failure)")
      let isSame = parted.answer(query) == expected
      #expect(isSame, "\(query): \(parted.failure)")
    }
  }

  @Test func explainShowsWhatSpills() throws {
    let parted = try QueryRunner(Self.tables, plansQueries: true, settings: Self.tiny)
    for query in Self.spilling + Self.streaming {
      let plan = "select [HINT_EXPLAIN]" + query.dropFirst("select".count)
      let found = parted.answer("plan = \(plan)\ntable([strpos(plan, \"on disk\") >= 0] as spills)")
      #expect(found?[0][1] == "\(Self.spilling.contains(query))", "\(query): \(parted.failure)")
    }
  }

  @Test func aFunctionRunsOnceForEachGroup() throws {
    let tables = Self.tables + "\ncount1 = counted{calls}"
    let parted = try QueryRunner(tables, plansQueries: true, settings: Self.tiny)
    let found = parted.answer(
      "r = select count1(id) as v from t group by k\ntable([sum(calls.values()) - size(r)] as more)")
    #expect(found?[0][1] == "0", "\(parted.failure)")
  }

  @Test(arguments: [("spillDir=/dev/null/spill", "cannot spill to"), ("maxSpillSize=1e-6", "`maxSpillSize` allows")])
  func aFolderWithoutRoomIsAnError(setting: String, message: String) throws {
    let parted = try QueryRunner(Self.tables, plansQueries: true, settings: Self.tiny + "\n" + setting)
    #expect(parted.answer("select * from t order by px") == nil)
    #expect(parted.failure.contains(message), "\(parted.failure)")
  }
}
