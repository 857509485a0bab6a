import WeirTables

/// Formats values for the console.
package enum ConsoleDisplay {
  package static func text(_ value: borrowing Cell, options: DisplayOptions = .standard) -> String {
    switch value.heapKind {
    case .vector: list(value.unsafeObject(as: Vector.self), options)
    case .pair: pair(value.unsafeObject(as: PairObject.self))
    case .matrix: matrix(value.unsafeObject(as: MatrixObject.self), options)
    case .set: "set(" + elements(value.unsafeObject(as: SetObject.self).elements, options, isNested: true) + ")"
    case .dictionary: dictionary(value.unsafeObject(as: DictionaryObject.self), options)
    case .table: table(value.unsafeObject(as: Table.self), options)
    case .resource: resource(value, options)
    case .function, .code, .instance: objectText(value)
    case nil, .string, .wide: scalar(value)
    }
  }

  /// A drawing, the rows of an engine that has some, or the name of the object.
  private static func resource(_ value: borrowing Cell, _ options: DisplayOptions) -> String {
    if let drawing = value.object as? any Drawing { return drawing.text(width: options.columnsWidth) }
    guard let rows = try? value.readableRows() else { return objectText(value) }
    return table(Table(rows), options)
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
        default: return cellText(cell)
        }
      })
  }
}
