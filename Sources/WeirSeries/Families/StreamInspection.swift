import WeirRuntime
import WeirSyntax
import WeirTables

/// The built-in functions of time-series databases.
package enum SeriesCatalog {
  package static let declarations = streamInspection

  private static let exampleStream =
    "create table if not exists d (ts timestamp, a int)\n"
    + "create stream if not exists watched ignore expired 1 into o as select _wstart, count(*) n from d interval(10s)\n"
    + "insert into d values (1600000000000, 1)\ninsert into d values (1600000020000, 2)\n"
    + "insert into d values (1600000001000, 3)\n"

  private static let streamInspection: [Builtin] = [
    Builtin(
      "seriesTable(name)",
      summary:
        "A table of a time-series database, `t` or `d.t`, that rows can be appended to: by `append!`, `tableInsert`, and as the output of engines. Rows for a super table have the name of their child first.",
      example: Example(
        "create database if not exists written\nuse written\ncreate table if not exists w (ts timestamp, a int)\n"
          + "t = seriesTable(`w)\nt.append!(table(2024.01.01T00:00:00.000 + 0..1 as ts, 1 2 as a))\n"
          + "exec sum(a) from written.w",
        gives: "3")
    ) { call in
      let parts = try call.string(0).split(separator: ".").map { Identifier(String($0), span: .none, isQuoted: true) }
      guard !parts.isEmpty else { throw KernelError(.name, "`seriesTable` takes the name of a table") }
      return Cell(object: try SeriesWriter(QualifiedName(parts: parts), in: call.session), kind: .resource)
    },
    Builtin(
      "verifyStream(name)",
      summary:
        "Compares what a stream has written with its query over the present rows. Gives a row for each value that differs, and the reason; none when all is right.",
      example: Example(
        "create database if not exists verified\nuse verified\n" + exampleStream
          + "exec reason from verifyStream(`watched)",
        gives: "[\"the stream ignored late rows\"]")
    ) { call in
      let name = try call.string(0)
      return .table(try SeriesSite.of(call.session).verify(name, in: call.session))
    },
    Builtin(
      "lateRows(name)",
      summary:
        "The newest `lateRowsMax` rows that a stream ignored: their timestamps, their times of arrival, their "
        + "lateness in ticks, and the reasons.",
      example: Example(
        "create database if not exists late\nuse late\n" + exampleStream + "exec delay from lateRows(`watched)",
        gives: "[19000]")
    ) { call in
      let name = try call.string(0)
      return .table(try SeriesSite.of(call.session).lateRows(name, in: call.session))
    },
    Builtin(
      "streamNotices(name)",
      summary:
        "The messages of a stream with `notify`, the newest 100,000 of them. It also has those that were not sent.",
      example: Example(
        "create database if not exists notified\nuse notified\ncreate table if not exists d (ts timestamp, a int)\n"
          + "create stream if not exists told count_window(1) from d stream_options(calc_notify_only) "
          + "notify('ws://localhost:8080') as select _twstart, a * 2 b from %%trows\n"
          + "insert into d values (1600000000000, 1)\nexec last(result) from streamNotices(`told)",
        gives: "{\"_twstart\": 1600000000000, \"b\": 2}")
    ) { call in
      let name = try call.string(0)
      return .table(try SeriesSite.of(call.session).notices(name, in: call.session))
    },
  ]
}
