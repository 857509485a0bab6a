import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

/// The rows that a model is made of: a table, or what data sources give, behind each other.
struct TrainingData {
  private let parts: [TableSnapshot]
  private let function: String

  init(_ call: borrowing Call, _ index: Int) throws {
    function = call.name
    if let table = call[index].table {
      parts = [table.snapshot]
      return
    }
    guard call[index].segmentedTable == nil else {
      throw call.expected(index, "a table in memory, or the data sources that `sqlDS` makes of a query")
    }
    let sources = try DataSourceArguments.sources(call, index)
    parts = try sources.map { source in
      guard let table = try source.load(in: call.session).table else {
        throw KernelError.type("\(call.name): the data sources must give tables")
      }
      return table.snapshot
    }
    guard !parts.isEmpty else { throw call.invalid(index, "must not be empty") }
  }

  var names: [String] { parts[0].names }

  /// The numbers of a column; a null is `Double.null`.
  /// - Throws: `.name`, `.type` for a column that is not there or holds no numbers.
  func column(_ name: String) throws -> [Double] {
    var values: [Double] = []
    for part in parts {
      guard let index = part.existingColumnIndex(name) else {
        throw KernelError(
          .name, "\(function): there is no column `\(name)`; the table has \(part.names.joined(separator: ", "))")
      }
      values += try NumberColumn.values(part.columns[index], name, function)
    }
    return values
  }

  /// A column of the matrix for each of `names`.
  func matrix(_ names: [String]) throws -> DenseMatrix {
    let columns = try names.map(column)
    return DenseMatrix(rows: columns.first?.count ?? 0, columns: columns.count, values: Array(columns.joined()))
  }
}

/// The different labels of samples, ascending, and which of them each sample has.
struct SampleClasses {
  let values: Vector
  private(set) var numbers: [Int]

  init(_ labels: Vector) throws {
    let order = try SortKernel.order(keys: [SortKey(labels)])
    numbers = Array(repeating: 0, count: labels.count)
    var firstRows: [Int] = []
    for (place, row) in order.enumerated() {
      if place == 0 || !KeyHash.equals(labels, row, labels, order[place - 1]) { firstRows.append(row) }
      numbers[row] = firstRows.count - 1
    }
    values = try labels.gather(firstRows)
  }
}

extension Call {
  /// - Throws: `.value` for a null or a number below `least`.
  func double(_ index: Int, default fallback: Double, atLeast least: Double) throws -> Double {
    let value = try double(index, default: fallback)
    guard !value.isNull, value >= least else {
      throw invalid(index, "must be \(least == 0 ? "not negative" : "at least \(least)")")
    }
    return value
  }

  /// The seed at `index`, or a number of the session.
  func seed(_ index: Int) throws -> UInt64 {
    guard has(index), !self[index].isVoid, !self[index].isNull else { return session.random.next() }
    return UInt64(bitPattern: Int64(try int(index)))
  }
}
