import WeirSyntax

/// The tables of a query by name or alias, with the columns that each contributes: what `t.price` means.
///
/// Tables and columns are found by their exact name, or else without regard to case.
package struct TableQualifiers: Equatable {
  /// The columns of one table, in the order of their index in the query.
  package struct Columns: Equatable {
    let names: [String]
    /// The index of each column, before `shift` is added; nil when they count up from 0.
    let indices: [Int]?
    fileprivate var shift = 0

    package init(_ names: [String], at indices: [Int]? = nil) {
      self.names = names
      self.indices = indices
    }

    fileprivate func index(at place: Int) -> Int { shift + (indices?[place] ?? place) }

    func index(of name: String) -> Int? {
      if let exact = names.firstIndex(of: name) { return index(at: exact) }
      let lowered = name.lowercased()
      return names.firstIndex { $0.lowercased() == lowered }.map(index)
    }

    /// Each name with the index of its first column.
    package var all: [(name: String, index: Int)] {
      var seen: Set<String> = []
      return names.indices.filter { seen.insert(names[$0]).inserted }.map { (names[$0], index(at: $0)) }
    }
  }

  package init() {}

  private struct Entry: Equatable {
    let table: String
    var columns: Columns
  }

  private var entries: [Entry] = []

  /// Whether a table has exactly this name.
  package func hasTable(named name: String) -> Bool { entries.contains { $0.table == name } }

  /// The columns of a table; nil where there is no such table.
  package func columns(of table: String) -> Columns? {
    if let exact = entries.first(where: { $0.table == table }) { return exact.columns }
    let lowered = table.lowercased()
    return entries.filter { $0.table.lowercased() == lowered }.min { $0.table < $1.table }?.columns
  }

  package func index(of column: String, in table: String) -> Int? { columns(of: table)?.index(of: column) }

  package mutating func add(_ table: String, _ columns: Columns) {
    entries.removeAll { $0.table == table }
    entries.append(Entry(table: table, columns: columns))
  }

  /// Adds the tables of the right side of a join, whose columns stand `shift` places further on. A name that both sides
  /// have means the table on the left.
  package mutating func add(_ right: TableQualifiers, shiftedBy shift: Int) {
    entries += right.shifted(by: shift).entries.filter { !hasTable(named: $0.table) }
  }

  package func shifted(by shift: Int) -> TableQualifiers {
    var result = self
    for place in entries.indices { result.entries[place].columns.shift += shift }
    return result
  }

  /// The same tables with other places for some columns, by their index.
  package func moving(_ places: [Int: Int]) -> TableQualifiers {
    var result = self
    for (entry, columns) in entries.map(\.columns).enumerated() {
      let indices = columns.names.indices.map(columns.index(at:))
      result.entries[entry].columns = Columns(columns.names, at: indices.map { places[$0] ?? $0 })
    }
    return result
  }

  /// The same tables, all with these columns.
  package func replacingColumns(by names: [String]) -> TableQualifiers {
    var result = self
    for place in entries.indices { result.entries[place].columns = Columns(names) }
    return result
  }
}

extension TableSource {
  /// Whether a subquery among the tables has `as t (a, b)`.
  package var renamesColumns: Bool {
    switch kind {
    case .table(let table):
      guard case .select(let query) = table.kind else { return false }
      return !columnNames.isEmpty || query.source?.renamesColumns == true
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return left.renamesColumns || right.renamesColumns
    }
  }

  /// Whether one of the tables has the name: exactly, or in another case if the query around has no table of exactly
  /// that name.
  package func hasTable(named name: String, unlessIn outer: TableQualifiers) -> Bool {
    let names = tableNames
    if names.contains(name) { return true }
    return !outer.hasTable(named: name) && names.contains { $0.lowercased() == name.lowercased() }
  }

  /// The names of the tables; behind `t x` only `x` is one.
  private var tableNames: Set<String> { Set(tables.compactMap { $0.alias ?? $0.name }) }

  /// The variables that have other names here, with these names.
  package var renamedTables: [String: [String]] {
    let names = tableNames
    var renamed: [String: [String]] = [:]
    for case (let name?, let alias?) in tables where !names.contains(name) { renamed[name, default: []].append(alias) }
    return renamed
  }

  /// What each table is called, as a variable and in the query.
  private var tables: [(name: String?, alias: String?)] {
    let own = alias?.text
    switch kind {
    case .table(let expression):
      switch expression.kind {
      case .name(let name): return [(name.text, own)]
      case .call(_, let arguments):
        return arguments.reduce(into: [(nil, own)]) { tables, argument in
          guard let value = argument.value else { return }
          tables += TableSource(.table(value), alias: argument.aliases.first, span: span).tables
        }
      default: return [(nil, own)]
      }
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return [(nil, own)] + left.tables + right.tables
    }
  }
}
