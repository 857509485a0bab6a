import WeirRuntime

// The statements and clauses of time-series databases.
extension LanguageTopic {
  static let database = "drop database if exists weir_example; create database weir_example; use weir_example;\n"
  private static let meters =
    database + "create stable meters (ts timestamp, v int) tags (city varchar(9));\n"
    + "insert into d1 using meters tags ('Oslo') values (0, 1) (10000, 1) (130000, 4);\n"

  /// - Parameter example: a statement on the table `meters`, and its result.
  private static func topic(
    _ name: String, _ otherNames: [String] = [], form: String, _ summary: String, example: (String, String)? = nil
  ) -> LanguageTopic {
    LanguageTopic(
      name: name, otherNames: otherNames, form: form, summary: "In a time-series database: " + summary,
      example: example.map { Example(meters + $0.0 + ";", gives: $0.1) })
  }

  static let seriesClauses = definitions + clauses + windows + streams

  private static let definitions = [
    LanguageTopic(
      name: "create database", otherNames: ["database", "keep", "precision", "tdengine", "taos"],
      form: "create database [if not exists] NAME [precision 'ms'|'us'|'ns'] [keep DAYS]",
      summary: "Makes a time-series database, whose SQL is that of TDengine: see `.manual tdengine`. It is stored "
        + "in the data directory. Partitioned `dfs://` databases are in `.manual storage`.",
      example: Example(database + "show user databases;", gives: "name\n------------\nweir_example")),
    LanguageTopic(
      name: "use", otherNames: [], form: "use DATABASE",
      summary: "Chooses the time-series database whose tables need no prefix. `DATABASE.TABLE` works without it.",
      example: nil),
    topic(
      "create table", ["using"],
      form: "create table NAME (ts timestamp, COLUMN TYPE, …), or create table NAME using STABLE tags (VALUE, …)",
      "makes a table whose first column is its time and key, or a child table of a super table.",
      example: ("create table d2 using meters tags ('Rome'); show tables", "table_name\n----------\nd1\nd2")),
    topic(
      "create stable", ["stable", "stables", "super table", "tags", "tag"],
      form: "create stable NAME (ts timestamp, COLUMN TYPE, …) tags (TAG TYPE, …)",
      "makes a super table. Each device has a child table with its own values of the tags, and a query of the super "
        + "table reads all children.",
      example: ("exec sum(v) from meters where city = 'Oslo'", "6")),
    topic(
      "insert into", ["insert", "using"],
      form: "insert into TABLE [using STABLE tags (VALUE, …)] values (VALUE, …) (VALUE, …) …",
      "adds rows, and with `using` makes the child table. A row with an existing time replaces the old one."),
    topic(
      "alter table", ["alter", "alter stable"],
      form: "alter table|stable NAME add|drop|modify column|tag …, or alter table CHILD set tag NAME = VALUE",
      "changes columns or tags."),
    topic(
      "drop", ["drop table", "drop stable", "drop database", "drop stream"],
      form: "drop database|table|stable|view|stream|topic [if exists] NAME", "removes it."),
    topic(
      "show", ["describe", "information_schema"],
      form: "show databases|stables|tables|streams|views|topics, show create table|stable|stream NAME, describe TABLE",
      "lists what there is. The tables `information_schema.ins_…` have more details.",
      example: ("show stables", "stable_name\n-----------\nmeters")),
    topic(
      "create view", ["view"], form: "create view NAME as select …", "gives a query a name that other queries read."),
    topic(
      "create topic", ["topic"], form: "create topic NAME as select … from TABLE [where …]",
      "names the new rows of a table, for `subscribeTable`."),
  ]

  private static let clauses = [
    topic(
      "tbname", form: "tbname", "the name of the child table that a row belongs to.",
      example: ("select tbname, count(*) n from meters group by tbname", "tbname n\n------ -\nd1     3")),
    topic(
      "partition by", ["slimit", "soffset"], form: "partition by KEYS [WINDOW] [slimit COUNT]",
      "computes aggregates and windows separately for each key, such as `tbname` or a tag. `slimit` limits the "
        + "number of partitions.",
      example: ("select city, max(v) v from meters partition by city interval(1m)", "city v\n---- -\nOslo 1\nOslo 4")),
    topic(
      "_wstart", ["_wend", "_wduration", "_qstart", "_qend", "_rowts", "_c0"], form: "_wstart, _wend, _wduration",
      "the start, end and length of a window. `_qstart` and `_qend` are the limits of time in `where`, and `_rowts` "
        + "is the time of a row.",
      example: ("exec _wduration from meters session(ts, 30s)", "[10000,0]")),
    topic(
      "fill", form: "interval(LENGTH) fill(none|null|prev|next|linear|value, VALUE)",
      "gives windows without rows a value. Without it they are left out.",
      example: ("exec max(v) from meters interval(1m) fill(prev)", "[1,1,4]")),
    topic(
      "every", ["range", "_irowts", "_isfilled"],
      form: "select interp(COLUMN) from TABLE range(START, END) every(LENGTH) fill(MODE)",
      "the values at regular times, which `_irowts` gives.",
      example: ("exec interp(v) from d1 range(10000, 130000) every(40s) fill(linear)", "[1,2,3,4]")),
  ]

  private static let windows = [
    topic(
      "session", form: "session(ts, GAP)", "a window for each run of rows that are at most GAP apart.",
      example: ("exec count(*) from meters session(ts, 30s)", "[2,1]")),
    topic(
      "state_window", form: "state_window(EXPRESSION) [true_for(LENGTH)]",
      "a window for each run of rows with the same value.",
      example: ("exec count(*) from meters state_window(v)", "[2,1]")),
    topic(
      "event_window", ["start with", "end with", "true_for"],
      form: "event_window start with CONDITION end with CONDITION [true_for(LENGTH)]",
      "a window from a row that meets the first condition to the next that meets the second. `true_for` drops "
        + "shorter windows.",
      example: ("select sum(v) v from meters event_window start with v = 1 end with v > 3", "v\n-\n6")),
    topic(
      "count_window", form: "count_window(ROWS [, STEP])", "a window for each ROWS rows.",
      example: ("exec sum(v) from meters count_window(2)", "[2,4]")),
    topic(
      "external_window", form: "external_window((select START, END from …) ALIAS)",
      "a window for each row of another query."),
  ]

  private static let streams = [
    topic(
      "watermark", form: "create stream NAME watermark LENGTH into …",
      "a window of a stream closes when the latest time of any row is this far past its end. The default is 0."),
    topic(
      "trigger", ["at_once", "window_close", "max_delay", "force_window_close", "continuous_window_close"],
      form: "create stream NAME trigger at_once|window_close|max_delay LENGTH|force_window_close into …",
      "when a stream writes a window: at each change (the default), when the window closes, also after a delay, or "
        + "by the clock."),
    topic(
      "ignore expired", ["ignore", "ignore update", "fill_history"],
      form: "create stream NAME [ignore expired 0|1] [ignore update 0|1] [fill_history 0|1] into …",
      "whether a stream drops rows for closed windows, counts a replaced row and its replacement, and includes the "
        + "rows that are already stored. All default to 0."),
    topic(
      "subtable", form: "create stream NAME into STABLE subtable(EXPRESSION) as select … partition by …",
      "the name of the child table that gets the results of each partition."),
    topic(
      "%%trows", ["_twstart", "_twend", "period", "stream_options", "notify"],
      form: "create stream NAME WINDOW from TABLE [stream_options(…)] into TABLE as select … from %%trows",
      "a stream with a separate trigger runs its query for each window. `%%trows` are the rows of that window, "
        + "`_twstart` and `_twend` its limits. See `.manual create-stream`."),
  ]
}
