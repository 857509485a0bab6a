import WeirLog

/// The partitions of a table version, sorted by path.
///
/// They lie in immutable chunks, which versions share. Each chunk keeps its bytes of the manifest, so a write encodes
/// and compares only the chunks that it changes.
struct PartitionMap: Sendable {
  typealias Change = (old: DatabasePartition?, new: DatabasePartition?)

  private final class Chunk: Sendable {
    /// At least one, ascending by path.
    let partitions: [DatabasePartition]
    let bytes: [UInt8]

    init(_ partitions: [DatabasePartition]) {
      self.partitions = partitions
      var encoder = ByteEncoder()
      for partition in partitions { encoder.add(partition.encoded) }
      bytes = encoder.bytes
    }
  }

  private static let chunkCountMax = 64
  private var chunks: [Chunk] = []

  init() {}

  /// - Precondition: the paths differ.
  init(_ partitions: [DatabasePartition]) { chunks = PartitionMap.chunks(of: partitions.sorted { $0.path < $1.path }) }

  /// Cuts ascending partitions into chunks; half-full ones when they do not fit into one.
  private static func chunks(of partitions: [DatabasePartition]) -> [Chunk] {
    let size = partitions.count > chunkCountMax ? chunkCountMax / 2 : chunkCountMax
    return stride(from: 0, to: partitions.count, by: size).map { Chunk(Array(partitions[$0...].prefix(size))) }
  }

  var all: [DatabasePartition] { chunks.flatMap(\.partitions) }

  subscript(path: String) -> DatabasePartition? {
    get {
      guard !chunks.isEmpty else { return nil }
      let (chunk, index, isThere) = position(of: path)
      return isThere ? chunks[chunk].partitions[index] : nil
    }
    set {
      guard !chunks.isEmpty else { return chunks = newValue.map { [Chunk([$0])] } ?? [] }
      let (chunk, index, isThere) = position(of: path)
      var partitions = chunks[chunk].partitions
      partitions.replaceSubrange(index..<index + (isThere ? 1 : 0), with: newValue.map { [$0] } ?? [])
      chunks.replaceSubrange(chunk...chunk, with: PartitionMap.chunks(of: partitions))
    }
  }

  /// The position that a path has, or would have.
  /// - Precondition: there is a chunk.
  private func position(of path: String) -> (chunk: Int, index: Int, isThere: Bool) {
    let chunk = max(0, chunks.partitionPoint(where: { $0.partitions[0].path <= path }) - 1)
    let partitions = chunks[chunk].partitions
    let index = partitions.partitionPoint(where: { $0.path < path })
    return (chunk, index, index < partitions.count && partitions[index].path == path)
  }

  /// The partitions that differ from those of an earlier version, ascending by path.
  func changes(from earlier: PartitionMap) -> [Change] {
    var (old, new) = (earlier.chunks[...], chunks[...])
    while let first = old.first, first === new.first { (old, new) = (old.dropFirst(), new.dropFirst()) }
    while let last = old.last, last === new.last { (old, new) = (old.dropLast(), new.dropLast()) }
    let shared = Set(old.map(ObjectIdentifier.init)).intersection(new.map(ObjectIdentifier.init))
    var before = old.filter { !shared.contains(ObjectIdentifier($0)) }.flatMap(\.partitions)[...]
    var changes: [Change] = []
    for partition in new.filter({ !shared.contains(ObjectIdentifier($0)) }).flatMap(\.partitions) {
      while let first = before.first, first !== partition, first.path < partition.path {
        changes.append((before.popFirst(), nil))
      }
      let former = before.first?.path == partition.path ? before.popFirst() : nil
      if former !== partition { changes.append((former, partition)) }
    }
    return changes + before.map { ($0, nil) }
  }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(UInt32(chunks.reduce(0) { $0 + $1.partitions.count }))
    for chunk in chunks { encoder.add(chunk.bytes) }
  }
}
