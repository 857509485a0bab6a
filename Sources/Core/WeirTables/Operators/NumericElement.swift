import CKernels

/// The element types that arithmetic runs in, and how to come to them from narrower ones.
protocol NumericElement: VectorElement {
  static var storage: Storage { get }
  static var loopElement: weir_element { get }
  init(widening value: Int8)
  init(widening value: Int16)
  init(widening value: Int32)
  init(widening value: Int64)
  init(widening value: Float)
  init(widening value: Double)
}

extension NumericElement where Self: FixedWidthInteger {
  @inline(__always) init(widening value: Int8) { self = value.isNull ? .null : Self(truncatingIfNeeded: value) }
  @inline(__always) init(widening value: Int16) { self = value.isNull ? .null : Self(truncatingIfNeeded: value) }
  @inline(__always) init(widening value: Int32) { self = value.isNull ? .null : Self(truncatingIfNeeded: value) }
  @inline(__always) init(widening value: Int64) { self = value.isNull ? .null : Self(truncatingIfNeeded: value) }
  // No operation runs in integers when one side is a float.
  @inline(__always) init(widening value: Float) { self = .null }
  @inline(__always) init(widening value: Double) { self = .null }
}

extension NumericElement where Self: BinaryFloatingPoint {
  @inline(__always) init(widening value: Int8) { self = value.isNull ? .null : Self(value) }
  @inline(__always) init(widening value: Int16) { self = value.isNull ? .null : Self(value) }
  @inline(__always) init(widening value: Int32) { self = value.isNull ? .null : Self(value) }
  @inline(__always) init(widening value: Int64) { self = value.isNull ? .null : Self(value) }
  @inline(__always) init(widening value: Float) { self = value == .null ? .null : Self(value) }
  @inline(__always) init(widening value: Double) { self = value == .null ? .null : Self(value) }
}

extension Int8: NumericElement {
  static var storage: Storage { .int8 }
  static var loopElement: weir_element { WEIR_INT8 }
}

extension Int16: NumericElement {
  static var storage: Storage { .int16 }
  static var loopElement: weir_element { WEIR_INT16 }
}

extension Int32: NumericElement {
  static var storage: Storage { .int32 }
  static var loopElement: weir_element { WEIR_INT32 }
}

extension Int64: NumericElement {
  static var storage: Storage { .int64 }
  static var loopElement: weir_element { WEIR_INT64 }
}

extension Float: NumericElement {
  static var storage: Storage { .float }
  static var loopElement: weir_element { WEIR_FLOAT }
}

extension Double: NumericElement {
  static var storage: Storage { .double }
  static var loopElement: weir_element { WEIR_DOUBLE }
}

extension NumericSide {
  /// Rows `start..<start + count` as `Element`: in place when they are stored so, else widened into `scratch`.
  @inline(__always)
  func block<Element: NumericElement>(
    _ start: Int, _ count: Int, _ scratch: UnsafeMutablePointer<Element>
  ) -> UnsafePointer<Element> {
    if storage == Element.storage { return UnsafePointer(pointer(Element.self) + start) }
    return widened(start, count, scratch)
  }

  /// Widens rows `start..<start + count` into `scratch`.
  ///
  /// One copy for each element type: inlined into every operator, its six loops were a quarter of the module's compile
  /// time.
  @inline(never)
  private func widened<Element: NumericElement>(
    _ start: Int, _ count: Int, _ scratch: UnsafeMutablePointer<Element>
  ) -> UnsafePointer<Element> {
    switch storage {
    case .int8: NumericSide.widen(pointer(Int8.self) + start, count, scratch) { Element(widening: $0) }
    case .int16: NumericSide.widen(pointer(Int16.self) + start, count, scratch) { Element(widening: $0) }
    case .int32 where Element.storage == .double:
      weir_widen_i32_f64(
        pointer(Int32.self) + start, count, UnsafeMutableRawPointer(scratch).assumingMemoryBound(to: Double.self))
    case .int32: NumericSide.widen(pointer(Int32.self) + start, count, scratch) { Element(widening: $0) }
    case .int64: NumericSide.widen(pointer(Int64.self) + start, count, scratch) { Element(widening: $0) }
    case .float: NumericSide.widen(pointer(Float.self) + start, count, scratch) { Element(widening: $0) }
    default: NumericSide.widen(pointer(Double.self) + start, count, scratch) { Element(widening: $0) }
    }
    return UnsafePointer(scratch)
  }

  /// Whether no row has to be widened to be an `Element`.
  @inline(__always)
  func isStored<Element: NumericElement>(as element: Element.Type) -> Bool { isScalar || storage == Element.storage }

  /// The first element, widened.
  @inline(never)
  func scalar<Element: NumericElement>() -> Element {
    switch storage {
    case .int8: Element(widening: pointer(Int8.self)[0])
    case .int16: Element(widening: pointer(Int16.self)[0])
    case .int32: Element(widening: pointer(Int32.self)[0])
    case .int64: Element(widening: pointer(Int64.self)[0])
    case .float: Element(widening: pointer(Float.self)[0])
    default: Element(widening: pointer(Double.self)[0])
    }
  }

  @inline(__always)
  private static func widen<Source, Target>(
    _ source: UnsafeMutablePointer<Source>, _ count: Int, _ target: UnsafeMutablePointer<Target>,
    _ convert: (Source) -> Target
  ) {
    var row = 0
    while row < count {
      target[row] = convert(source[row])
      row &+= 1
    }
  }
}
