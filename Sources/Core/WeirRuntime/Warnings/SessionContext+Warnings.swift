import WeirHost
import WeirSyntax
import WeirTables

extension SessionContext {
  /// A program that builds its statements in a loop gets a warning for this many of them.
  private static let similarEntriesMax: Int = 16
  /// The columns that one warning describes.
  private static let shownLossesMax: Int = 8

  /// Silences warnings about an expression, because the code around it shows that its result is meant.
  package func expect(_ warnings: [Warning], at span: SourceSpan) {
    givenWarnings.expect(warnings, at: span, in: sources)
  }

  package var failsOnWarnings: Bool { state.pointee.failsOnWarnings }

  /// Whether the settings turn a note into an error.
  package func fails(on warning: Warning) -> Bool {
    failsOnWarnings && (warning.changesValue || site.settings.configuration.failsOnAllWarnings)
  }

  /// Exempts a new session from `warningsAsErrors` and from `refuse`. It works on rows that are already stored, so an
  /// error would only lose their results.
  package func tolerateWarnings() {
    state.pointee.failsOnWarnings = false
    isTolerant = true
  }

  /// Throws the error for a mistake. `StoredWork` gets a note instead.
  /// - Parameter spelling: tells how to say the thing on purpose.
  package func refuse(_ mistake: Warning, at span: SourceSpan, _ text: String, spelling: String) throws {
    guard isTolerant || StoredWork.isUnderWay else {
      throw ScriptError(KernelError(refusing: mistake, text, spelling: spelling), at: span)
    }
    try give(GivenWarnings.Key(warning: mistake, span: span), text, hint: spelling, isFatal: false)
  }

  /// Runs a trial in which a warning is an error, so that only the real run reports it.
  package func failingOnWarnings(_ body: () throws -> Void) rethrows {
    let outer: Bool = exchange(&state.pointee.failsOnWarnings, with: true)
    defer { state.pointee.failsOnWarnings = outer }
    try body()
  }

  /// Whether a warning may quote data. Code that runs with the rights of another user may have read data that the
  /// recipient must not see.
  package var showsValuesInWarnings: Bool {
    guard AccessGate.isActive else { return true }
    let identity: Identity = principal.identity
    guard !changesRows || identity.user == "admin" else { return false }
    return identity.name == identity.user && Principal.current === principal && NoticeChannel.current === notices
  }

  /// Gives a note once for each source location and subject.
  /// - Parameter span: `.none` for a call by a client or a subscription. Such a note is left out when the same text was
  ///   given before, with or without a location.
  /// - Throws: `.value` when the settings make the note an error.
  package func warn(_ warning: Warning, at span: SourceSpan, _ text: String, hint: String, subject: String = "") throws
  {
    let key: GivenWarnings.Key = GivenWarnings.Key(warning: warning, span: span, subject: subject)
    try give(key, text, hint: hint, isFatal: fails(on: warning))
  }

  fileprivate func give(_ key: GivenWarnings.Key, _ text: String, hint: String, isFatal: Bool) throws {
    guard isWanted(key) else { return }
    if isFatal { throw key.warning.error(text, at: key.span, hint: hint) }
    givenWarnings.settle(key)
    show(text, hint: hint, names: key.warning.rawValue, at: key.span, identity: text)
  }

  /// Adds a loss to those of the running statement. The threads that help with a query may call it.
  /// - Throws: `.value` when warnings are errors.
  package func report(_ loss: Loss, at span: SourceSpan) throws {
    guard wants(loss, at: span) else { return }
    var shown: Loss = loss
    if !showsValuesInWarnings { shown.example = nil }
    if fails(on: loss.kind) { throw loss.kind.error(shown.text, at: span, hint: loss.hint) }
    givenWarnings.add(shown, for: GivenWarnings.Key(warning: loss.kind, span: span, subject: loss.target))
  }

  func wants(_ loss: Loss, at span: SourceSpan) -> Bool {
    let key: GivenWarnings.Key = GivenWarnings.Key(warning: loss.kind, span: span, subject: loss.target)
    return loss.count > 0 && !TrialRun.isUnderWay && isWanted(key)
  }

  /// Runs an `update` or `delete`. With accounts, its warnings quote data only for the user `admin`.
  @inline(__always)
  package func changingRows<Value>(_ body: () throws -> Value) rethrows -> Value {
    let outer: Bool = exchange(&changesRows, with: true)
    defer { changesRows = outer }
    return try body()
  }

  /// Gives one warning for each source location that has had losses since the last call.
  package func warnOfLosses() {
    if givenWarnings.hasLosses.load(ordering: .relaxed) { showLosses() }
  }

  @inline(never)
  private func showLosses() {
    var rest: [(key: GivenWarnings.Key, loss: Loss)] = givenWarnings.takeLosses()
    while let first = rest.first {
      var (texts, names, identity): ([String], [String], String) = ([], [], "")
      for (key, loss) in rest where key.span == first.key.span {
        givenWarnings.settle(key)
        texts.append(loss.text)
        identity += loss.kind.rawValue + loss.target
        if !names.contains(loss.kind.rawValue) { names.append(loss.kind.rawValue) }
      }
      rest.removeAll { $0.key.span == first.key.span }
      if case let more = texts.count - Self.shownLossesMax, more > 1 {
        texts.removeLast(more)
        texts.append("there are \(more) more such losses")
      }
      show(
        texts.joined(separator: ", and "), hint: first.loss.hint, names: names.joined(separator: ", "),
        at: first.key.span, identity: identity)
    }
  }

  /// Whether a setting or a comment silences a warning.
  package func silences(_ warning: Warning, at span: SourceSpan) -> Bool {
    if site.settings.configuration.disabledWarnings.contains(warning) { return true }
    return sources[span].map { givenWarnings.comments(of: $0).silences(warning, at: span) } ?? false
  }

  /// Whether a warning has neither been given nor silenced, so that a costly check for it is worth its time.
  package func isWanted(_ warning: Warning, at span: SourceSpan) -> Bool {
    span != .none && isWanted(GivenWarnings.Key(warning: warning, span: span))
  }

  func isWanted(_ key: GivenWarnings.Key) -> Bool {
    guard !givenWarnings.has(key) else { return false }
    guard silences(key.warning, at: key.span) else { return true }
    givenWarnings.settle(key)
    return false
  }

  /// - Parameter identity: the part of the text that does not depend on the data.
  private func show(_ text: String, hint: String, names: String, at span: SourceSpan, identity: String) {
    guard notices.isFirst(identity) || span != .none else { return }
    let location: String = sources.prefix(for: relocated(span))
    let key: String = location + identity
    let channel: NoticeChannel = NoticeChannel.current ?? notices
    // The entries of a session share their locations, and so do the texts that a loop builds and runs.
    let bytes: [UInt8] = Array(entry?.bytes.prefix(1 << 16) ?? [])
    let letters: Int = bytes.filter { $0 >= UInt8(ascii: "A") }.hashValue
    guard channel.isFirst("\(key) \(bytes.hashValue)"),
      (0..<Self.similarEntriesMax).contains(where: { channel.isFirst("\(key) \(letters) \($0)") })
    else { return }
    site.notices.notify(Warning.line(location, text, hint: hint, names: names), to: channel, loggedOnceFor: key)
  }
}

extension Warning {
  static func line(_ location: String, _ text: String, hint: String, names: String) -> String {
    DiagnosticRenderer.readable("weir: \(location)warning: \(text); \(hint) [\(names)]")
  }

  func error(_ text: String, at span: SourceSpan, hint: String) -> ScriptError {
    ScriptError(.value, "\(text) [\(rawValue)]", at: span, hint: hint, cause: .warning)
  }
}

extension SourceLibrary {
  /// `file:line:column: `; empty for a span without a text.
  func prefix(for span: SourceSpan) -> String {
    guard let source = self[span] else { return "" }
    let (line, column) = source.position(of: span.start)
    return "\(source.name):\(line):\(column): "
  }
}

extension Lowerer {
  /// Whether the text is searched for hints: by `--check`, editors and the prompt, and where they are errors.
  var givesHints: Bool { recorder != nil || !isReceived && (session.showsHints || session.failsOnWarnings) }

  /// Gives a hint about the text. When the settings make it an error, the unit does not run.
  package func hint(_ kind: Warning, at span: SourceSpan, _ text: String, advice: String) {
    guard givesHints, !isProbing || recorder != nil, session.isWanted(kind, at: span) else { return }
    let isFatal: Bool = session.failsOnWarnings && (kind != .hiddenBuiltin || session.fails(on: kind))
    if let recorder {
      return recorder.warn(
        kind == .closureCopy ? .immutable : .type, text, at: span, hint: "\(advice) [\(kind.rawValue)]",
        cause: isFatal ? .warning : nil)
    }
    guard isFatal ? !StoredWork.isUnderWay : session.showsHints else { return }
    do { try session.give(.init(warning: kind, span: span), text, hint: advice, isFatal: isFatal) } catch {
      report(ScriptError(error, at: span))
    }
  }
}

extension Call {
  /// The location of the call; `.none` for a call from outside of a script. A built-in has to read it before it calls
  /// other functions.
  package var span: SourceSpan { state.pointee.callSpan }

  /// Gives a warning about this call, once for its source location and subject.
  /// - Throws: `.value` when warnings are errors.
  package func warn(_ warning: Warning, _ text: String, hint: String, subject: String = "") throws {
    try session.warn(warning, at: span, text, hint: hint, subject: subject)
  }

  /// Throws the error for a mistake in this call; see `SessionContext.refuse`.
  package func refuse(_ mistake: Warning, _ text: String, spelling: String) throws {
    try session.refuse(mistake, at: span, text, spelling: spelling)
  }

  /// Adds a loss of this call to those of the running statement.
  /// - Throws: `.value` when warnings are errors.
  package func report(_ loss: Loss) throws { try session.report(loss, at: span) }
}
