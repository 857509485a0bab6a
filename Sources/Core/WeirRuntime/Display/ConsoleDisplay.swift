import WeirTables

/// Formats values for the console.
package enum ConsoleDisplay {
  /// - Throws: as `ValueWalk.check`.
  package static func text(_ value: borrowing Cell, options: DisplayOptions = .standard) throws -> String {
    try ValueWalk.check()
    let text = try textByForm(value, options)
    // The text of each level is built from that of the inner ones, so most of the work comes on the way back.
    try ValueWalk.check()
    return text
  }

  private static func textByForm(_ value: borrowing Cell, _ options: DisplayOptions) throws -> String {
    switch value.heapKind {
    case .vector: try list(value.unsafeObject(as: Vector.self), options)
    case .pair: pair(value.unsafeObject(as: PairObject.self))
    case .matrix: try matrix(value.unsafeObject(as: MatrixObject.self), options)
    case .set: try "set(" + elements(value.unsafeObject(as: SetObject.self).elements, options, isNested: true) + ")"
    case .dictionary: try dictionary(value.unsafeObject(as: DictionaryObject.self), options)
    case .table: try table(value.unsafeObject(as: Table.self), options)
    case .resource: try resource(value, options)
    case .function, .code, .instance: objectText(value)
    case nil, .string, .wide: scalar(value)
    }
  }

  /// A drawing, the rows of an engine that has some, or the name of the object.
  private static func resource(_ value: borrowing Cell, _ options: DisplayOptions) throws -> String {
    if let drawing = value.object as? any Drawing { return drawing.text(width: options.columnsWidth) }
    // A server may format an answer outside of its session, where the gate would let everybody pass.
    guard !AccessGate.isActive || Principal.current != nil, let rows = try? value.readableRows() else {
      return objectText(value)
    }
    return try table(Table(rows), options)
  }

  /// The text of a function or of an object that knows its own.
  static func objectText(_ value: borrowing Cell) -> String {
    if let function = value.function { return function.name }
    return (value.object as? any TextRepresentable)?.displayText ?? ""
  }
}

extension ConsoleDisplay {
  /// A column for a file of texts: of a tuple each element is one text, collections as the console shows them.
  package static func flat(_ column: Vector) throws -> Vector {
    guard column.storage == .any else { return column }
    return try StringVector(
      (0..<column.count).mapRows { row in
        let cell = column.cell(at: row)
        switch cell.heapKind {
        case nil, .string, .wide: return cell.text
        default: return try cellText(cell)
        }
      })
  }
}
