import CKernels

/// A function of one number with a kernel for blocks of rows.
package struct ElementFunction: Sendable {
  /// Computes a block. The result is null for null, and where it is not finite.
  package let apply:
    @Sendable (_ values: UnsafePointer<Double>, _ results: UnsafeMutablePointer<Double>, _ count: Int) -> Void

  package init(_ apply: @escaping @Sendable (UnsafePointer<Double>, UnsafeMutablePointer<Double>, Int) -> Void) {
    self.apply = apply
  }

  /// Applies `body` to each element.
  package static func of(_ body: @escaping @Sendable (Double) -> Double) -> ElementFunction {
    ElementFunction { values, results, count in
      var row = 0
      while row < count {
        let value = values[row]
        let image = value.isNull ? value : body(value)
        results[row] = image.isFinite ? image : .null
        row &+= 1
      }
    }
  }

  package static let naturalLogarithm = ElementFunction { weir_natural_log($0, $1, $2) }
  package static let exponential = ElementFunction { weir_exponentials($0, $1, $2) }
  package static let squareRoot = ElementFunction { weir_roots($0, $1, $2) }
}
