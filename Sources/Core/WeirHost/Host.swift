/// All services of the operating system that a session uses: clock, disk, random seeds and threads.
///
/// No code below the command reads a clock, opens a file, draws a seed or starts a thread in another way. On a
/// simulated host, equal seeds give equal runs.
package struct Host: Sendable {
  package var clock: any Clock
  package var disk: any Disk
  package var entropy: any Entropy
  package var threads: any Threads

  package init(clock: any Clock, disk: any Disk, entropy: any Entropy, threads: any Threads) {
    self.clock = clock
    self.disk = disk
    self.entropy = entropy
    self.threads = threads
  }

  /// The machine's services. A single instance, because all sessions share its pool of threads.
  package static let system = Host(
    clock: SystemClock(), disk: LocalDisk(), entropy: SystemEntropy(), threads: SystemThreads())

  package var isSimulated: Bool { threads is Simulation }

  /// A simulated host with a virtual clock, where one task runs at a time; see `Simulation`. `seed` determines the
  /// schedule and all random numbers.
  package static func simulated(
    seed: UInt64, startingAt nanoseconds: Int64 = Simulation.usualStart, zone: TimeZone = .utc,
    disk: any Disk = MemoryDisk(), interleaves: Bool = false
  ) -> Host {
    let entropy = SeededEntropy(seed: seed)
    let simulation = Simulation(
      seed: entropy.nextSeed(for: "order"), startingAt: nanoseconds, zone: zone, interleaves: interleaves)
    return Host(clock: simulation, disk: disk, entropy: entropy, threads: simulation)
  }
}
