import WeirLog
import WeirTables

/// The steps of output that a stream has computed during a pause, the oldest first. Each is read once, perhaps days
/// later, so they are kept compressed.
struct WithheldOutput {
  /// A step in its saved form. That has no numbers of partitions, which may change before the step is written.
  private struct PackedStep {
    /// An LZ4 block if there are fewer than `savedCount`.
    let bytes: [UInt8]
    let savedCount: Int
  }

  private var steps: ArraySlice<PackedStep> = []
  /// By the key of a partition that is gone: the end of the steps that may have its output.
  private var removedEnds: [[Scalar]: Int] = [:]
  /// An estimate of their memory.
  private(set) var byteCount = 0
  /// An estimate of their size without compression, which is what each image of the journal has to write.
  private(set) var unpackedByteCount = 0

  static let partBytes = 160

  var isEmpty: Bool { steps.isEmpty }

  mutating func append(_ step: [StreamOutput]) {
    var encoder = ByteEncoder()
    encoder.add(step)
    let saved = encoder.bytes
    // The copy drops the spare capacity.
    let bytes = (saved.withUnsafeBytes(LZ4Block.compress) ?? saved).withUnsafeBytes { [UInt8]($0) }
    steps.append(PackedStep(bytes: bytes, savedCount: saved.count))
    byteCount += bytes.count + 64
    unpackedByteCount += step.reduce(0) { $0 + $1.parts.count * Self.partBytes + $1.columns.estimatedBytes }
  }

  /// Removes the oldest step, also when it does not fit into memory.
  /// - Precondition: there is a step.
  mutating func takeFirst() throws -> [StreamOutput] {
    defer { discardFirst() }
    return try step(at: steps.startIndex)
  }

  mutating func discardFirst() {
    _ = steps.popFirst()
    if steps.isEmpty { self = WithheldOutput() }
  }

  mutating func removePartitions(_ keys: [[Scalar]]) {
    guard !steps.isEmpty else { return }
    for key in keys where removedEnds.updateValue(steps.endIndex, forKey: key) == nil {
      byteCount += Self.partBytes
      unpackedByteCount += Self.partBytes
    }
  }

  func save(_ encoder: inout ByteEncoder) throws {
    encoder.add(UInt64(steps.count))
    let removedEnd = removedEnds.values.max() ?? 0
    for index in steps.indices {
      if index < removedEnd { encoder.add(try step(at: index)) } else { encoder.add(try savedStep(at: index)) }
    }
  }

  private static let place = FilePlace("the output of a paused stream")

  private func savedStep(at index: Int) throws -> [UInt8] {
    let step = steps[index]
    guard step.bytes.count < step.savedCount else { return step.bytes }
    return try step.bytes.withUnsafeBytes { try LZ4Block.decompress($0, count: step.savedCount, at: Self.place) }
  }

  private func step(at index: Int) throws -> [StreamOutput] {
    var outputs: [StreamOutput] = try savedStep(at: index).withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: Self.place)
      return try decoder.states()
    }
    for number in outputs.indices { outputs[number].parts.removeAll { index < removedEnds[$0.key] ?? 0 } }
    return outputs
  }
}

extension [Vector] {
  var estimatedBytes: Int { reduce(0) { $0 + 64 + $1.count * ($1.storage == .string ? 40 : 8) } }
}
