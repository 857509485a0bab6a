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

    /// A double has up to 309 digits before its point, each with a separator at most.
    var bytesMax: Int { prefix.count + suffix.count + 2 * max(integerDigits, 309) + fractionMax + exponentDigits + 16 }
  }

  private typealias Cursor = UnsafeMutablePointer<UInt8>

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
    let (positive, minus, negative) = (positive, negative == nil, negative ?? positive)
    let (scale, negativeScale) = (DecimalPattern.scale(positive), DecimalPattern.scale(negative))
    return try StringVector.written(count: values.count, bytesMax: max(positive.bytesMax, negative.bytesMax)) {
      row, bytes in
      let value = numbers[row]
      guard !value.isNull, let start = bytes.baseAddress else { return 0 }
      var end = start
      if !value.isFinite {
        end.put(contentsOf: NumberText.shortest(value).utf8)
      } else if value < 0 {
        if minus { end.put(UInt8(ascii: "-")) }
        write(-value, negative, scale: negativeScale, to: &end)
      } else {
        write(value, positive, scale: scale, to: &end)
      }
      return end - start
    }
  }

  /// The units of the form's last digit in 1; infinite where a double has no such digit.
  private static func scale(_ form: Form) -> Double {
    form.fractionMax <= 15 ? pow(10, Double(form.fractionMax)) : .infinity
  }

  @inline(__always)
  private func write(_ value: Double, _ form: Form, scale: Double, to end: inout Cursor) {
    end.put(contentsOf: form.prefix)
    if form.exponentDigits > 0 {
      writeScientific(value, form, to: &end)
    } else {
      writePlain(form.isPercent ? value * 100 : value, form, scale: scale, to: &end)
    }
    if form.isPercent { end.put(UInt8(ascii: "%")) }
    end.put(contentsOf: form.suffix)
  }

  private func writePlain(_ value: Double, _ form: Form, scale: Double, to end: inout Cursor) {
    guard value < 1e15, value * scale < 9e15 else { return writeLong(value, form, to: &end) }
    // A number that is exactly a half in decimal is rounded up, though its double lies a little below.
    let units = (value * scale + (value * scale).ulp).rounded(.toNearestOrAwayFromZero)
    guard units < 1e15 else { return writeLong(units / scale, form, to: &end) }
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 16) { digits in
      var (rest, start) = (UInt64(units), 16)
      while rest > 0 || start >= 16 - form.fractionMax {
        start -= 1
        digits[start] = 48 &+ UInt8(truncatingIfNeeded: rest % 10)
        rest /= 10
      }
      let (text, point) = (TextBytes(digits), 16 - form.fractionMax)
      write(text.bytes(start..<point), text.bytes(point..<16), form, to: &end)
    }
  }

  /// Writes a number of more than 15 digits.
  @inline(never)
  private func writeLong(_ value: Double, _ form: Form, to end: inout Cursor) {
    var text = NumberText.fixed(value, digits: min(form.fractionMax, 100))
    text.withUTF8 { text in
      let point = text.firstIndex(of: UInt8(ascii: ".")) ?? text.count
      write(text.bytes(0..<point), text.bytes(min(point + 1, text.count)..<text.count), form, to: &end)
    }
  }

  /// Writes the digits before and after the point, with the zeros and separators of the form.
  @inline(__always)
  private func write(_ integer: TextBytes, _ fraction: TextBytes, _ form: Form, to end: inout Cursor) {
    let zero = UInt8(ascii: "0")
    let hidesZero = form.integerDigits == 0 && !(form.hasIntegerPlaces && form.fractionMax == 0)
    let count = hidesZero && integer.count == 1 && integer[0] == zero ? 0 : max(integer.count, form.integerDigits)
    for digit in (0..<count).reversed() {
      end.put(digit < integer.count ? integer[integer.count &- 1 &- digit] : zero)
      if form.groupSize > 0, digit > 0, digit % form.groupSize == 0 { end.put(UInt8(ascii: ",")) }
    }
    var shown = fraction.count
    while shown > form.fractionMin, fraction[shown - 1] == zero { shown -= 1 }
    if shown > 0 { end.put(UInt8(ascii: ".")) }
    for index in 0..<shown { end.put(fraction[index]) }
  }

  private func writeScientific(_ value: Double, _ form: Form, to end: inout Cursor) {
    var exponent = value == 0 ? 0 : Int(log10(value).rounded(.down))
    var mantissa = value / pow(10, Double(exponent))
    if exponent < -300 { mantissa = value * 1e300 / pow(10, Double(exponent + 300)) }
    let scale = pow(10, Double(form.fractionMax))
    mantissa = (mantissa * scale).rounded(.toNearestOrAwayFromZero) / scale
    if mantissa >= 10 {
      mantissa /= 10
      exponent += 1
    }
    writePlain(mantissa, form, scale: DecimalPattern.scale(form), to: &end)
    end.put(contentsOf: (exponent < 0 ? "E-" : "E").utf8)
    end.put(exponent.magnitude, width: form.exponentDigits)
  }
}
