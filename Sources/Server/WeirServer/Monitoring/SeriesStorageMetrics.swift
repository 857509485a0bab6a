import WeirSeries

extension SeriesSite.StorageFigures {
  /// The figures as metrics without labels, for `MetricsPage`.
  var metrics: [(name: String, type: String, help: String, value: Int)] {
    [
      ("series_unflushed_bytes", "gauge", "The memory of time-series rows that are not flushed.", unflushedBytes),
      ("series_index_bytes", "gauge", "The memory of the indexes of segments.", indexBytes),
      ("series_flush_backlog_bytes", "gauge", "The rows that the running flush has to write.", backlogBytes),
      ("series_flush_failures_total", "counter", "Automatic flushes that have failed.", failedFlushCount),
      ("series_write_stalls_total", "counter", "Statements that have waited for a flush.", stallCount),
    ]
  }
}
