import Synchronization
import WeirTables

/// A vector of one session that a function changes which runs beside it, such as the handler of a subscription.
///
/// Both have a header of their own over shared elements. The function publishes what each of its calls leaves; the
/// session that owns the vector takes it over between two steps of its script, so that no kernel sees a vector change.
/// Where both have changed it meanwhile, the session's own change wins.
package final class VectorExchange: Sendable {
  private struct State {
    var vector: Vector
    var version = 0
  }

  private let state: Mutex<State>
  private let news: VectorNews

  fileprivate init(_ vector: Vector, _ news: VectorNews) {
    state = Mutex(State(vector: vector.sharingHeader()))
    self.news = news
  }

  /// The vector, for one more holder.
  var vector: Vector { state.withLock { $0.vector.sharingHeader() } }

  /// - Returns: nil when there is none later than `version`.
  fileprivate func newer(than version: Int) -> (vector: Vector, version: Int)? {
    state.withLock { $0.version > version ? ($0.vector.sharingHeader(), $0.version) : nil }
  }

  /// - Returns: the new version.
  fileprivate func publish(_ vector: Vector) -> Int {
    state.withLock { state in
      state = State(vector: vector.sharingHeader(), version: state.version + 1)
      return state.version
    }
  }

  fileprivate func tellOwner() { news.raise() }
}

/// What one of the two sides of an exchange has of the vector.
private struct VectorView {
  let exchange: VectorExchange
  private var version = 0
  /// The elements as they were when both sides had the same: a shared buffer is never written in place.
  private var raw: UnsafeMutableRawPointer
  private var count: Int

  init(_ exchange: VectorExchange, _ vector: Vector) {
    self.exchange = exchange
    (raw, count) = (vector.raw, vector.count)
  }

  private func hasChanged(_ vector: Vector) -> Bool { vector.raw != raw || vector.count != count }

  private mutating func remember(_ vector: Vector, _ version: Int) {
    (raw, count, self.version) = (vector.raw, vector.count, version)
  }

  /// Takes over what the other side has published.
  mutating func fetch(into vector: Vector) {
    guard let (latest, version) = exchange.newer(than: version) else { return }
    vector.become(latest)
    remember(vector, version)
  }

  /// - Returns: whether there was a change.
  mutating func publishChange(of vector: Vector) -> Bool {
    guard hasChanged(vector) else { return false }
    remember(vector, exchange.publish(vector))
    return true
  }
}

/// Whether functions beside a session have changed its vectors.
private final class VectorNews: Sendable {
  private let isThere = Atomic(false)
  private let cancellation: Cancellation

  init(_ cancellation: Cancellation) { self.cancellation = cancellation }

  func raise() {
    isThere.store(true, ordering: .releasing)
    cancellation.callAttention()
  }

  /// Sessions that are stopped together hear of the news of all. Those of others stay until their owner looks.
  func take(isOwner: Bool) -> Bool {
    guard isThere.load(ordering: .acquiring) else { return false }
    if isOwner { isThere.store(false, ordering: .sequentiallyConsistent) } else { cancellation.callAttention() }
    return isOwner
  }
}

/// The vectors of a session that functions beside it change.
package final class ExchangedVectors {
  private struct Entry {
    let vector: Vector
    var view: VectorView
  }

  private let news: VectorNews
  private var entries: [Entry] = []

  init(_ cancellation: Cancellation) { news = VectorNews(cancellation) }

  /// - Returns: nil for tuples and lists, whose members are not only their own.
  func exchange(of vector: Vector) -> VectorExchange? {
    guard vector.storage != .any, vector.storage != .array else { return nil }
    if let known = entries.first(where: { $0.vector === vector }) { return known.view.exchange }
    let exchange = VectorExchange(vector, news)
    entries.append(Entry(vector: vector, view: VectorView(exchange, vector)))
    return exchange
  }

  /// Called between two steps of a script.
  /// - Parameter isOwner: false in a session that works for the one whose vectors these are.
  @inline(__always)
  func synchronize(isOwner: Bool) {
    if !entries.isEmpty || !isOwner { exchangeAll(isOwner: isOwner) }
  }

  @inline(never)
  private func exchangeAll(isOwner: Bool) {
    let hasNews = news.take(isOwner: isOwner)
    guard isOwner else { return }
    for place in entries.indices {
      let vector = entries[place].vector
      if !entries[place].view.publishChange(of: vector), hasNews { entries[place].view.fetch(into: vector) }
    }
  }
}

/// A fixed argument of a function that runs beside the session whose vector it is.
struct ExchangedArgument {
  let index: Int
  private var view: VectorView

  init(_ exchange: VectorExchange, _ vector: Vector, at index: Int) {
    self.index = index
    view = VectorView(exchange, vector)
  }

  /// Before a call.
  mutating func fetch(into value: borrowing Cell) { if let vector = value.vector { view.fetch(into: vector) } }

  /// After a call, which may have put anything in the place of the vector: then the other side keeps what it has.
  mutating func publish(_ value: borrowing Cell) {
    let model = view.exchange.vector
    guard let vector = value.vector, vector.storage == model.storage, vector.type == model.type,
      vector.scale == model.scale
    else { return }
    if view.publishChange(of: vector) { view.exchange.tellOwner() }
  }
}
