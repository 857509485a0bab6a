import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The table `orderDetailsOutput` of a simulator, whose columns go by position. It needs the engine's lock.
final class DetailsOutput {
  private typealias Field = RecordLayout<ReportLayouts.DetailRow>.Field

  /// Shares the start of the present call with the fields of `layout`.
  private final class Times {
    var start = Int64.null
  }

  let layout: RecordLayout<ReportLayouts.DetailRow>
  private let writesConfirmations: Bool
  private let clock: any Clock
  private let times = Times()
  /// The table, and the user whose rights its writes need.
  private var target: (table: any RowTarget, author: Principal)?
  private var writtenCount = 0

  /// - Source: DolphinDB documentation, the plug-in MatchingEngineSimulator, `createMatchEngine`.
  init(_ config: ConfigReader, clock: any Clock) throws {
    self.clock = clock
    writesConfirmations = try config.flag("outputOrderConfirmation", default: true)
    let times: Times = times
    var fields: [Field] = ReportLayouts.detailFields
    fields[8] = .long("tradeQty") { $1.status == .cancelled ? $1.order.openQuantity : $1.fill.quantity }
    fields.append(.long("sysReceiveTime", .nanotimestamp) { $0.element.order.request.receipt.local })
    if try config.flag("userDefinedOrderId") { fields.append(.long("userOrderId") { $0.element.order.request.userID }) }
    if try config.flag("outputRejectDetails") { fields.append(.text("rejectDetails") { $0.element.reason }) }
    if try config.flag("outputOrderTradeFlag") {
      fields.append(
        .int("orderTradeFlag") { $1.status == .accepted ? 0 : $1.fill.quantity == 0 ? 3 : $1.isPassive ? 1 : 2 })
    }
    if try config.flag("outputSeqNum") { fields.append(.long("seqNum") { Int64($0.offset + 1) }) }
    if try config.flag("outputTimeInfo") {
      fields.append(.long("receiveTime", .timestamp) { $0.element.order.request.receipt.market })
      fields.append(.long("startMatchTime", .nanotimestamp) { _ in times.start })
      fields.append(.long("endMatchTime", .nanotimestamp) { _ in clock.localNanoseconds() })
    }
    layout = try RecordLayout(fields)
  }

  /// The local time at which the engine began its present call.
  var startTime: Int64 { times.start }

  func begin() { times.start = clock.localNanoseconds() }

  /// - Throws: `.value` for a table with other columns.
  func setTarget(_ index: Int, of call: borrowing Call) throws {
    let table: any RowTarget = try call.target(index)
    let columns: [Vector] = try table.columnShape().columns
    let fits: Bool = columns.elementsEqual(layout.fields) { column, field in
      column.storage != .array && (column.type.category == field.type.category || column.type.isDecimal)
    }
    guard fits else {
      let expected: String = layout.fields.map { "\($0.name) \($0.type.name)" }.joined(separator: ", ")
      throw call.invalid(index, "must have columns like these: \(expected)")
    }
    call[index].allowConcurrentUse()
    target = (table, call.session.principal.copy())
  }

  /// Moves the changes of an exchange into the table. Without a table, and after an error, they stay for the next call.
  func write(from exchange: Exchange) throws {
    guard let target, !exchange.changes.isEmpty else { return }
    let columns: [Vector] = try layout.emptyColumns()
    for change in exchange.changes where writesConfirmations || change.status != .accepted {
      try layout.append((writtenCount + columns[0].count, change), to: columns)
    }
    let count: Int = columns[0].count
    if count > 0 { try target.author.acting { _ = try target.table.append(columns) } }
    writtenCount += count
    exchange.changes.removeAll(keepingCapacity: true)
  }
}
