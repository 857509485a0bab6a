import WeirRuntime
import WeirTables

/// The first argument of `stringFormat`: text with placeholders such as `%-10.3f`, `%(name)W` or `%*i`.
///
/// - Source: DolphinDB documentation, `stringFormat`.
struct StringTemplate {
  private struct Placeholder {
    var key: String?
    var isAlternate = false
    var isLeft = false
    var hasSign = false
    var hasZeros = false
    var width: Int?
    var precision: Int?
    var takesWidth = false
    var takesPrecision = false
    var type: Character = " "
  }

  private let characters: [Character]
  /// Each placeholder, with the literal bytes before it.
  private var parts: [(literal: [UInt8], placeholder: Placeholder)] = []
  /// The literal bytes after the last placeholder.
  private var ending: [UInt8] = []

  init(_ text: String) throws {
    characters = Array(text)
    var index = 0
    while let character = current(index) {
      index += 1
      if character != "%" || current(index) == "%" {
        ending += character.utf8
        if character == "%" { index += 1 }
      } else {
        parts.append((ending, try read(&index)))
        ending = []
      }
    }
  }

  /// Whether a placeholder takes a tuple, `%A` or `%*f`, so that a vector is one value and not one for each text.
  private var takesLists: Bool {
    parts.contains { $0.placeholder.type == "A" || $0.placeholder.takesWidth || $0.placeholder.takesPrecision }
  }

  /// The text with the arguments behind the first one of `call` in place of its placeholders; one text for each element
  /// when an argument is a vector.
  /// - Throws: `.arguments` when there are too few or too many, `.type` when one does not suit its placeholder,
  ///   `.shape` for vectors of different length.
  func value(_ call: borrowing Call) throws -> Cell {
    var count: Int?
    for index in 1..<max(call.count, 1) where !takesLists {
      guard let vector = call[index].vector else { continue }
      guard vector.count == count ?? vector.count else {
        throw KernelError.shape("vectors of \(count ?? 0) and \(vector.count) values must have the same length")
      }
      count = vector.count
    }
    if let count {
      return .vector(try StringVector.written(count: count) { try fill(call, row: $0, into: &$1) })
    }
    var bytes: [UInt8] = []
    try fill(call, row: nil, into: &bytes)
    return .string(String(decoding: bytes, as: UTF8.self))
  }

  private func fill(_ call: borrowing Call, row: Int?, into result: inout [UInt8]) throws {
    var next = 1
    for (literal, placeholder) in parts {
      result += literal
      if let key = placeholder.key {
        result += try text(of: try call.dictionary(1).value(.string(key)) ?? .void, placeholder).utf8
        continue
      }
      guard call.has(next) else { throw KernelError.arguments("there are more placeholders than arguments") }
      if let row, let vector = call[next].vector {
        result += try argumentText(vector.cell(at: row), placeholder).utf8
      } else {
        result += try argumentText(call[next], placeholder).utf8
      }
      next += 1
    }
    guard next >= call.count || next == 1 && call[1].dictionary != nil else {
      throw KernelError.arguments("there are more arguments than placeholders")
    }
    result += ending
  }

  private func read(_ index: inout Int) throws -> Placeholder {
    var placeholder = Placeholder()
    if current(index) == "(" {
      guard let end = characters[index...].firstIndex(of: ")") else { throw KernelError.value("a `%(` without `)`") }
      placeholder.key = String(characters[(index + 1)..<end])
      index = end + 1
    }
    while let flag = current(index), "#-+0".contains(flag) {
      switch flag {
      case "#": placeholder.isAlternate = true
      case "-": placeholder.isLeft = true
      case "+": placeholder.hasSign = true
      default: placeholder.hasZeros = true
      }
      index += 1
    }
    (placeholder.width, placeholder.takesWidth) = number(&index)
    if current(index) == "." {
      index += 1
      (placeholder.precision, placeholder.takesPrecision) = number(&index)
    }
    guard let type = current(index) else { throw KernelError.value("a `%` without a type") }
    placeholder.type = type
    index += 1
    return placeholder
  }

  private func current(_ index: Int) -> Character? { index < characters.count ? characters[index] : nil }

  /// Digits, or whether a `*` asks for an argument.
  private func number(_ index: inout Int) -> (Int?, Bool) {
    if current(index) == "*" {
      index += 1
      return (nil, true)
    }
    let start = index
    while let digit = current(index), digit.isASCII, digit.isNumber { index += 1 }
    return (Int(String(characters[start..<index])).map { min($0, StringArguments.paddingMax) }, false)
  }

  private func argumentText(_ value: borrowing Cell, _ placeholder: Placeholder) throws -> String {
    guard placeholder.takesWidth || placeholder.takesPrecision else { return try text(of: value, placeholder) }
    var placeholder = placeholder
    let wanted = (placeholder.takesWidth ? 1 : 0) + (placeholder.takesPrecision ? 1 : 0) + 1
    guard let parts = value.vector, parts.count == wanted else {
      throw KernelError.type("a `*` takes a tuple of \(wanted), got \(ValueDescription.short(value))")
    }
    if placeholder.takesWidth { placeholder.width = try size(parts.cell(at: 0)) }
    if placeholder.takesPrecision { placeholder.precision = try size(parts.cell(at: wanted - 2)) }
    return try text(of: parts.cell(at: wanted - 1), placeholder)
  }

  private func size(_ value: borrowing Cell) throws -> Int {
    let size = try value.asInt64()
    guard size >= 0, size <= Int64(StringArguments.paddingMax) else {
      throw KernelError.value("a width must be 0 to \(StringArguments.paddingMax)")
    }
    return Int(size)
  }

  private func text(of value: borrowing Cell, _ placeholder: Placeholder) throws -> String {
    switch placeholder.type {
    case "f", "F":
      let number = try value.asDouble()
      return pad(
        value.isNull
          ? "" : signed(NumberText.fixed(number, digits: placeholder.precision ?? 6), number >= 0, placeholder),
        placeholder)
    case "i", "l", "h":
      let number = try value.asInt64()
      return pad(value.isNull ? "" : signed(String(number), number >= 0, placeholder), placeholder)
    case "o", "x", "X": return pad(try radixText(value, placeholder), placeholder)
    case "W", "S":
      let text = value.elementType.isLiteral && value.isScalar ? value.text : try ConsoleDisplay.text(value)
      return pad(placeholder.precision.map { String(text.prefix($0)) } ?? text, placeholder)
    case "A": return try ConsoleDisplay.text(value)
    case "b", "c", "d", "M", "t", "m", "s", "D", "T", "n", "N": return pad(value.text, placeholder)
    default: throw KernelError.value("`%\(placeholder.type)` is not a placeholder")
    }
  }

  private func radixText(_ value: borrowing Cell, _ placeholder: Placeholder) throws -> String {
    let number = try value.asInt64()
    if value.isNull { return "" }
    let isOctal = placeholder.type == "o"
    let digits = String(number.magnitude, radix: isOctal ? 8 : 16, uppercase: placeholder.type == "X")
    let prefix = placeholder.isAlternate ? "0\(placeholder.type)" : ""
    return (number < 0 ? "-" : "") + prefix + digits
  }

  private func signed(_ text: String, _ isPositive: Bool, _ placeholder: Placeholder) -> String {
    placeholder.hasSign && isPositive ? "+" + text : text
  }

  /// Zeros go behind a sign.
  private func pad(_ text: String, _ placeholder: Placeholder) -> String {
    guard let width = placeholder.width else { return text }
    let missing = max(0, width - text.count)
    if placeholder.isLeft { return text + String(repeating: placeholder.hasZeros ? "0" : " ", count: missing) }
    guard placeholder.hasZeros else { return String(repeating: " ", count: missing) + text }
    let sign = text.prefix { $0 == "-" || $0 == "+" }
    return sign + String(repeating: "0", count: missing) + text.dropFirst(sign.count)
  }
}
