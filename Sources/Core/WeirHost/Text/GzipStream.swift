import CZlib

/// Compresses or decompresses the gzip format (RFC 1952) with zlib.
package final class GzipStream {
  /// On the heap, because zlib keeps a pointer to it.
  private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
  private let output = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: 128 << 10)
  private let isCompressing: Bool

  /// zlib counts the input of one call in 32 bits.
  private static let inputBytesMax = 1 << 30

  /// - Throws: `.memory` when zlib cannot allocate its state.
  package init(compressing: Bool) throws {
    isCompressing = compressing
    stream.initialize(to: z_stream())
    // A window of 2^15 bytes; adding 16 selects the gzip container.
    let (window, size): (Int32, Int32) = (15 + 16, Int32(MemoryLayout<z_stream>.size))
    let status =
      compressing
      ? deflateInit2_(stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, window, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, size)
      : inflateInit2_(stream, window, ZLIB_VERSION, size)
    guard status == Z_OK else { throw KernelError.memory("there is no memory for zlib") }
  }

  deinit {
    _ = isCompressing ? deflateEnd(stream) : inflateEnd(stream)
    stream.deallocate()
    output.deallocate()
  }

  package static func isCompressed(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool { bytes.starts(with: [0x1F, 0x8B, 8]) }

  /// Compresses more bytes.
  /// - Parameter endsMember: completes the gzip member; the next call begins a new one.
  package func compress(_ bytes: UnsafeRawBufferPointer, endsMember: Bool) -> [UInt8] {
    var (rest, result) = (bytes, [UInt8]())
    repeat {
      let flush = endsMember && rest.count <= GzipStream.inputBytesMax ? Z_FINISH : Z_NO_FLUSH
      result += step(&rest) { deflate(stream, flush) }.output
    } while !rest.isEmpty || stream.pointee.avail_out == 0
    if endsMember { deflateReset(stream) }
    return result
  }

  /// Decompresses all members of a file and passes the result to `sink` in chunks.
  /// - Throws: `.io` when the file is truncated or damaged.
  package func decompress(
    _ bytes: UnsafeRawBufferPointer, path: String, to sink: (UnsafeRawBufferPointer) throws -> Void
  ) throws {
    var rest = bytes
    while true {
      let (status, chunk) = step(&rest) { inflate(stream, Z_NO_FLUSH) }
      try sink(chunk)
      if status == Z_OK { continue }
      guard status == Z_STREAM_END else {
        let reason = stream.pointee.msg.map { String(cString: $0) } ?? "it ends too early"
        throw KernelError(.io, "'\(path)' is a damaged gzip file: \(reason)")
      }
      // Like gzip, accept padding with zeros after the last member.
      if rest.allSatisfy({ $0 == 0 }) { return }
      inflateReset(stream)
    }
  }

  /// Decompresses gzip members, or a stream in zlib's own format, straight into `target`.
  /// - Returns: whether the bytes are whole and fill it exactly.
  package static func decompress(
    _ bytes: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer
  ) throws -> Bool {
    guard let inCount = uInt(exactly: bytes.count), let outCount = uInt(exactly: target.count) else { return false }
    let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    defer { stream.deallocate() }
    stream.initialize(to: z_stream())
    // Adding 32 accepts both containers.
    guard inflateInit2_(stream, 15 + 32, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size)) == Z_OK else {
      throw KernelError.memory("there is no memory for zlib")
    }
    defer { inflateEnd(stream) }
    stream.pointee.next_in = UnsafeMutablePointer(mutating: bytes.baseAddress?.assumingMemoryBound(to: UInt8.self))
    stream.pointee.avail_in = inCount
    // zlib refuses a null pointer, even for no bytes.
    stream.pointee.next_out = target.baseAddress?.assumingMemoryBound(to: UInt8.self) ?? stream.pointee.next_in
    stream.pointee.avail_out = outCount
    while inflate(stream, Z_FINISH) == Z_STREAM_END {
      if stream.pointee.avail_in == 0 { return stream.pointee.avail_out == 0 }
      inflateReset(stream)
    }
    return false
  }

  /// Runs one call of zlib and removes the consumed bytes from `input`. The output is valid until the next step.
  private func step(
    _ input: inout UnsafeRawBufferPointer, _ call: () -> Int32
  ) -> (status: Int32, output: UnsafeRawBufferPointer) {
    let offered = min(input.count, GzipStream.inputBytesMax)
    stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress?.assumingMemoryBound(to: UInt8.self))
    stream.pointee.avail_in = uInt(offered)
    stream.pointee.next_out = output.baseAddress
    stream.pointee.avail_out = uInt(output.count)
    let status = call()
    input = UnsafeRawBufferPointer(rebasing: input.dropFirst(offered - Int(stream.pointee.avail_in)))
    let count = output.count - Int(stream.pointee.avail_out)
    return (status, UnsafeRawBufferPointer(start: output.baseAddress, count: count))
  }
}
