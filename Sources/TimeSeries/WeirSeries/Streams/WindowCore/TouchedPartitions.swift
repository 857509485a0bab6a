/// The windows that have changed since they were last written, by partition.
struct TouchedPartitions {
  private var effects: [PartitionLine.Effect] = []
  private var isListed: [Bool] = []
  /// The partitions with an effect, in the order in which they got it.
  private(set) var numbers: [Int] = []

  subscript(partition: Int) -> PartitionLine.Effect { effects[partition] }

  func isPending(_ partition: Int) -> Bool { effects[partition].isPending }

  mutating func change(_ partition: Int, _ body: (inout PartitionLine.Effect) throws -> Void) rethrows {
    while effects.count <= partition {
      effects.append(PartitionLine.Effect())
      isListed.append(false)
    }
    try body(&effects[partition])
    guard !isListed[partition], effects[partition].isPending || effects[partition].earliestStart < .max else { return }
    isListed[partition] = true
    numbers.append(partition)
  }

  mutating func removeAll(where isRemoved: (_ partition: Int, _ earliestStart: Int64) -> Bool) {
    var keptCount = 0
    for index in numbers.indices {
      let partition = numbers[index]
      if isRemoved(partition, effects[partition].earliestStart) {
        effects[partition].removeAll()
        isListed[partition] = false
      } else {
        numbers[keptCount] = partition
        keptCount += 1
      }
    }
    numbers.removeLast(numbers.count - keptCount)
  }
}
