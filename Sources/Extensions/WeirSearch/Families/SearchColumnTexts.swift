import WeirTables

/// The values of a script's column, as the texts that messages have.
final class SearchColumnTexts {
  private enum Values {
    case strings(StringVector)
    case integers(Vector)
    /// Each value is converted by itself.
    case cells(Vector)
  }

  private let values: Values
  private let column: SearchColumn
  private let separator: String
  private let digits = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: NumberText.integerBytesMax)
  private var scratch = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: 64)

  /// - Parameter separator: stands between the values of a row that has a vector.
  init(_ vector: Vector, for column: SearchColumn, separator: String) throws {
    (self.column, self.separator) = (column, separator)
    if let strings = vector as? StringVector {
      values = .strings(strings)
    } else if !vector.storage.isNested, vector.type.category == .integral {
      values = .integers(try vector.longs())
    } else {
      values = .cells(vector)
    }
  }

  deinit {
    digits.deallocate()
    scratch.deallocate()
  }

  /// The text of a row, valid until the next call; nil for a null number, which gets the column's default.
  func text(at row: Int) -> TextBytes? {
    switch values {
    case .strings(let strings):
      let text = strings.bytes(at: row)
      return text.isEmpty && column.valueType.isNumber ? nil : text
    case .integers(let numbers):
      let number = numbers.pointer(Int64.self)[row]
      return number == .min ? nil : TextBytes(rebasing: digits[..<NumberText.write(number, to: digits)])
    case .cells(let vector):
      let value = vector.cell(at: row)
      if let list = value.vector { return held(Self.joined(list, by: separator)) }
      guard !value.isNull else { return nil }
      return held(value.elementType.isTemporal && !column.type.isNumber ? value.text : Self.text(of: value))
    }
  }

  private func held(_ text: String) -> TextBytes {
    if text.utf8.count > scratch.count {
      scratch.deallocate()
      scratch = .allocate(capacity: 2 * text.utf8.count)
    }
    return TextBytes(rebasing: scratch[..<scratch.initialize(fromContentsOf: text.utf8)])
  }

  /// A scalar with all its digits. A time and a truth value are their numbers.
  static func text(of value: borrowing Cell) -> String {
    switch value.elementType.category {
    case _ where value.isNull: ""
    case .integral, .logical, .temporal: String(value.rawInteger)
    case .floating:
      value.elementType == .float ? Float(value.rawDouble).description : NumberText.shortest(value.rawDouble)
    default: value.textValue ?? value.text
    }
  }

  static func joined(_ list: Vector, by separator: String) -> String {
    (0..<list.count).map { text(of: list.cell(at: $0)) }.joined(separator: separator)
  }
}
