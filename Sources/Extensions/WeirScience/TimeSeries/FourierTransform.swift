import CKernels
import WeirAnalytics
import WeirTables

/// The discrete Fourier transform of a COMPLEX vector of any length, in O(n log n) steps and without scaling.
///
///     try FourierTransform.apply(to: values, isInverse: false)
///
/// - Source: Cooley and Tukey (1965) for powers of two, and Bluestein (1970) for other lengths.
enum FourierTransform {
  /// Replaces the elements of a COMPLEX vector by their transform.
  static func apply(to values: FixedVector, isInverse: Bool) throws {
    let sign: Double = isInverse ? 1 : -1
    if values.count.nonzeroBitCount <= 1 { return try radix2(values, sign: sign) }

    // The transform is a convolution with a chirp, which is computed at a length that is a power of two.
    let count: Int = values.count
    var padded: Int = 1
    while padded < 2 * count { padded *= 2 }
    let signal: FixedVector = try FixedVector(.complex, count: padded)
    let filter: FixedVector = try FixedVector(.complex, count: padded)
    defer { withExtendedLifetime((values, signal, filter)) {} }
    let elements: UnsafeMutablePointer<ComplexNumber> = values.complexElements
    let signals: UnsafeMutablePointer<ComplexNumber> = signal.complexElements
    let filters: UnsafeMutablePointer<ComplexNumber> = filter.complexElements
    signals.initialize(repeating: ComplexNumber(0), count: padded)
    filters.initialize(repeating: ComplexNumber(0), count: padded)
    for index in 0..<count {
      let chirp: ComplexNumber = unit(halfTurns: sign * Double(index * index % (2 * count)) / Double(count))
      signals[index] = elements[index] * chirp
      filters[index] = ComplexNumber(real: chirp.real, imaginary: -chirp.imaginary)
      filters[(padded - index) % padded] = filters[index]
      elements[index] = (1 / Double(padded)) * chirp
    }
    try radix2(signal, sign: -1)
    try radix2(filter, sign: -1)
    for index in 0..<padded { signals[index] = signals[index] * filters[index] }
    try radix2(signal, sign: 1)
    for index in 0..<count { elements[index] = elements[index] * signals[index] }
  }

  /// Transforms a vector whose length is a power of two. `sign` is the sign of the exponent.
  @inline(never) private static func radix2(_ values: FixedVector, sign: Double) throws {
    let count: Int = values.count
    guard count > 1 else { return }
    precondition(count.nonzeroBitCount == 1)
    let elements: UnsafeMutablePointer<ComplexNumber> = values.complexElements
    var reversed: Int = 0
    for index in 1..<count {
      var bit: Int = count / 2
      while reversed & bit != 0 {
        reversed ^= bit
        bit /= 2
      }
      reversed |= bit
      if index < reversed { swap(&elements[index], &elements[reversed]) }
    }
    var half: Int = 1
    while half < count {
      for offset in 0..<half {
        try Interruption.check(atRow: offset)
        let twiddle: ComplexNumber = unit(halfTurns: sign * Double(offset) / Double(half))
        for index in stride(from: offset, to: count, by: 2 * half) {
          let even: ComplexNumber = elements[index]
          let odd: ComplexNumber = elements[index + half] * twiddle
          elements[index] = even + odd
          elements[index + half] = even - odd
        }
      }
      half *= 2
    }
  }

  /// Returns exp(iπ · `halfTurns`). The result is exact at a right angle.
  private static func unit(halfTurns: Double) -> ComplexNumber {
    let angle: Double = Double.pi * halfTurns
    return ComplexNumber(real: abs(halfTurns) == 0.5 ? 0 : cos(angle), imaginary: sin(angle))
  }
}

extension Vector {
  /// The elements of a COMPLEX vector.
  var complexElements: UnsafeMutablePointer<ComplexNumber> {
    precondition(type == .complex)
    return raw.assumingMemoryBound(to: ComplexNumber.self)
  }
}
