/// Hints for messages in DolphinDB's wording, by the `RefId` with which they end.
enum ReferenceHints {
  private static let table: String = """
    S02007 write `exec x from t`
    S02009 write `exec x from t`
    S02020 group by a column or an expression of columns, without quotes or aggregates
    S03000 call `unsubscribeTable(tableName="t", actionName="a")`; `getStreamingStat().pubTables` lists the actions
    S03005 remove the aggregate; a reactive state engine accepts `cumsum(x)` or `mavg(x, 10)`
    S03007 create it with `share streamTable(…) as name`, and subscribe to that name
    S03014 put each column in an aggregate, as in `<[last(price), sum(qty)]>`
    S03017 values fill the columns by position: check their order, or convert them with a function such as `int(x)`
    S03028 call `setStreamTableFilterColumn(t, "sym")` before subscribing
    S03038 `getStreamEngineStat()` lists the engines
    S05012 keep one row for each key first, as in `select * from t context by id limit -1`
    """

  static func hint(forMessage message: String) -> String? {
    let code: String = message.suffix(6) + " "
    return table.split(separator: "\n").first { $0.hasPrefix(code) }.map { String($0.dropFirst(code.count)) }
  }
}
