/// A value of 16 bytes: UUID, IPADDR, INT128 and DECIMAL128 as one number of two words, COMPLEX and POINT as two
/// doubles.
package struct Wide: Sendable, Hashable, BitwiseCopyable {
  package var low: UInt64
  package var high: UInt64

  @inlinable @inline(__always) package init(low: UInt64, high: UInt64) {
    self.low = low
    self.high = high
  }
}

/// An element of a fixed-width vector. Null is a value of the range: the minimum of a signed integer type, the most
/// negative finite float. This is the dialect's wire format.
///
/// `isNull` is the only definition of a missing value. It is also true for NaN, and false for infinities. Its two
/// comparisons compile to one instruction.
public protocol VectorElement: Sendable, BitwiseCopyable {
  static var null: Self { get }
  var isNull: Bool { get }
}

extension Int8: VectorElement {
  @inlinable @inline(__always) public static var null: Int8 { .min }
  @inlinable @inline(__always) public var isNull: Bool { self == .min }
}

extension Int16: VectorElement {
  @inlinable @inline(__always) public static var null: Int16 { .min }
  @inlinable @inline(__always) public var isNull: Bool { self == .min }
}

extension Int32: VectorElement {
  @inlinable @inline(__always) public static var null: Int32 { .min }
  @inlinable @inline(__always) public var isNull: Bool { self == .min }
}

extension Int64: VectorElement {
  @inlinable @inline(__always) public static var null: Int64 { .min }
  @inlinable @inline(__always) public var isNull: Bool { self == .min }
}

/// DECIMAL128 as one integer.
extension Int128: VectorElement {
  @inlinable @inline(__always) public static var null: Int128 { .min }
  @inlinable @inline(__always) public var isNull: Bool { self == .min }
}

extension Float: VectorElement {
  @inlinable @inline(__always) public static var null: Float { -.greatestFiniteMagnitude }
  @inlinable @inline(__always) public var isNull: Bool { !(self < Self.null || self > Self.null) }
}

extension Double: VectorElement {
  @inlinable @inline(__always) public static var null: Double { -.greatestFiniteMagnitude }
  @inlinable @inline(__always) public var isNull: Bool { !(self < Self.null || self > Self.null) }
}

extension Wide: VectorElement {
  /// The null of UUID, IPADDR and INT128: all bits zero. For DECIMAL128, COMPLEX and POINT see `ElementType.nullWide`.
  @inlinable @inline(__always) package static var null: Wide { Wide(low: 0, high: 0) }
  @inlinable @inline(__always) package var isNull: Bool { low == 0 && high == 0 }
}

extension ElementType {
  /// The null of a type with elements of 16 bytes.
  package var nullWide: Wide {
    switch self {
    case .decimal128: Wide(low: 0, high: 1 << 63)
    case .complex, .point: Wide(low: Double.null.bitPattern, high: Double.null.bitPattern)
    default: .null
    }
  }
}
