import WeirStorage
import WeirTables

/// The losses of a rescue, summed up for each table.
final class SeriesLosses {
  private struct Loss {
    var texts: [String] = []
    var rowCount = 0
    var first = Int64.max
    var last = Int64.min
    var precision = TimePrecision.milliseconds
  }

  private var byOwner: [String: Loss] = [:]

  func note(_ text: String, of table: SeriesPath) { note(text, owner: "the table \(table)") }

  private func note(_ text: String, owner: String) {
    if byOwner[owner]?.texts.contains(text) != true { byOwner[owner, default: Loss()].texts.append(text) }
  }

  /// Notes an effect that is left out.
  func note(_ effect: SeriesEffect, at site: SeriesSite) {
    switch effect {
    case .insert(let rows): note(times: rows.rows.columns[0], of: rows.path)
    case .addSegments(let path, let summaries, _):
      for summary in summaries {
        // The time of its database is unknown only if that is lost too.
        let range = site.database(path.database).map { " " + SeriesCheck.text(of: summary.times, $0.precision) }
        note("\(summary.rowCount) inserted rows\(range ?? "")", of: path)
      }
    case .delete(let path, _): note("a delete, so deleted rows are back", of: path)
    case .dropTable(let path): note("its drop", of: path)
    case .createTable(let path, _, _, _): note("its creation", of: path)
    case .createChildren(let path, _): note("new child tables", of: path)
    case .alter(let path, _), .setTags(let path, _), .setOptions(let path, _):
      note("a change of its columns, tags or options", of: path)
    case .createDatabase(let name, _, _): note("its creation", owner: "the database \(name)")
    case .dropDatabase(let name): note("its drop", owner: "the database \(name)")
    case .setSyncDelay(let name, _), .setRetention(let name, _): note("options", owner: "the database \(name)")
    case .setView(let path, _): note("its creation or drop", owner: "the view \(path)")
    case .addStream(let definition): note("its creation", owner: "the stream into \(definition.stream.targetName)")
    case .stream(let number, .drop), .stream(let number, .pause), .stream(let number, .resume):
      guard let stream = site.network.stream(numbered: number) else { return }
      note("a drop, pause or resumption", owner: "the stream \(stream.name)")
    case .addTopic(let topic): note("its creation", owner: "the topic \(topic.name)")
    case .dropTopic(let name): note("its drop", owner: "the topic \(name)")
    case .stream, .lifetimes, .wake, .positions: return
    }
  }

  /// Notes inserted rows by their first column.
  func note(times: Vector, of table: SeriesPath) {
    var loss = byOwner["the table \(table)"] ?? Loss()
    loss.rowCount += times.count
    loss.precision = times.type == .timestamp ? .milliseconds : .nanoseconds
    for row in 0..<times.count {
      let time = times.cell(at: row).rawInteger
      loss.first = min(loss.first, time)
      loss.last = max(loss.last, time)
    }
    byOwner["the table \(table)"] = loss
  }

  func report(to rescue: HomeRescue) {
    for owner in byOwner.keys.sorted() {
      guard let loss = byOwner[owner] else { continue }
      for text in loss.texts { rescue.report("lost \(text)", of: owner) }
      guard loss.rowCount > 0 else { continue }
      let range = SeriesCheck.text(of: loss.first...loss.last, loss.precision)
      rescue.report("lost \(loss.rowCount) inserted \(loss.rowCount == 1 ? "row" : "rows") \(range)", of: owner)
    }
  }
}
