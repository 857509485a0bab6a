extension FunctionSearch {
  /// The functions that a search for a subject shows first, although their names and summaries may lack its words.
  package static let subjects: [(words: String, functions: String)] = [
    ("join", "aj ej lj wj fj rj cj lsj pwj pj"),
    ("asof", "aj asof createAsofJoinEngine"),
    (
      "ohlc ohlcv candlestick candle kline bar minute hourly tumbling bucket downsample resample",
      "bar dailyAlignedBar resample interval createTimeSeriesEngine createDailyTimeSeriesEngine"
    ),
    ("chart graph draw candlestick candle kline ohlc svg", "plot saveChart"),
    (
      "stream window tumbling sliding hopping",
      "createTimeSeriesEngine createDailyTimeSeriesEngine createTimeBucketEngine interval"
    ),
    ("stream window session", "createSessionWindowEngine"),
    ("stream publish subscribe", "streamTable subscribeTable"),
    (
      "failover ha availability replication raft cluster",
      "createSimCluster haStreamTable getStreamingLeader getRaftStatus"
    ),
    ("csv tsv excel xlsx json jsonl gzip file load save", "loadText saveText"),
    ("standard deviation", "std"),
    ("wide long melt", "unpivot"),
    ("list child tables", "show"),
    ("delete", "dropTable dropDatabase dropPartition"),
    ("replace placeholder sentinel value null", "nullIf nullFill"),
    ("permission privilege access", "grant deny revoke getUserAccess"),
    ("unit test assertion", "test assert @testing eqObj"),
  ]

  /// The words of the subjects, by the name of the function.
  static let subjectWords: [String: String] = subjects.reduce(into: [:]) { known, subject in
    for name in subject.functions.split(separator: " ") {
      known[String(name), default: ""] += subject.words + " "
    }
  }
}
