/// `create stream [if not exists] s [options] into t [(columns)] [tags (…)] [subtable(e)] as select …`, or with `event`
/// and without `options` the form in which the query does not say when it runs.
package struct CreateStreamStatement: Sendable {
  /// The rules by which its stored text is parsed again.
  package var reading = TextReading.script
  package var ifNotExists: Bool
  package var name: Identifier
  /// The database before the name.
  package var database: Identifier?
  /// See `LegacyRules.ofStatement`.
  package var legacy = LegacyRules.current
  package var options: [StreamOption]
  @Indirect package var event: StreamEvent?
  /// Nil for an event that only notifies.
  @Indirect package var target: QualifiedName?
  package var columns: [StreamColumn]
  /// Nil without `tags (…)`.
  package var tags: [StreamTag]?
  package var subtable: Expression?
  /// `nodelay_create_subtable`: the children of the target are made with the stream.
  package var createsChildren = false
  /// Nil for an event that only notifies.
  @Indirect package var query: SelectStatement?
  /// The statement as written, for `ins_streams.sql`.
  package var span: SourceSpan
  /// `explain create stream …` shows the plan and makes nothing.
  package var isExplained = false

  package init(ifNotExists: Bool, name: Identifier) {
    self.ifNotExists = ifNotExists
    self.name = name
    (options, columns, span) = ([], [], .none)
  }
}

/// What lets a stream run its query: `interval(5m) sliding(5m) from t partition by tbname stream_options(…) notify(…)`.
package struct StreamEvent: Sendable {
  package enum Kind: Sendable {
    /// `period(1h [, 5m])`: by the clock.
    case period(Expression, offset: Expression?)
    /// `sliding(1h [, 5m])`: by the time of rows.
    case sliding(Expression, offset: Expression?)
    case window(WindowClause, TrueForClause?)
  }

  /// One window of `window (a as x, b as y, c)`.
  package struct Layer: Sendable {
    package var kind: Kind
    package var name: Identifier?
    package var span: SourceSpan
  }

  /// The trigger; of nested windows the innermost.
  package var kind: Kind
  /// All nested windows, the outermost first. Empty for a trigger that is not nested.
  package var layers: [Layer] = []
  package var table: QualifiedName?
  package var partition: [Expression] = []
  package var options: [Option] = []
  package var notice: StreamNotice?

  package init(_ kind: Kind) { self.kind = kind }

  /// `watermark(10s)`, `ignore_disorder`.
  package struct Option: Sendable {
    package var name: Identifier
    package var arguments: [Expression]

    package init(name: Identifier, arguments: [Expression]) {
      self.name = name
      self.arguments = arguments
    }
  }
}

/// `notify('ws://…') on (window_close) where n > 5 notify_options(notify_history)`.
package struct StreamNotice: Sendable {
  package var addresses: [Expression]
  package var events: Expression?
  package var condition: Expression?
  package var options: [StreamEvent.Option] = []

  package init(addresses: [Expression]) { self.addresses = addresses }
}

package struct StreamOption: Sendable {
  package enum Kind: Sendable {
    case trigger(StreamTrigger)
    case watermark(Expression)
    case ignoreExpired(Expression)
    case ignoreUpdate(Expression)
    case fillHistory(Expression)
    case deleteMark(Expression)
  }

  package var kind: Kind
  package var span: SourceSpan

  package init(_ kind: Kind, span: SourceSpan) {
    self.kind = kind
    self.span = span
  }
}

package enum StreamTrigger: Sendable {
  case atOnce
  case windowClose
  case maxDelay(Expression)
  case forceWindowClose
  case continuousWindowClose
}

package struct StreamColumn: Sendable {
  package var name: Identifier
  package var isKey: Bool

  package init(name: Identifier, isKey: Bool) {
    self.name = name
    self.isKey = isKey
  }
}

package struct StreamTag: Sendable {
  package var name: Identifier
  /// Nil where the target exists.
  package var type: TypeName?
  package var comment: String?
  /// Behind `as`.
  package var value: Expression?

  package init(name: Identifier, type: TypeName?, comment: String?, value: Expression?) {
    self.name = name
    self.type = type
    self.comment = comment
    self.value = value
  }
}

/// `recalculate stream s from a [to b]`.
package struct RecalculateStreamStatement: Sendable {
  package var name: QualifiedName
  package var start: Expression
  package var end: Expression?

  package init(name: QualifiedName, start: Expression, end: Expression?) {
    self.name = name
    self.start = start
    self.end = end
  }
}

/// `pause stream [if exists] s`, `resume stream [if exists] [ignore untreated] s`, also with `stop` and `start`.
package struct StreamControl: Sendable {
  package var ifExists: Bool
  package var ignoreUntreated: Bool
  package var name: QualifiedName

  package init(ifExists: Bool, ignoreUntreated: Bool, name: QualifiedName) {
    self.ifExists = ifExists
    self.ignoreUntreated = ignoreUntreated
    self.name = name
  }
}
