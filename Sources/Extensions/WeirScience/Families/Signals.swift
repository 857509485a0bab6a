import WeirAnalytics
import WeirBuiltins
import WeirRuntime
import WeirTables

// The one-dimensional Fourier transforms of the plug-in `signal`, and its arithmetic on COMPLEX values.
extension ScienceCatalog {
  static let signals: [Builtin] = [
    Builtin("signal::fft(X, [n], [norm='backward'])") { call in try fourier(call, isInverse: false) },
    Builtin("signal::ifft(X, [n], [norm='backward'])") { call in try fourier(call, isInverse: true) },
    Builtin("signal::abs(data)") { call in try magnitudes(call) },
    Builtin("signal::mul(data, num)") { call in try scaledSignal(call) },
  ]

  private static func fourier(_ call: borrowing Call, isInverse: Bool) throws -> Cell {
    let length: Int = try call.vector(0).count
    guard length > 0 else { throw call.invalid(0, "must not be empty") }
    let count: Int = try call.int(1, default: length)
    guard count > 0, count <= Int(Int32.max) else { throw call.invalid(1, "must be a positive INT, got \(count)") }
    let divisor: Double
    switch try call.string(2, default: "backward") {
    case "backward": divisor = isInverse ? Double(count) : 1
    case "forward": divisor = isInverse ? 1 : Double(count)
    case "ortho": divisor = Double(count).squareRoot()
    default: throw call.invalid(2, "must be \"backward\", \"forward\" or \"ortho\"")
    }
    let values: FixedVector = try complexCopy(call, count: count)
    try FourierTransform.apply(to: values, isInverse: isInverse)
    scale(values, by: 1 / divisor)
    return .vector(values)
  }

  private static func magnitudes(_ call: borrowing Call) throws -> Cell {
    let values: FixedVector = try complexCopy(call, count: nil)
    let result: FixedVector = try FixedVector(.double, count: values.count)
    for index in 0..<values.count {
      result.pointer(Double.self)[index] = values.complexElements[index].magnitude
    }
    return call[0].isScalar ? result.cell(at: 0) : .vector(result)
  }

  private static func scaledSignal(_ call: borrowing Call) throws -> Cell {
    guard call[1].isScalar, !call[1].isNull else { throw call.expected(1, "a number") }
    let values: FixedVector = try complexCopy(call, count: nil)
    scale(values, by: try call.double(1))
    return call[0].isScalar ? values.cell(at: 0) : .vector(values)
  }

  private static func scale(_ values: FixedVector, by factor: Double) {
    let elements: UnsafeMutablePointer<ComplexNumber> = values.complexElements
    // Adding zero turns a negative zero into a positive one.
    for index in 0..<values.count { elements[index] = factor * elements[index] + ComplexNumber(0) }
  }

  /// Copies the first argument into a COMPLEX vector, which is truncated or padded with zeros if `count` is given.
  private static func complexCopy(_ call: borrowing Call, count: Int?) throws -> FixedVector {
    var source: Vector = try call.vectorOrScalar(0)
    guard !(source is ArrayVector), source.type == .complex || source.type.isNumeric else {
      throw call.expected(0, "real or complex numbers")
    }
    guard !source.hasNull else { throw call.invalid(0, "must not contain a null") }
    if source.type != .complex { source = try WideVectors.join(source, try FixedVector.ofDoubles([0]), as: .complex) }
    let result: FixedVector = try FixedVector(.complex, count: count ?? source.count)
    withExtendedLifetime(source) {
      for index in 0..<result.count {
        result.complexElements[index] = index < source.count ? source.complexElements[index] : ComplexNumber(0)
      }
    }
    return result
  }
}
