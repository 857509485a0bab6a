import WeirRuntime
import WeirTables

/// Which rows of a stream table a subscription gets.
enum MessageFilter: Sendable {
  case column(ColumnFilter)
  /// Gets each block of rows as a table, and gives the rows to send.
  case function(PortableCall)
}

/// Applies a filter, always in the same session.
final class FilterRunner {
  let filter: MessageFilter
  private var function: Function?

  init(_ filter: MessageFilter) { self.filter = filter }

  var isFunction: Bool { if case .function = filter { true } else { false } }

  /// - Throws: what the filter throws.
  func apply(to block: MessageBlock, in session: SessionContext) throws -> MessageBlock {
    switch filter {
    case .column(let filter): return try filter.apply(to: block)
    case .function(let call):
      let function = try function ?? call.makeFunction(in: session)
      self.function = function
      let slab = ArgumentSlab(count: 1)
      slab[0] = try block.message(asTable: true)
      let result = try session.callFromOutside(function, slab.cells, count: 1)
      guard let rows = result.table?.snapshot else {
        throw KernelError.type("the filter of a subscription must give a table, got \(ValueDescription.short(result))")
      }
      return MessageBlock(names: rows.names, columns: rows.columns, offsets: block.offsets)
    }
  }
}

/// The text of a `where` clause as a filter, as the JavaScript client gives it.
package struct SubscriberCondition {
  let runner: FilterRunner

  /// - Throws: for a syntax error. Unknown columns are found with the first rows.
  package init(_ condition: String, in session: SessionContext) throws {
    let text = "def (publishedRows) { return select * from publishedRows where \(condition)\n}"
    guard let function = try session.evaluate(CodeObject(try session.parseMetacode(text, of: "filter"))).function else {
      throw KernelError.value("The filter `\(condition)` is not a condition.")
    }
    runner = FilterRunner(.function(try PortableCall(function, from: session)))
  }
}

/// Chooses rows by their value in the filter column of the table.
struct ColumnFilter: Sendable {
  enum Test: Sendable {
    case among(Vector)
    /// Not below the first element, and below the second one.
    case between(PairObject)
    case inBuckets(Range<Int>, of: Int)
  }

  let column: String
  let test: Test

  func apply(to block: MessageBlock) throws -> MessageBlock {
    guard let place = block.names.firstIndex(of: column) else {
      throw KernelError(.name, "The column <\(column)> does not exist.")
    }
    let values = block.columns[place]
    switch test {
    case .among(let wanted): return try block.rows(rows(try InOperator.contains(.vector(values), in: .vector(wanted))))
    case .between(let bounds):
      let isHighEnough = try OperatorKernel.apply(.greaterOrEqual, .vector(values), bounds.elements.cell(at: 0))
      let isLowEnough = try OperatorKernel.apply(.less, .vector(values), bounds.elements.cell(at: 1))
      return try block.rows(rows(try OperatorKernel.apply(.and, isHighEnough, isLowEnough)))
    case .inBuckets(let chosen, let count):
      return try block.rows(
        (0..<values.count).filter { chosen.contains(BucketHash.current.bucket(of: $0, in: values, among: count)) })
    }
  }

  /// Where a BOOL vector is true.
  private func rows(_ mask: borrowing Cell) -> [Int] {
    guard let mask = mask.vector else { return [] }
    return (0..<mask.count).filter { mask.cell(at: $0).rawInteger == 1 }
  }
}
