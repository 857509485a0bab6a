import WeirHost
import WeirTables

// The language has no tensors. One dimension becomes a vector, and each further one a tuple around it.
extension WireDecoder {
  mutating func tensor(_ code: UInt8, dimensionsMax: Int) throws -> Vector {
    // The kind of tensor, its device and its flags.
    try reader.withBytes(6) { _ in }
    let dimensions = try reader.count()
    guard 1...dimensionsMax ~= dimensions else { throw reader.malformed("a tensor has \(dimensions) dimensions") }
    var sizes: [Int] = []
    for _ in 0..<2 * dimensions { sizes.append(try tensorSize()) }
    let (shape, strides) = (sizes[..<dimensions], sizes[dimensions...])
    _ = try reader.number(Int64.self)
    let values = try elements(code, count: try tensorSize(), scale: 0)
    guard values.storage.isFixedWidth else { throw WireDecoder.unsupported(code) }
    if shape.contains(0) { return values.slice(0, 0) }
    // Doubles cannot overflow, and are exact for the counts that pass.
    let count = shape.reduce(1.0) { $0 * Double($1) }
    let last = zip(shape, strides).reduce(0.0) { $0 + Double($1.0 - 1) * Double($1.1) }
    guard count <= Double(values.count), last < Double(values.count) else {
      throw reader.malformed("the shape of a tensor does not fit its \(values.count) elements")
    }
    return try nested(values, from: 0, shape, strides)
  }

  private func tensorSize() throws -> Int {
    let size = try reader.number(Int64.self)
    guard 0...Int64(Int32.max) ~= size else { throw reader.malformed("a tensor has the size \(size)") }
    return Int(size)
  }

  private func nested(
    _ values: Vector, from start: Int, _ shape: ArraySlice<Int>, _ strides: ArraySlice<Int>
  ) throws -> Vector {
    let (count, stride) = (shape[shape.startIndex], strides[strides.startIndex])
    try reader.reserve(WireDecoder.objectBytes + count * 16)
    guard shape.count > 1 else { return try values.gather((0..<count).map { start + $0 * stride }) }
    var rows: [Vector] = []
    for row in 0..<count {
      rows.append(try nested(values, from: start + row * stride, shape.dropFirst(), strides.dropFirst()))
    }
    return AnyVector(vectors: rows)
  }
}
