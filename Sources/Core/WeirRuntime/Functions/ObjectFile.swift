import WeirTables

/// A file that a script has opened, as `writeObject` and `readObject` use it.
package protocol ObjectFile: AnyObject {
  var path: String { get }
  /// The offset of the next byte to read or write.
  var position: Int { get set }

  /// The next `count` bytes, or those that are left.
  func readBytes(upTo count: Int) throws -> [UInt8]
  func write(_ bytes: [UInt8]) throws

  /// Reads a value in Weir's own format, `SavedValue`.
  func readValue() throws -> Cell
  /// Writes a value in Weir's own format.
  func writeValue(_ value: borrowing Cell) throws
}
