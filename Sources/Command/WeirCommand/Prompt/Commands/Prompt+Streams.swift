import Synchronization

// `.streams` and `.subs`.
extension Prompt {
  func listStreams() {
    let lists = [
      ("name as streamTable, shared, persisted, loaded, rowsInMemory, totalRows", "getStreamTables()"),
      ("engineName as engine, engineType", "getStreamEngineList()"),
      (
        "stream_name as `stream`, db_name, target_table, status, late_rows, message",
        "information_schema.ins_streams"
      ),
    ]
    let filled = lists.filter { value(of: "exec count(*) from \($0.1)").map { $0 != "0" } ?? false }
    if filled.isEmpty, state.commandStatus == .success { say("no stream tables, engines or streams") }
    for (index, (columns, source)) in filled.enumerated() {
      if index > 0, isForPeople { say("") }
      show("select \(columns) from \(source)")
    }
  }

  func listSubscriptions() {
    // A topic is `host:port:node/table/action`.
    let source = "from getStreamingStat(`subWorkers)"
    let names = [("^[^/]*:|/.*$", "node"), ("^[^/]*/|/.*$", "tableName"), ("^[^/]*/[^/]*/", "actionName")]
    let parts = names.map { "regexReplace(topic, \"\($0.0)\", \"\")" }
    let columns = zip(parts, names).map { "\($0) as \($1.1)" }.joined(separator: ", ")
    let counts = "queueDepth as queued, processedMsgCount as processed, lastMsgId, failedMsgCount as failed"
    show("select \(columns), \(counts)\(isForPeople ? "" : ", lastErrMsg") \(source)")
    // A column would cut the errors, so they follow the table.
    let failed = "\(source) where lastErrMsg != \"\""
    let lines = "exec \(parts[1]) + \"/\" + \(parts[2]) + \": \" + lastErrMsg \(failed)"
    guard isForPeople, value(of: "exec count(*) \(failed)") != "0",
      let errors = value(of: "concat((\(lines)), \"\\n\")")
    else { return }
    say(TextColumns.paragraphs(["", "Last errors:"] + errors.split(separator: "\n").map(String.init), width: width))
  }

  private var isForPeople: Bool {
    [.console, .box].contains(state.mode) && state.file == nil && state.outputFile == nil
  }

  /// The text of an expression's value; nil after an error, which is reported.
  private func value(of expression: String) -> String? {
    let output = LastTextOutput()
    show(expression, into: output)
    return output.text.withLock { $0 }
  }
}

/// Keeps the text of the last value instead of showing it.
private final class LastTextOutput: UnitOutput {
  let format = OutputFormat.console
  let text = Mutex<String?>(nil)

  func show(_ shown: String) { text.withLock { $0 = shown } }
  func print(_ printed: String, jsonValue: @autoclosure () -> String) { show(printed) }
}
