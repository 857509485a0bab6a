import Weir
import WeirHost
import WeirRuntime
import WeirTables

/// `weir-bench history HOME [ROWS]`: a long history of 1,000 meters goes into a new home under `maxMemSize=0.5`, with
/// one stream of hourly windows. Prints seconds and resident megabytes for writing, reopening and each query.
func benchmarkHistory(_ words: [String]) throws {
  guard let home = words.first, try !host.disk.exists(home) else {
    throw KernelError.arguments("`history` needs a directory that does not exist yet")
  }
  let count = words.count > 1 ? Int(words[1]) ?? 0 : 100_000_000
  try MemoryLimit.set(gigabytes: 0.5)
  let settings = SiteSettings(home: home, configuration: try Configuration("maxMemSize=0.5", path: ""))
  func inSession(_ steps: [(name: String, script: String)]) throws {
    let site = Site(on: host, settings: settings)
    let session = SessionFactory(catalog: LanguageCatalog.functions).makeSession(at: site)
    for (name, script) in steps {
      let start = host.clock.monotonicNanoseconds()
      try session.run(script, name: name)
      let milliseconds = (host.clock.monotonicNanoseconds() - start) / 1_000_000
      print("\(name)\t\(Double(milliseconds) / 1000) s\t\(SystemMemory.usedBytes >> 20) MB")
    }
    if let error = session.asTask({ site.services.finish(isWanted: true) }).first { throw error }
  }
  try inSession([("write \(count) rows", MeterHistory.writing(count))])
  try inSession(MeterHistory.reading(count))
}

private enum MeterHistory {
  /// Batches of 100,000 rows: 100 readings of each meter, ten seconds apart.
  static func writing(_ count: Int) -> String {
    """
    create database iot; use iot;
    create stable meters (ts timestamp, current double, voltage int, phase double) tags (groupid int);
    for (i in 0:1000) runScript("create table d" + string(i) + " using meters tags (" + string(i % 10 + 1) + ")")
    create stream hourly into hours as select _wstart, avg(current) v, max(voltage) m from meters
      partition by tbname interval(1h);
    n = 100000; id = 0..(n - 1) % 1000; names = "d" + string(id)
    times = 1700000000000l + 0..(n - 1) / 1000 * 10000 + id * 7919 % 10000
    writer = seriesTable(`meters)
    for (i in 0:\(count / 100_000)) {
      writer.append!(table(names as tbname, timestamp(times + i * 1000000l) as ts, 8 + rand(40000, n) \\ 10000 as current,
        210 + rand(21, n) as voltage, rand(1000000, n) \\ 1000000 as phase))
    }
    """
  }

  static func reading(_ count: Int) -> [(name: String, script: String)] {
    let hour = "ts >= 1700003600000 and ts < 1700007200000"
    return [
      ("reopen", "use iot; assert (exec count(*) from meters) == \(count / 100_000 * 100_000)"),
      ("whole table", "select avg(current), max(voltage) from meters"),
      ("by tag", "select groupid, avg(current) from meters group by groupid"),
      ("by device", "select tbname, avg(current), max(voltage) from meters partition by tbname"),
      ("hours", "select _wstart, avg(current) from meters interval(1h)"),
      ("one hour, minutes", "select _wstart, max(current) from meters where \(hour) interval(1m)"),
      ("one device", "select _wstart, max(current) from d7 interval(10m)"),
      ("last point", "select tbname, last_row(current) from meters partition by tbname"),
      ("threshold", "select ts, current from meters where current > 11.99 and voltage > 225"),
      ("top ten", "select ts, phase from meters order by phase desc limit 10"),
      ("a late row", "insert into d7 values (1700000000001, 0, 999, 0); assert (exec max(m) from hours) == 999"),
    ]
  }
}
