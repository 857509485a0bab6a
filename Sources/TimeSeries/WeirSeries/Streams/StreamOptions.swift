import WeirRuntime
import WeirSyntax
import WeirTables

/// When windows of a stream are written, and which rows count.
struct StreamOptions {
  enum Trigger: Equatable {
    case atOnce, windowClose, forceWindowClose, continuousWindowClose
    /// Nanoseconds after the first change that was not written.
    case maxDelay(Int64)

    var name: String {
      switch self {
      case .atOnce: "at_once"
      case .windowClose: "window_close"
      case .forceWindowClose: "force_window_close"
      case .continuousWindowClose: "continuous_window_close"
      case .maxDelay: "max_delay"
      }
    }
  }

  var trigger = Trigger.atOnce
  /// Ticks by which rows may be late.
  var watermark: Int64 = 0
  var ignoresExpired = false
  var ignoresUpdates = false
  var fillsHistory = false
  /// Whether a state or count window is written when the watermark passes its last row, although it may continue.
  var writesPassedWindows = false

  init() {}

  /// - Throws: `.value` for an option that is given twice, or does not go with others.
  init(_ written: [StreamOption], _ precision: TimePrecision) throws {
    var seen: Set<String> = []
    var (expired, updates, history): (Bool?, Bool?, Bool?) = (nil, nil, nil)
    for option in written {
      let name: String
      switch option.kind {
      case .trigger(let written):
        name = "trigger"
        trigger = try Trigger(written, precision)
      case .watermark(let length):
        name = "watermark"
        watermark = try StreamOptions.ticks(length, precision)
      case .ignoreExpired(let value): (name, expired) = ("ignore expired", try StreamOptions.flag(value))
      case .ignoreUpdate(let value): (name, updates) = ("ignore update", try StreamOptions.flag(value))
      case .fillHistory(let value): (name, history) = ("fill_history", try StreamOptions.flag(value))
      case .deleteMark(let length):
        name = "delete_mark"
        _ = try StreamOptions.ticks(length, precision)
      }
      guard seen.insert(name).inserted else {
        throw ScriptError(.value, "Invalid stream option: `\(name)` is given twice", at: option.span)
      }
    }
    if trigger == .forceWindowClose {
      guard expired != false, updates != false, history != true else {
        throw KernelError.value("Invalid stream option: `force_window_close` ignores late rows, updates and history")
      }
      // A window is computed from the rows that are stored when it ends: of one with a key the last.
      (expired, updates) = (true, false)
    }
    (ignoresExpired, ignoresUpdates, fillsHistory) = (expired ?? false, updates ?? false, history ?? false)
  }

  static func ticks(_ expression: Expression, _ precision: TimePrecision) throws -> Int64 {
    let span = try TickSpan(expression, precision)
    guard !span.isCalendar, span.ticks >= 0 else {
      throw ScriptError(.value, "a length of time without months and years is expected", at: expression.span)
    }
    return span.ticks
  }

  private static func flag(_ expression: Expression) throws -> Bool {
    guard let number = expression.wholeNumber, number == 0 || number == 1 else {
      throw ScriptError(.value, "Invalid stream option: 0 or 1 is expected", at: expression.span)
    }
    return number == 1
  }
}

extension StreamOptions.Trigger {
  init(_ written: StreamTrigger, _ precision: TimePrecision) throws {
    switch written {
    case .atOnce: self = .atOnce
    case .windowClose: self = .windowClose
    case .forceWindowClose: self = .forceWindowClose
    case .continuousWindowClose: self = .continuousWindowClose
    case .maxDelay(let length):
      let ticks = try StreamOptions.ticks(length, precision)
      self = .maxDelay(ticks.multipliedReportingOverflow(by: precision.nanosecondsPerTick).partialValue)
    }
  }
}
