extension TreePrinter {
  func streamText(_ statement: Statement) -> String {
    switch statement.kind {
    case .createStream(let create): text(create)
    case .pauseStream(let control): "pause stream \(control.ifExists ? "if exists " : "")\(text(control.name))"
    case .resumeStream(let control):
      "resume stream \(control.ifExists ? "if exists " : "")\(control.ignoreUntreated ? "ignore untreated " : "")\(text(control.name))"
    case .recalculateStream(let again):
      "recalculate stream \(text(again.name)) from \(text(again.start))" + (again.end.map { " to \(text($0))" } ?? "")
    case .maintainDatabase(let work):
      "\(work.work.rawValue) database \(work.database.text)"
        + (work.options.isEmpty ? "" : " " + text(work.options))
    case .account(let account): accountText(account)
    case .placeNode(let isCreated): "\(isCreated ? "create" : "drop") snode on dnode 1"
    case .resetQueryCache: "reset query cache"
    case .setDisplayWidth(let width): "set max_binary_display_width \(width)"
    case .setTimeZone(let name): "set timezone \(quoted(name.text))"
    default: ""
    }
  }

  private func triggerText(_ kind: StreamEvent.Kind) -> String {
    switch kind {
    case .period(let length, let offset):
      return "period(\(list([length] + [offset].compactMap { $0 }, separator: ", ")))"
    case .sliding(let length, let offset):
      return "sliding(\(list([length] + [offset].compactMap { $0 }, separator: ", ")))"
    case .window(let window, let trueFor):
      return text(window) + (trueFor.map { " true_for(\(text($0)))" } ?? "")
    }
  }

  private func text(_ event: StreamEvent) -> String {
    let layers = event.layers.map { triggerText($0.kind) + ($0.name.map { " as \($0.text)" } ?? "") }
    var parts = [layers.isEmpty ? triggerText(event.kind) : "window (\(layers.joined(separator: ", ")))"]
    if let table = event.table { parts.append("from \(text(table))") }
    if !event.partition.isEmpty {
      parts.append("partition by \(list(event.partition, separator: ", "))")
    }
    if !event.options.isEmpty { parts.append("stream_options(\(text(event.options)))") }
    if let notice = event.notice {
      parts.append("notify(\(list(notice.addresses, separator: ", ")))")
      if let events = notice.events { parts.append("on (\(text(events)))") }
      if let condition = notice.condition { parts.append("where \(text(condition))") }
      if !notice.options.isEmpty { parts.append("notify_options(\(text(notice.options)))") }
    }
    return parts.joined(separator: " ")
  }

  private func text(_ options: [StreamEvent.Option]) -> String {
    options.map { option in
      option.name.text + (option.arguments.isEmpty ? "" : "(\(list(option.arguments, separator: ", ")))")
    }.joined(separator: " | ")
  }

  private func text(_ create: CreateStreamStatement) -> String {
    var parts = [create.isExplained ? "explain create stream" : "create stream"]
    if create.ifNotExists { parts.append("if not exists") }
    parts.append((create.database.map { $0.text + "." } ?? "") + create.name.text)
    parts += create.options.map(text)
    if let event = create.event { parts.append(text(event)) }
    if let target = create.target { parts.append("into \(text(target))") }
    if create.createsChildren { parts.append("nodelay_create_subtable") }
    if !create.columns.isEmpty {
      parts.append(
        "(" + create.columns.map { $0.name.text + ($0.isKey ? " primary key" : "") }.joined(separator: ", ") + ")")
    }
    if let tags = create.tags { parts.append("tags (" + tags.map(text).joined(separator: ", ") + ")") }
    if let subtable = create.subtable { parts.append("subtable(\(text(subtable)))") }
    if let query = create.query { parts.append("as \(text(query))") }
    return parts.joined(separator: " ")
  }

  private func text(_ tag: StreamTag) -> String {
    tag.name.text + (tag.type.map { " " + text($0) } ?? "") + (tag.comment.map { " comment \(quoted($0))" } ?? "")
      + (tag.value.map { " as \(text($0))" } ?? "")
  }

  private func text(_ option: StreamOption) -> String {
    switch option.kind {
    case .trigger(let trigger): "trigger \(text(trigger))"
    case .watermark(let value): "watermark \(text(value))"
    case .ignoreExpired(let value): "ignore expired \(text(value))"
    case .ignoreUpdate(let value): "ignore update \(text(value))"
    case .fillHistory(let value): "fill_history \(text(value))"
    case .deleteMark(let value): "delete_mark \(text(value))"
    }
  }

  private func text(_ trigger: StreamTrigger) -> String {
    switch trigger {
    case .atOnce: "at_once"
    case .windowClose: "window_close"
    case .maxDelay(let delay): "max_delay \(text(delay))"
    case .forceWindowClose: "force_window_close"
    case .continuousWindowClose: "continuous_window_close"
    }
  }
}
