/// The databases and streams at one moment, as an image has them. It has copies of the stores, so another thread can
/// write it. A flush first moves the heads of its copies to segments.
final class ImageSnapshot {
  struct Store {
    let database: String
    let table: String
    let copy: RowStore
  }

  private let databases: [[UInt8]]
  private let stores: [Store]
  /// The records after those of the stores.
  private let others: [[UInt8]]

  init(databases: [[UInt8]], stores: [Store], others: [[UInt8]]) {
    (self.databases, self.stores, self.others) = (databases, stores, others)
  }

  /// The segment files that it names.
  var segmentNumbers: Set<Int> { Set(stores.lazy.flatMap(\.copy.segments).map(\.segment.summary.number)) }

  /// About the size of the image, without the heads that a flush writes.
  var byteCount: Int {
    stores.reduce((databases + others).reduce(0) { $0 + $1.count }) { sum, store in
      let rowCount = store.copy.frozenColumns == nil ? store.copy.count : 0
      return sum + rowCount * store.copy.columns.count * 8 + store.copy.segments.count * 64
    }
  }

  func write(_ append: (UnsafeRawBufferPointer) throws -> Void) throws {
    func add(_ record: [UInt8]) throws { try record.withUnsafeBytes(append) }
    for record in databases { try add(record) }
    for store in stores { try SiteImage.write(store, add) }
    for store in stores {
      if let record = SiteImage.segmentRecord(of: store) { try add(record) }
    }
    for record in others { try add(record) }
  }
}
