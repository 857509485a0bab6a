/// The names that stand for a value of a row, a window or a query without being a column.
enum PseudoColumns {
  private static let names: Set<String> = [
    "_c0", "_rowts", "_wstart", "_wend", "_wduration", "_wstartts", "_wendts", "_qstart", "_qend", "_qduration",
    "_qstartts", "_qendts", "_irowts", "_irowts_origin", "_isfilled", "_twstart", "_twend", "_twduration", "_twrownum",
    "_tcurrent_ts", "_tprev_ts", "_tnext_ts", "_tlocaltime", "_tprev_localtime", "_tnext_localtime", "_tpre_wstart",
    "_tpre_wend", "_tgrpid",
  ]

  static func contains(_ name: String) -> Bool { name.hasPrefix("_") && names.contains(name.lowercased()) }
}
