import CKernels
import WeirTables

extension ComplexNumber {
  package init(_ real: Double) { self.init(real: real, imaginary: 0) }

  package static func + (_ x: ComplexNumber, _ y: ComplexNumber) -> ComplexNumber {
    ComplexNumber(real: x.real + y.real, imaginary: x.imaginary + y.imaginary)
  }

  package static func - (_ x: ComplexNumber, _ y: ComplexNumber) -> ComplexNumber {
    ComplexNumber(real: x.real - y.real, imaginary: x.imaginary - y.imaginary)
  }

  package static func * (_ x: ComplexNumber, _ y: ComplexNumber) -> ComplexNumber {
    ComplexNumber(
      real: x.real * y.real - x.imaginary * y.imaginary, imaginary: x.real * y.imaginary + x.imaginary * y.real)
  }

  package static func * (_ factor: Double, _ x: ComplexNumber) -> ComplexNumber {
    ComplexNumber(real: factor * x.real, imaginary: factor * x.imaginary)
  }

  package static func / (_ x: ComplexNumber, _ y: ComplexNumber) -> ComplexNumber {
    let square = y.real * y.real + y.imaginary * y.imaginary
    return (1 / square) * (x * ComplexNumber(real: y.real, imaginary: -y.imaginary))
  }

  package var magnitude: Double { hypot(real, imaginary) }

  package var exponential: ComplexNumber {
    exp(real) * ComplexNumber(real: cos(imaginary), imaginary: sin(imaginary))
  }

  /// The principal value, with an imaginary part from -π to π.
  package var logarithm: ComplexNumber { ComplexNumber(real: log(magnitude), imaginary: atan2(imaginary, real)) }

  /// The root whose real part is not negative.
  package var squareRoot: ComplexNumber {
    let size = magnitude
    let imaginaryPart = max((size - real) / 2, 0).squareRoot()
    return ComplexNumber(
      real: max((size + real) / 2, 0).squareRoot(), imaginary: imaginary < 0 ? -imaginaryPart : imaginaryPart)
  }
}
