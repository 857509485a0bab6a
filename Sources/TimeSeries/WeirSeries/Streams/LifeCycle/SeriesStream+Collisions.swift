extension SeriesStream {
  /// Adds to `StreamTarget.loss` that the stream has written wrong results under an earlier release. The loss is
  /// stored, so it is reported once, and `ins_streams` goes on showing it.
  func noteCollision() {
    guard !hasNotedCollision, let expression = bindings.collision else { return }
    hasNotedCollision = true
    let text =
      "Weir 0.5.0 and earlier gave `\(expression)` the values of a similar expression, so the results for earlier rows "
      + "may be wrong; to recompute them, drop the stream and create it again with `fill_history`"
    guard target.loss?.hasSuffix(text) != true else { return }
    target.loss = target.loss.map { "\($0); \(text)" } ?? text
    target.isLossNew = true
  }
}
