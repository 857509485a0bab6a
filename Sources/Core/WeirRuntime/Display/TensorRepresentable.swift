import WeirTables

/// A tensor that can be sent to a client.
package protocol TensorRepresentable: AnyObject {
  /// The dimensions, outermost first.
  var shape: [Int] { get }
  /// The elements in row-major order.
  var vector: Vector? { get }
}
