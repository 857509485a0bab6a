/// One step of output, partition by partition.
struct OutputDraft {
  /// A row of the output, or a neighbour that is only looked at.
  struct Line {
    let row: WindowedQuery.Row
    var isWritten: Bool
    /// For an empty interval of a trigger: whether it was written before.
    var wasWritten = false
  }

  /// The partition whose lines are being added.
  var partition = 0
  var lines: [Line] = []
  /// Lines that fill each other's gaps.
  var runs: [Range<Int>] = []
  /// The starts of the present partition's windows that are no more.
  var removed: [Int64] = []
  var parts: [StreamTarget.Part] = []
  /// The number of lines of the earlier partitions.
  var endedCount = 0
  /// Buffers of `IntervalGaps`: the indices of the windows around some gaps, and the starts of the written lines.
  var neighbours: [Int] = []
  var starts: [Int64] = []

  /// Empties the draft for the only partition of a step.
  mutating func begin(_ partition: Int) {
    self.partition = partition
    lines.removeAll(keepingCapacity: true)
    runs.removeAll(keepingCapacity: true)
    removed.removeAll(keepingCapacity: true)
  }
}
