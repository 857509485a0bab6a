import WeirRuntime
import WeirSyntax
import WeirTables

extension StatementRun {
  /// Reads `ttl`, `comment` and, for a new super table, `virtual`. Other options change nothing.
  func options(_ written: [Argument], over old: TableOptions, isNewFamily: Bool = false) throws -> TableOptions {
    guard !legacy.ignoresTableOptions, !written.isEmpty else { return old }
    let reader = ValueReader(context(.milliseconds))
    var options = old
    for option in written {
      guard let word = option.keyword else { continue }
      let name = word.text.lowercased()
      switch name {
      case "comment":
        options.comment = try reader.value(option.value, for: SeriesColumn(name: name, type: .text)).letters
      case "ttl":
        guard case .integer(let days) = try reader.value(option.value, for: SeriesColumn(name: name, type: .int)),
          days >= 0
        else { throw ScriptError(.value, "`ttl` must be a number of days, 0 or more", at: word.span) }
        options.ttlDays = days
      case "virtual":
        guard isNewFamily, let flag = option.value?.wholeNumber, flag == 0 || flag == 1 else {
          throw ScriptError(.value, "`virtual 0` and `virtual 1` belong to `create stable`", at: word.span)
        }
        options.isVirtual = flag == 1
      case "set": site.tell("`set` without `tag` changes nothing: write `set tag name = value`")
      default: continue
      }
    }
    return options
  }

  /// `create tsma`. Queries give the same answers without one.
  func createTSMA(_ create: CreateNamedStatement) throws {
    if create.kind == "tsma", let name = create.table {
      do { _ = try site.tableOrFamily(name, in: session) } catch { throw ScriptError(error, at: name.span) }
    }
    site.tell("`create tsma` changes nothing: queries compute their aggregates from the rows")
  }
}

extension TableOptions {
  /// The effect that gives these options to a new table; none for the defaults.
  func effects(for path: SeriesPath) -> [SeriesEffect] { self == TableOptions() ? [] : [.setOptions(path, self)] }

  /// `comment` and `ttl` at the end of a `create` statement.
  var declaration: String {
    (comment.map { " COMMENT \(Scalar.text($0).literal)" } ?? "") + (ttlDays == 0 ? "" : " TTL \(ttlDays)")
  }
}

extension Scalar {
  /// The value as a statement writes it.
  var literal: String {
    switch self {
    case .null: "NULL"
    case .integer(let number): String(number)
    case .real(let number): NumberText.shortest(number)
    case .decimal(let number): number.text
    case .text(let text): "\"" + text.map { $0 == "\"" || $0 == "\\" ? "\\\($0)" : String($0) }.joined() + "\""
    }
  }
}
