import WeirRuntime
import WeirTables

/// The function, the types and the parameters of each state of a program. States are saved by position, so a snapshot
/// has this list before them.
///
/// The texts are a part of the stored format: a changed spelling would refuse every earlier snapshot.
struct StateLayout {
  private static let mark: String = "weirlay1"
  private var states: [String] = []

  /// - Parameter sources: the columns and the states from which the arguments are computed.
  mutating func add(_ call: String, over arguments: [Vector], from sources: [Set<String>] = []) {
    let described: [String] = arguments.enumerated().map { index, column in
      let type: String = column.type.isDecimal ? "\(column.type.name)(\(column.scale))" : column.type.name
      return index < sources.count ? "\(type) of \(sources[index].sorted().joined(separator: " and "))" : type
    }
    states.append("\(call) over \(described.joined(separator: ", "))")
  }

  /// The text of a parameter. Tables, dictionaries and the functions of scripts may change without a new layout.
  static func text(of value: borrowing Cell) -> String {
    if let partial = value.function as? PartialFunction, partial.target is BuiltinFunction,
      (try? ValueWalk.check()) != nil
    {
      let arguments: [String] = partial.boundValues().map { $0.cell.isMissing ? "" : text(of: $0.cell) }
      return "\(partial.target.name){\(arguments.joined(separator: ", "))}"
    }
    if let function = value.function { return function is BuiltinFunction ? function.name : "function" }
    if let elements = value.vector ?? value.pair?.elements, elements.storage != .any {
      return "[\((0..<elements.count).map { text(of: elements.cell(at: $0)) }.joined(separator: ","))]"
    }
    guard value.isScalar else { return "object" }
    return value.elementType == .double ? String(value.rawDouble) : value.text
  }

  func marking(_ columns: [Vector]) throws -> [Vector] { try [StringVector([Self.mark] + states)] + columns }

  /// Returns the states among saved columns. Snapshots up to release 0.6.0 have no layout.
  /// - Throws: `.value` for another layout.
  func states(in columns: [Vector]) throws -> [Vector] {
    guard let first = columns.first, first.type == .string, let texts = try first.literals() else { return columns }
    guard texts.first == Self.mark else { throw KernelError(.io, "the snapshot was written by a newer Weir") }
    let saved: [String] = Array(texts.dropFirst())
    if saved == states { return Array(columns.dropFirst()) }
    let index: Int = zip(saved, states).prefix { $0 == $1 }.count
    func state(of list: [String]) -> String { index < list.count ? "`\(list[index])`" : "no state" }
    throw KernelError.value("it has \(state(of: saved)) where the metrics need \(state(of: states))")
  }
}
