extension TemporalShift {
  /// Moves one temporal scalar by a DURATION scalar.
  /// - Returns: nil for other values, for trading days, and where `move` fails or the type does not hold the result.
  package static func moved(_ time: RawCell, by length: RawCell, sign: Int64) -> RawCell? {
    guard let type = ElementType(rawValue: time.kindByte), type.isTemporal,
      length.kindByte == ElementType.duration.rawValue
    else { return nil }
    let (value, packed) = (Int64(bitPattern: time.bits), Int64(bitPattern: length.bits))
    guard value != Cell.nullBits(type), !packed.isNull else { return Cell.null(type).raw }
    let duration: Duration = Duration(packed: packed)
    guard duration.calendar == 0, let moved = try? move(value, type, by: duration, sign: sign),
      moved.magnitude < Cell.nullBits(type).magnitude
    else { return nil }
    return Cell.integer(moved, type).raw
  }

  /// Adds a duration to every element; a single duration is repeated.
  /// - Throws: `.type` when an element does not support its duration.
  package static func moved(_ values: Vector, by durations: [Duration?]) throws -> Vector {
    guard values.rowType.isTemporal else {
      throw KernelError.type("a temporal value is expected, got \(values.type.name)")
    }
    guard durations.count == 1 || durations.count == values.count || values.count == 1 else {
      throw KernelError.shape("\(values.count) values and \(durations.count) durations")
    }
    let count = durations.count == 1 ? values.count : durations.count
    let result = try FixedVector(values.type, count: count)
    let isWide = values.storage == .int64
    for row in 0..<count {
      try Interruption.check(atRow: row)
      let source = values.count == 1 ? 0 : row
      let value = isWide ? values.pointer(Int64.self)[source] : Int64(values.pointer(Int32.self)[source])
      var moved = Int64.null
      if !values.isNull(at: source), let duration = durations[durations.count == 1 ? 0 : row] {
        moved = try move(value, values.type, by: duration)
      }
      if isWide {
        result.pointer(Int64.self)[row] = moved
      } else {
        result.pointer(Int32.self)[row] = Int32(exactly: moved) ?? .null
      }
    }
    return result
  }
}
