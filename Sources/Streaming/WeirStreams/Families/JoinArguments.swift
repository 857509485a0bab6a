import WeirRuntime
import WeirTables

// Arguments that the functions share which make join engines.
extension Call {
  /// The tables of a join, with the columns that `matchingColumn` names.
  /// - Parameter right: the columns of the right table, where `rightTable` is no table.
  func joinTables(right: TableSnapshot? = nil) throws -> JoinTables {
    let shapes = [try shape("leftTable"), try right ?? shape("rightTable")]
    var tables = JoinTables(
      sides: zip(shapes, ["leftTable", "rightTable"]).map {
        JoinTables.Side(shape: $0, name: argumentName(index(of: $1)))
      },
      nullsJoin: session.site.settings.configuration.nullsJoin)
    let names = try columnNames("matchingColumn")
    guard names[0].count == names[1].count, !names[0].isEmpty else {
      throw invalid(index(of: "matchingColumn"), "must name as many columns of the left table as of the right one")
    }
    for input in 0...1 { tables.sides[input].keys = try names[input].map { try Table.require($0, in: shapes[input]) } }
    return tables
  }

  /// Names of columns of the left and the right table: the same for both, or a tuple of two lists.
  private func columnNames(_ parameter: String) throws -> [[String]] {
    let place = index(of: parameter)
    guard let tuple = self[place].tuple, tuple.count == 2, (0..<2).allSatisfy({ tuple.cell(at: $0).vector != nil })
    else {
      let names = try strings(place)
      return [names, names]
    }
    return try (0..<2).map { side in
      guard let names = try tuple.cell(at: side).vector?.literals() else {
        throw expected(place, "names of columns, or a tuple of those of the left and of the right table")
      }
      return names
    }
  }

  /// Finds the columns that `timeColumn` names: one name for both tables, or two.
  /// - Throws: `.type` when their types differ.
  func addTimes(to tables: inout JoinTables) throws {
    let place = index(of: "timeColumn")
    guard isGiven("timeColumn") else { throw invalid(place, "is needed") }
    let names = try strings(place)
    guard names.count == 1 || names.count == 2 else {
      throw invalid(place, "must be one name, or one of the left and one of the right table")
    }
    for input in 0...1 {
      tables.sides[input].time = try Table.require(names[min(input, names.count - 1)], in: tables.sides[input].shape)
    }
    let (left, right) = (tables.timeColumn().type, tables.timeColumn(ofInput: 1).type)
    guard left == right, left.isTemporal else {
      throw KernelError.type(
        "\(name): the time columns must be of one temporal type, got \(left.name) and \(right.name)")
    }
  }

  /// A number of rows or units above zero; nil where it is left out.
  func positiveIfGiven(_ parameter: String) throws -> Int? {
    guard isGiven(parameter) else { return nil }
    let value = try bounded(index(of: parameter))
    guard value > 0 else { throw invalid(index(of: parameter), "must be positive, got \(value)") }
    return Int(value)
  }

  /// A number of units of the time column above zero, or a duration; nil where it is left out.
  func delay(_ parameter: String, _ tables: JoinTables) throws -> Int64? {
    guard isGiven(parameter), self[index(of: parameter)].durationValue != nil else {
      return try positiveIfGiven(parameter).map(Int64.init)
    }
    return try length(parameter, of: tables.timeColumn().type)
  }

  /// - Throws: `.value` when the first of two arguments is given, and the second one too.
  func requireNot(_ parameter: String, with other: String) throws {
    guard isGiven(parameter) else { return }
    throw invalid(index(of: parameter), "cannot be used with `\(other)`")
  }
}
