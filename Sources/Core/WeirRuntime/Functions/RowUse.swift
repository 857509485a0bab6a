/// The way in which a built-in that does not go row by row uses the rows of its arguments. A function that declares
/// none may do anything with them.
package enum RowUse: Sendable {
  /// The value for a row depends on other rows, as that of `rank` does.
  case combining
  /// It keeps the rows apart, and in their order: `table`.
  case copying
  /// It keeps the rows apart, but may add, move or drop some: `append!`.
  case moving
  case sorting
  /// The result has the order of the first table.
  case joining
  /// The result is the number of rows.
  case counting
  /// The result is a range of integers, which are row numbers if a bound is the number of rows.
  case numbering
  /// The result depends only on types and names: `schema`.
  case describing
}
