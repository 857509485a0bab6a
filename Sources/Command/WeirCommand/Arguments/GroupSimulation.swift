import WeirRaft

/// What `weir sim` is asked for: runs of a simulated Raft group, one for each seed.
package struct GroupSimulation: Equatable, Sendable {
  static let usage = "weir sim --seeds N [--from S] [--nodes 3|5] [--time 60s] [--load 100] [--mutant NAME]"

  package var seedCount = 100
  package var firstSeed: UInt64 = 1
  package var serverCount = 3
  package var seconds = 60
  /// Appends per simulated second.
  package var load = SimulationPlan.usualAppendsPerSecond
  /// A rule that the servers break, to see that it is noticed.
  package var mutant: RaftMutant?

  init(_ arguments: SubcommandArguments) throws(UsageError) {
    guard arguments.operands.isEmpty else { throw UsageError(description: "usage: \(Self.usage)") }
    for (option, value) in arguments.options.map({ ($0.name, $0.value) }) {
      switch option {
      case "--seeds": seedCount = Int(try Self.number(value, for: option))
      case "--from": firstSeed = try Self.number(value, for: option)
      case "--nodes": serverCount = Int(try Self.number(value, for: option, in: 3...5))
      case "--time": seconds = try Self.seconds(value, for: option)
      case "--load": load = Int(try Self.number(value, for: option, in: 1...10_000))
      case "--mutant": mutant = try Self.mutant(value)
      default: break
      }
    }
  }

  private static func number(
    _ text: String, for option: String, in range: ClosedRange<UInt64> = 1...1_000_000_000
  ) throws(UsageError) -> UInt64 {
    guard let number = UInt64(text), range.contains(number) else {
      throw UsageError(
        description: "'\(option)' takes a number from \(range.lowerBound) to \(range.upperBound), not '\(text)'")
    }
    return number
  }

  /// - Parameter text: `90`, `90s`, `5m` or `1h`.
  private static func seconds(_ text: String, for option: String) throws(UsageError) -> Int {
    let units = ["s": 1, "m": 60, "h": 3600]
    let unit = units[String(text.suffix(1))]
    return Int(try number(unit == nil ? text : String(text.dropLast()), for: option)) * (unit ?? 1)
  }

  private static func mutant(_ name: String) throws(UsageError) -> RaftMutant {
    guard let mutant = RaftMutant(rawValue: name) else {
      throw UsageError(
        description: "no mutant '\(name)', only \(RaftMutant.allCases.map(\.rawValue).joined(separator: ", "))")
    }
    return mutant
  }

  /// The same for one seed.
  func replay(of seed: UInt64) -> String {
    "weir sim --seeds 1 --from \(seed) --nodes \(serverCount) --time \(seconds)s"
      + (load == SimulationPlan.usualAppendsPerSecond ? "" : " --load \(load)")
      + (mutant.map { " --mutant \($0.rawValue)" } ?? "")
  }
}
