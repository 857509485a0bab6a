import WeirLog
import WeirTables

/// A function of a column that tells the partitions of a table in its place: `partitioned by dayOf(id)`.
package struct PartitionFunction: Sendable {
  package typealias Caller = @Sendable (PartitionFunction, Vector) throws -> Vector

  /// As it was written.
  package let call: String
  /// What `call` names the column.
  package let column: String
  /// The functions of scripts that it needs, by their names, and their texts in the same order. A version mark may
  /// follow the texts.
  package let definedNames: [String]
  package let definitions: [String]

  package init(call: String, column: String, definedNames: [String], definitions: [String]) {
    (self.call, self.column, self.definedNames, self.definitions) = (call, column, definedNames, definitions)
  }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add([call, column])
    encoder.add(definedNames)
    encoder.add(definitions)
  }

  /// - Returns: nil for a level whose column tells the partitions itself.
  static func decode(_ decoder: inout ByteDecoder) throws -> PartitionFunction? {
    let words = try decoder.names()
    guard words.count == 2 else { return nil }
    return PartitionFunction(
      call: words[0], column: words[1], definedNames: try decoder.names(), definitions: try decoder.names())
  }
}
