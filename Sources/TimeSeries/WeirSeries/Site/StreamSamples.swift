import Synchronization
import WeirHost
import WeirRuntime

/// The figures of one stream for monitoring.
package struct StreamSample: Sendable {
  package let database: String
  package let name: String
  /// The time of the measurement, by the monotonic clock.
  package let time: Int64
  /// False for a stream that is paused, held or lost.
  package var isRunning = false
  /// The rows of the source that the stream has not taken in.
  package var lagRows = 0
  /// The rows that it has not counted because they were late, or came during a pause.
  package var ignoredRows = 0
  /// An estimate of the memory of its windows, rows and withheld output.
  package var stateBytes = 0
  /// The events of `notify`, for all receivers together.
  package var queuedEvents = 0
  package var queuedEventBytes = 0
  package var droppedEvents = 0
}

/// The last figures of each stream. They stand in while a statement has its database.
final class StreamSamples: Sendable {
  fileprivate let last = Mutex<[StreamSample]>([])
}

extension SeriesSite {
  /// Long enough for the lock to pass through a few ordinary statements.
  private static let sampleWaitMilliseconds = 100

  /// Measures the streams, without waiting for a long statement and without letting a stream work.
  /// - Returns: the earlier figures of a stream whose database is busy, and nothing if there are none.
  package func sampleStreams() throws -> [StreamSample] {
    var samples = streamSamples.last.withLock { $0 }
    let earlier = Dictionary(samples.map { ([$0.database, $0.name], $0) }) { first, _ in first }
    try lock.peek(withinMilliseconds: Self.sampleWaitMilliseconds) {
      let time = site.host.clock.monotonicNanoseconds()
      samples = network.streams.compactMap { stream in
        lock.mayTouch(stream.source.store.database) ? stream.sample(at: time) : earlier[[stream.database, stream.name]]
      }
      samples += lostStreams.map {
        StreamSample(database: $0.database ?? $0.definition.database, name: $0.name, time: time)
      }
      streamSamples.last.withLock { [samples] in $0 = samples }
    }
    return samples
  }
}

extension SeriesStream {
  fileprivate func sample(at time: Int64) -> StreamSample {
    var sample = StreamSample(database: database, name: name, time: time)
    sample.isRunning = state == "ready"
    sample.lagRows = lagRows
    sample.ignoredRows = ((core as? WindowStreamCore)?.agenda.lateRows.count ?? 0) + untreated.count
    sample.stateBytes = core.byteCount + withheld.byteCount
    for state in outbox?.routes.map(\.state) ?? [] {
      sample.queuedEvents += state.events.count
      sample.queuedEventBytes += state.queuedBytes
      sample.droppedEvents += state.droppedCount
    }
    return sample
  }
}
