import CKernels

/// A number format such as `#,###.00` or `0.00E00`.
///
/// - Source: DolphinDB documentation, `decimalFormat`.
package struct DecimalPattern: Sendable {
  private struct Form: Sendable {
    var prefix: [UInt8] = []
    var suffix: [UInt8] = []
    var integerDigits = 0
    var hasIntegerPlaces = false
    var fractionMin = 0
    var fractionMax = 0
    /// Digits between the separators; 0 without them.
    var groupSize = 0
    var isPercent = false
    /// Digits of the exponent at least; 0 without one.
    var exponentDigits = 0
  }

  private let positive: Form
  /// The format of negative numbers; nil for a minus sign.
  private let negative: Form?

  /// - Throws: `.value` for an invalid format.
  package init(_ text: String) throws {
    let forms = text.split(separator: ";", omittingEmptySubsequences: false)
    guard forms.count <= 2 else { throw KernelError.value("the number format '\(text)' has more than one `;`") }
    positive = try DecimalPattern.form(forms[0], text)
    negative = forms.count == 2 ? try DecimalPattern.form(forms[1], text) : nil
  }

  private static func form(_ text: Substring, _ whole: String) throws -> Form {
    let isPlace = { (character: Character) in "0#.,".contains(character) }
    guard let first = text.firstIndex(where: isPlace) else {
      throw KernelError.value("the number format '\(whole)' has no digits")
    }
    var form = Form()
    form.prefix = Array(text[..<first].utf8)
    var rest = text[first...]
    let digits = rest.prefix(while: isPlace)
    rest = rest.dropFirst(digits.count)
    try readDigits(digits, whole, &form)
    if rest.first == "E" {
      let zeros = rest.dropFirst().prefix { $0 == "0" }
      guard !zeros.isEmpty else { throw KernelError.value("the number format '\(whole)' has no 0 behind its E") }
      form.exponentDigits = zeros.count
      rest = rest.dropFirst(zeros.count + 1)
    }
    if rest.first == "%" {
      guard form.exponentDigits == 0 else { throw KernelError.value("the number format '\(whole)' has both E and %") }
      form.isPercent = true
      rest = rest.dropFirst()
    }
    form.suffix = Array(rest.utf8)
    return form
  }

  private static func readDigits(_ digits: Substring, _ whole: String, _ form: inout Form) throws {
    let parts = digits.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count <= 2 else { throw KernelError.value("the number format '\(whole)' has more than one point") }
    let integer = parts[0]
    form.integerDigits = integer.count { $0 == "0" }
    form.hasIntegerPlaces = !integer.isEmpty
    if let comma = integer.lastIndex(of: ",") { form.groupSize = integer[integer.index(after: comma)...].count }
    guard parts.count == 2 else { return }
    form.fractionMin = parts[1].count { $0 == "0" }
    form.fractionMax = parts[1].count
  }

  /// A column of strings; null for null.
  /// - Throws: `.type` unless the values are numbers; `.memory`, `.interrupted`.
  package func format(each values: Vector) throws -> Vector {
    let doubles = try values.doubles()
    let numbers = doubles.pointer(Double.self)
    defer { withExtendedLifetime(doubles) {} }
    return try StringVector.written(count: values.count) { row, bytes in
      let value = numbers[row]
      guard !value.isNull else { return }
      guard value.isFinite else { return bytes += NumberText.shortest(value).utf8 }
      guard value < 0 else { return write(value, positive, to: &bytes) }
      if negative == nil { bytes.append(UInt8(ascii: "-")) }
      write(-value, negative ?? positive, to: &bytes)
    }
  }

  private func write(_ value: Double, _ form: Form, to bytes: inout [UInt8]) {
    if !form.prefix.isEmpty { bytes += form.prefix }
    if form.exponentDigits > 0 {
      writeScientific(value, form, to: &bytes)
    } else {
      writePlain(form.isPercent ? value * 100 : value, form, to: &bytes)
    }
    if form.isPercent { bytes.append(UInt8(ascii: "%")) }
    if !form.suffix.isEmpty { bytes += form.suffix }
  }

  private static let powersOfTen = (0...15).map { pow(10, Double($0)) }

  private func writePlain(_ value: Double, _ form: Form, to bytes: inout [UInt8]) {
    let places = form.fractionMax
    var rounded = value
    if places <= 15, value < 1e15, case let scale = DecimalPattern.powersOfTen[places], value * scale < 9e15 {
      // A number that is exactly a half in decimal is rounded up, though its double lies a little below.
      let units = (value * scale + (value * scale).ulp).rounded(.toNearestOrAwayFromZero)
      guard units >= 1e15 else { return write(units: UInt64(units), form, to: &bytes) }
      rounded = units / scale
    }
    var text = NumberText.fixed(rounded, digits: min(places, 100))
    text.withUTF8 { text in
      let point = text.firstIndex(of: UInt8(ascii: ".")) ?? text.count
      write(text.bytes(0..<point), text.bytes(min(point + 1, text.count)..<text.count), form, to: &bytes)
    }
  }

  /// - Parameter units: of the last digit of the form; below 1e15.
  private func write(units: UInt64, _ form: Form, to bytes: inout [UInt8]) {
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 16) { digits in
      var (rest, start) = (units, 16)
      while rest > 0 || start >= 16 - form.fractionMax {
        start -= 1
        digits[start] = 48 &+ UInt8(truncatingIfNeeded: rest % 10)
        rest /= 10
      }
      let (text, point) = (TextBytes(digits), 16 - form.fractionMax)
      write(text.bytes(start..<point), text.bytes(point..<16), form, to: &bytes)
    }
  }

  /// Writes the digits before and after the point, with the zeros and separators of the form.
  private func write(_ integer: TextBytes, _ fraction: TextBytes, _ form: Form, to bytes: inout [UInt8]) {
    let zero = UInt8(ascii: "0")
    let hidesZero = form.integerDigits == 0 && !(form.hasIntegerPlaces && form.fractionMax == 0)
    let count = hidesZero && integer.count == 1 && integer[0] == zero ? 0 : max(integer.count, form.integerDigits)
    var end = fraction.count
    while end > form.fractionMin, fraction[end - 1] == zero { end -= 1 }
    // The text is written backwards, and appended at once.
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 2 * count + end + 1) { text in
      var (start, groupRest) = (text.count, form.groupSize > 0 ? form.groupSize : .max)
      func prepend(_ byte: UInt8) {
        start &-= 1
        text[start] = byte
      }
      for index in (0..<end).reversed() { prepend(fraction[index]) }
      if end > 0 { prepend(UInt8(ascii: ".")) }
      for digit in 0..<count {
        if groupRest == 0 {
          prepend(UInt8(ascii: ","))
          groupRest = form.groupSize
        }
        prepend(digit < integer.count ? integer[integer.count &- 1 &- digit] : zero)
        groupRest &-= 1
      }
      bytes += TextBytes(rebasing: text[start...])
    }
  }

  private func writeScientific(_ value: Double, _ form: Form, to bytes: inout [UInt8]) {
    var exponent = value == 0 ? 0 : Int(log10(value).rounded(.down))
    var mantissa = value / pow(10, Double(exponent))
    if exponent < -300 { mantissa = value * 1e300 / pow(10, Double(exponent + 300)) }
    let scale = pow(10, Double(form.fractionMax))
    mantissa = (mantissa * scale).rounded(.toNearestOrAwayFromZero) / scale
    if mantissa >= 10 {
      mantissa /= 10
      exponent += 1
    }
    let digits = String(abs(exponent)).utf8
    writePlain(mantissa, form, to: &bytes)
    bytes += (exponent < 0 ? "E-" : "E").utf8
    bytes += repeatElement(UInt8(ascii: "0"), count: max(0, form.exponentDigits - digits.count))
    bytes += digits
  }
}
