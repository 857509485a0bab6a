import WeirAnalytics
import WeirTables

/// Appends the cells of a file to a column of numbers, truth values or timestamps, straight from their bytes.
///
/// It takes only cells in the usual form that the column holds without a loss. `SeriesColumn.fittingChecked` defines
/// the result, and gets all other cells.
///
///     if try lane?.append(file.bytes(at: cell)) != true { … }
final class CellLane {
  let vector: FixedVector
  private let form: ValueForm
  private let storage: Storage
  private let clock: SeriesClock
  private let isKey: Bool
  /// The integers or ticks that both the column and the type of the vector hold.
  private let range: ClosedRange<Int64>

  /// - Parameter isKey: whether it is the first column of its table.
  /// - Returns: nil for a column of another type.
  init?(_ vector: Vector, of column: SeriesColumn, isKey: Bool, _ clock: SeriesClock) {
    guard Shortcut.largeKernels.isOn, vector.storage.width <= 8, let fixed = vector as? FixedVector else { return nil }
    let limit: Int64 = Int64.max >> Int64(64 - 8 * vector.storage.width)
    switch column.type.kind {
    case .timestamp: range = 0...clock.precision.ticksMax
    case .bool, .float, .double: range = 0...1
    default:
      guard let own = column.type.integers else { return nil }
      range = max(Int64(clamping: own.lowerBound), -limit)...min(Int64(clamping: own.upperBound), limit)
    }
    self.vector = fixed
    self.clock = clock
    self.isKey = isKey
    form = column.type.form
    storage = vector.storage
  }

  /// - Parameter bytes: as `ValueRecords.bytes` returns them.
  /// - Returns: false, with nothing appended, for a cell that it does not take.
  func append(_ bytes: TextBytes?) throws -> Bool {
    guard let bytes else { return false }
    guard let start = bytes.baseAddress, !bytes.isEmpty else {
      if !isKey { try vector.append(.null(vector.type)) }
      return !isKey
    }
    if case .real = form {
      let scanned = NumberScan.powersOfTen.withUnsafeBufferPointer {
        $0.baseAddress.flatMap { NumberScan.double(start, $0) }
      }
      guard let (number, end) = scanned, end == start + bytes.count else { return false }
      let target: UnsafeMutableRawPointer = try vector.extend(1)
      if storage == .float {
        target.storeBytes(of: Float(number), as: Float.self)
      } else {
        target.storeBytes(of: number, as: Double.self)
      }
      return true
    }
    guard let number = integer(bytes, start), range.contains(number) else { return false }
    let target: UnsafeMutableRawPointer = try vector.extend(1)
    switch storage {
    case .int8: target.storeBytes(of: Int8(truncatingIfNeeded: number), as: Int8.self)
    case .int16: target.storeBytes(of: Int16(truncatingIfNeeded: number), as: Int16.self)
    case .int32: target.storeBytes(of: Int32(truncatingIfNeeded: number), as: Int32.self)
    default: target.storeBytes(of: form == .time ? clock.precision.stored(number) : number, as: Int64.self)
    }
    return true
  }

  private func integer(_ bytes: TextBytes, _ start: UnsafePointer<UInt8>) -> Int64? {
    if let (number, end) = NumberScan.integer(start), end == start + bytes.count { return number }
    switch form {
    case .boolean: return bytes.elementsEqual("true".utf8) ? 1 : bytes.elementsEqual("false".utf8) ? 0 : nil
    case .time: return clock.exactTicks(ofDate: bytes)
    default: return nil
    }
  }
}

extension SeriesClock {
  /// The ticks of a timestamp that begins with a date, and has no digits that are finer than a tick; otherwise nil.
  func exactTicks(ofDate bytes: TextBytes) -> Int64? {
    guard bytes.count >= 10, bytes[4] == UInt8(ascii: "-"), !precision.dropsDigits(of: bytes) else { return nil }
    return ticks(ofText: bytes)
  }
}
