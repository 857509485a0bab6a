/// The windows that have changed since they were last written, by partition.
struct TouchedPartitions {
  private var effects: [(effect: PartitionLine.Effect, isListed: Bool)] = []
  /// The partitions with an effect, in the order in which they got it.
  private(set) var numbers: [Int] = []

  subscript(partition: Int) -> PartitionLine.Effect { effects[partition].effect }

  func isPending(_ partition: Int) -> Bool { effects[partition].effect.isPending }

  mutating func change(_ partition: Int, _ body: (inout PartitionLine.Effect) throws -> Void) rethrows {
    while effects.count <= partition { effects.append((PartitionLine.Effect(), false)) }
    try body(&effects[partition].effect)
    guard !effects[partition].isListed, !effects[partition].effect.isNothing else { return }
    effects[partition].isListed = true
    numbers.append(partition)
  }

  mutating func removeAll(where isRemoved: (_ partition: Int, PartitionLine.Effect) -> Bool) {
    var keptCount = 0
    for index in numbers.indices {
      let partition = numbers[index]
      if isRemoved(partition, effects[partition].effect) {
        effects[partition] = (PartitionLine.Effect(), false)
      } else {
        numbers[keptCount] = partition
        keptCount += 1
      }
    }
    numbers.removeLast(numbers.count - keptCount)
  }
}
