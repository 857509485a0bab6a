import WeirHost
import WeirTables

/// A thread that writes an image of the databases while statements go on.
final class ImageWriting: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private let host: Host
  private let monitor = Monitor()
  /// The next image may start before the thread of a finished one has ended.
  private var threadCount = 0

  init(_ host: Host) { self.host = host }

  private static let stackBytes = 1 << 20

  /// - Throws: `.io` when no thread can be started.
  func start(_ work: @escaping @Sendable () -> Void) throws {
    monitor.withLock { threadCount += 1 }
    do {
      _ = try host.threads.start(name: "weir image", stackBytes: ImageWriting.stackBytes) { [self] in
        work()
        end()
      }
    } catch {
      end()
      throw KernelError(.io, "no thread can be started that writes an image: \(error)")
    }
  }

  private func end() {
    monitor.withLock {
      threadCount -= 1
      monitor.wakeAll()
    }
  }

  /// Returns when no image is being written.
  func wait() {
    monitor.withLock { while threadCount > 0 { monitor.wait(milliseconds: 1000) } }
  }
}

/// The databases and streams at one moment, as an image has them. Later rows go behind those that it knows, so another
/// thread can write it.
final class ImageSnapshot: @unchecked Sendable {
  // Unchecked: nothing changes.
  struct Store {
    let database: String
    let table: String
    let columns: [Vector]
    /// Table by table, in the order of their keys.
    let rows: RowNumbers
    /// How many rows each table has.
    let lengths: [Int]
  }

  private let databases: [[UInt8]]
  private let stores: [Store]
  /// The records after those of the heads.
  private let others: [[UInt8]]
  /// The segments that it names.
  let segmentNumbers: Set<Int>

  init(databases: [[UInt8]], stores: [Store], segmentNumbers: Set<Int>, others: [[UInt8]]) {
    (self.databases, self.stores, self.segmentNumbers, self.others) = (databases, stores, segmentNumbers, others)
  }

  /// About how large the image is.
  var byteCount: Int {
    (databases + others).reduce(0) { $0 + $1.count } + stores.reduce(0) { $0 + $1.rows.count * $1.columns.count * 8 }
  }

  func write(_ append: (UnsafeRawBufferPointer) throws -> Void) throws {
    func add(_ record: [UInt8]) throws { try record.withUnsafeBytes(append) }
    for record in databases { try add(record) }
    for store in stores { try SiteImage.write(store, add) }
    for record in others { try add(record) }
  }
}
