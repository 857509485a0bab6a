import WeirRuntime
import WeirSeries
import WeirSyntax

// The limits on streams.
// Source, for the older form: `checkStreamQuery` in TDengine 3.3.5, source/libs/parser/src/parTranslater.c.
extension PortabilityRule {
  static let streams: [PortabilityRule] = [
    Self(
      "max-delay", "`max_delay` is at least 5s",
      .stream { stream, _ in
        guard case .maxDelay(let delay) = stream.trigger, delay.isDuration else { return nil }
        return delay.milliseconds ?? .max < 5000 ? delay.span : nil
      }),
    Self(
      "forced-close", "`force_window_close` on a super table needs `partition by tbname`",
      .stream { stream, query in
        guard case .forceWindowClose = stream.trigger, query.isOnSuperTable else { return nil }
        let names = query.keys.flatMap(\.expression.sqlParts).compactMap { $0.columnReference?.name }
        return names.contains(SeriesSource.tableName) ? nil : query.select.span
      }),
    Self(
      "stream-key", "a stream without windows selects both columns of a composite key first",
      .stream { _, query in
        guard let table = query.table?.shape, table.hasSecondKey, query.select.window == nil,
          !query.select.calls("interp"), let second = query.select.items.dropFirst().first
        else { return nil }
        return second.expression.columnReference?.name == table.columns[1].name ? nil : second.span
      }),
    Self(.streamTarget, .binding), Self(.streamTag, .binding), Self(.expiredRow, .binding),
  ]
}

extension CreateStreamStatement {
  fileprivate var trigger: StreamTrigger? {
    options.compactMap { if case .trigger(let trigger) = $0.kind { trigger } else { nil } }.last
  }
}
