import Synchronization

/// The bytes of the heads of all tables of a site together.
final class HeadMeter: Sendable {
  private let total = Atomic(0)

  var bytes: Int { total.load(ordering: .relaxed) }

  func add(_ bytes: Int) { total.add(bytes, ordering: .relaxed) }
}
