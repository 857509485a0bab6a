import WeirTables

/// Some records of a text file that are read by themselves.
package struct TextPart: Sendable {
  package let path: String
  /// Offsets in the file.
  let start: Int
  let end: Int
  /// Lines of the file before `start`.
  let linesBefore: Int
  let names: [String]
  /// Where the record with the names is, in bytes of the file.
  let header: Range<Int>?
  /// See `TextLoader`.
  let textNames: Set<Int>
  let format: TextFormat
  /// The text of a file that had to be converted, so that this happens once for all parts; nil to map it anew.
  var converted: TextInput?
}
