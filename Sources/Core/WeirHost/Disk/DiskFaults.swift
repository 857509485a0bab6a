/// The faults that a `MemoryDisk` injects.
///
/// Changes are writes, truncations, syncs, and changes of names; they are counted from 1.
package struct DiskFaults: Sendable {
  /// The first change that fails with `EIO`. A failed write has written a part; a failed sync has lost the unsynced
  /// bytes, as in the kernel.
  package var failingChange: Int?
  /// The number of consecutive changes that fail.
  package var failingCount = 1
  /// The change during which the machine crashes. It fails, and so do all later ones until `losePower`.
  package var lastChange: Int?
  /// The capacity of all files together. A write beyond it writes what fits, and fails with `ENOSPC`.
  package var capacityBytes: Int?
  /// Errors that come by chance; nil for none.
  package var errors: DiskErrors?
  /// The next `count` calls of `map` for paths with this suffix fail with `EIO`.
  package var failingReads = (suffix: "", count: 0)
  /// Whether the process has no descriptor left: open files work, and calls that need another fail with `EMFILE`.
  package var lacksDescriptors = false

  package init(failingChange: Int? = nil, failingCount: Int = 1, lastChange: Int? = nil, capacityBytes: Int? = nil) {
    self.failingChange = failingChange
    self.failingCount = failingCount
    self.lastChange = lastChange
    self.capacityBytes = capacityBytes
  }
}

/// Writes and syncs that fail by chance.
package struct DiskErrors: Sendable {
  private let writeRate: Double
  private let syncRate: Double
  private var random: SeededRandom

  /// - Parameters: the rates are chances from 0 to 1.
  package init(writeRate: Double, syncRate: Double, _ random: SeededRandom) {
    (self.writeRate, self.syncRate, self.random) = (writeRate, syncRate, random)
  }

  package mutating func failsWrite() -> Bool { random.nextUnit() < writeRate }
  package mutating func failsSync() -> Bool { random.nextUnit() < syncRate }
}

/// What becomes of a change.
enum ChangeOutcome {
  case succeeds
  /// The change fails and has no durable effect.
  case fails
  /// The change takes effect, which a power loss may still undo, and then fails.
  case stops
}

/// Which of the changes that were not synced outlive a power failure.
enum Survival {
  case none, all
  case some(SeededRandom)

  /// Chooses one of three effects, so that the extremes occur as often as partial ones.
  init(seed: UInt64) {
    var random = SeededRandom(seed: seed)
    switch random.next(below: 4) {
    case 0: self = .none
    case 1: self = .all
    default: self = .some(random)
    }
  }

  mutating func next() -> Bool {
    switch self {
    case .none: return false
    case .all: return true
    case .some(var random):
      defer { self = .some(random) }
      return random.next(below: 2) == 0
    }
  }

  /// A number in `0...most`.
  mutating func next(upTo most: Int) -> Int {
    switch self {
    case .none: return 0
    case .all: return most
    case .some(var random):
      defer { self = .some(random) }
      return Int(random.next(below: UInt64(most) + 1))
    }
  }
}
