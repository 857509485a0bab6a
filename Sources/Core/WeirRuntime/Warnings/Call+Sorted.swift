import WeirSyntax
import WeirTables

extension Call {
  /// The length up to which the check of a vector costs a single search little.
  private static var shortCountMax: Int { 64 }

  /// Refuses a binary search for several values in a vector that is not sorted. Nulls are skipped. The search for one
  /// value has to stay logarithmic, so it only gets a note, for a short vector.
  /// - Precondition: the second argument has the wanted values.
  package func checkSorted(_ values: Vector) throws {
    let isSingle: Bool = self[1].isScalar
    guard values.count > 1, !values.storage.isNested, !isSingle || values.count <= Self.shortCountMax else { return }
    let present: Vector =
      try values.hasNull ? values.gather((0..<values.count).filter { !values.isNull(at: $0) }) : values
    guard present.count > 1,
      try OperatorKernel.apply(
        .less, .vector(present.slice(1, present.count - 1)), .vector(present.slice(0, present.count - 1))
      ).vector?.hasTrue == true
    else { return }
    let mistake: Mistake = Mistake(
      .unsorted, at: span, "`\(name)` searches a vector that is not in ascending order", spelling: "sort it first")
    try isSingle ? session.warn(mistake) : session.refuse(mistake)
  }
}
