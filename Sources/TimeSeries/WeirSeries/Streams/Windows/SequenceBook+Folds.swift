// A row can change all later windows of its partition, so it invalidates all later folds.
extension SequenceBook {
  func folds(in partition: Int) -> [WindowFold] { lines[partition].folds }

  func fold(_ ticks: Range<Int64>, in partition: Int, release: (UnsafePointer<Word>) -> Void) {
    lines[partition].fold(ticks, program, release: release)
  }

  func foldedTicks(invalidatedAt times: ClosedRange<Int64>, in partition: Int) -> Range<Int64>? {
    lines[partition].folds.ticks(endingFrom: times.lowerBound, before: .max)
  }

  func hasStaleFolds(in partition: Int) -> Bool { lines[partition].hasStaleFolds }

  func unfold(_ ticks: Range<Int64>, with entries: [Word], in partition: Int) throws {
    lines[partition].unfold(from: ticks.lowerBound, with: try ordered(entries), program)
  }

  func restore(_ folds: [WindowFold], finalStart: Int64?, in partition: Int) {
    lines[partition].folds = folds
    lines[partition].breakTick = finalStart ?? .min
    keepRows(in: partition, from: .min, of: { _ in true })
  }

  func checkFolds(in partition: Int) {
    #if WEIR_INTERNAL_CHECKS
      lines[partition].checkFolds()
    #endif
  }
}
