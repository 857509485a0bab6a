import WeirRuntime

/// Weir's own sentences for errors whose text is that of DolphinDB or TDengine. Programs rely on that text, so only the
/// prompt shows the sentence.
///
///     let shown = PromptWording.leading(error)  // "there is no database `d` (Database not exist: d)"
enum PromptWording {
  /// Each line has a vendor's text and its sentence. A star stands for any text, and `$1` for that of the first star.
  private static let table: String = """
    Cannot recognize the token * | the name `$1` is not defined
    Arguments for * method can not be string. | this operator does not take strings
    Database not exist: * | there is no database `$1`
    Stream not exist: * | there is no stream `$1`
    View not exist: * | there is no view `$1`
    Topic not exist: it was dropped | the topic was dropped
    Topic not exist: * | there is no topic `$1`
    Table does not exist: * | there is no table `$1`
    Database not specified or available: * | no database is in use: $1
    Topic must be dropped first, then its database | drop the topics of the database first
    Stream must be dropped first: * | drop the stream first, because $1
    Cannot write the same stable as other stream: * | another stream already writes to the super table `$1`
    Not a single-group group function: * | $1
    Not granted to * | the user has no privilege to $1
    Not allowed to create void vector | a vector needs a type other than VOID
    Timestamp data out of range | the timestamp is outside the range that the table takes
    Decimal math overflow | the result has too many digits for its decimal type
    Scale out of bound (valid range: [0, *], but get: *)* | the scale must be from 0 to $1, got $2
    Incompatible type. Expected: *, Actual: * | a value of type $2 does not fit where $1 is needed
    Failed to append data to column '*' with error: * Expected: *, Actual: *. * | the $3 column `$1` cannot take $4
    The column [*] expects type of *, but the actual type is *. * | the $2 column `$1` cannot take $3
    Read only object can't be applied to mutable function * | `$1` changes its argument, which is read-only
    Constant variable [*] can't be modified. | `$1` is a constant, so it cannot change
    Please use '==' rather than '=' * | outside a query, a comparison is written `==`
    When top clause uses together with context clause * | `top` takes no range beside `context by`
    The table is not allowed to update. | the rows of this table cannot be updated
    The table is not allowed to delete. | the rows of this table cannot be deleted
    The column number of matrix must be greater than 0. | a matrix needs at least one column
    Assignment statement failed probably due to invalid indices: * | the index of the assignment is invalid: $1
    Only administrators execute function * | only administrators may call `$1`
    Can't find the object with name * | there is no object with the name $1
    Can't find stream table * | there is no stream table $1
    Can't use assignment in expression. | an assignment cannot be a part of an expression
    Can't access a segmented table directly.* | a partitioned table can only be read with a query
    Can't modify read only table.* | the table is read-only
    Failed to convert the string to CHAR | a CHAR takes a string of one character
    Failed to append a table object to a matrix. | a matrix cannot take the rows of a table
    Failed to update column: * | the column `$1` cannot take these values
    Invalid engine: there is none called '*'.* | there is no engine `$1`
    The column * does not exist. To add a new column* | there is no column `$1`, and a new one needs a value for each row
    The data to append contains fewer columns than the schema. | the rows have fewer columns than the table
    The number of columns of the * | the rows have another number of columns than the table
    Invalid string to parse. | the string cannot be parsed
    Data insertion failed: Number of columns * | the rows have another number of columns than the table
    """

  /// The error with Weir's sentence and the hint first, and the vendor's text last. Other errors stay as they are.
  static func leading(_ error: ScriptError) -> ScriptError {
    guard error.kind != .user else { return error }
    for line in table.split(separator: "\n") {
      let sides: [Substring] = line.split(separator: " | ")
      guard let parts = parts(of: error.text, matching: sides[0]) else { continue }
      let pieces: [Substring] = sides[1].split(separator: "$", omittingEmptySubsequences: false)
      var shown: ScriptError = error
      shown.text = String(pieces[0])
      for piece in pieces.dropFirst() { shown.text += "\(parts[(Int(piece.prefix(1)) ?? 1) - 1])\(piece.dropFirst())" }
      shown.text = "\(shown.description) (\(error.text))"
      shown.hint = nil
      return shown
    }
    return error
  }

  /// The texts for which the stars of a pattern stand; nil if it does not match.
  private static func parts(of text: String, matching pattern: Substring) -> [Substring]? {
    let fixed: [Substring] = pattern.split(separator: "*", omittingEmptySubsequences: false)
    guard text.hasPrefix(fixed[0]) else { return nil }
    var rest: Substring = text.dropFirst(fixed[0].count)
    var parts: [Substring] = []
    for next in fixed.dropFirst() {
      guard let found = next.isEmpty ? rest.endIndex..<rest.endIndex : rest.firstRange(of: next) else { return nil }
      parts.append(rest[..<found.lowerBound])
      rest = rest[found.upperBound...]
    }
    return parts
  }
}
