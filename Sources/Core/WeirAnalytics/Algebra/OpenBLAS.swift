import WeirHost
import WeirTables

/// The system's OpenBLAS, which is loaded when the first large matrix needs it.
///
///     if let product = OpenBLAS.library(for: left)?.product(left, right, threads) { return product }
///
/// Each call of the library runs on one thread, and products are split into tiles by their shape alone, so no result
/// depends on the number of threads.
final class OpenBLAS: Sendable {
  /// The number of rows and columns from which a matrix counts as large.
  static let sideMin: Int = 128

  /// An argument of a Fortran routine, which takes each by reference.
  enum Argument {
    case letter(Unicode.Scalar)
    case integer(Int)
    case number(Double)
    case address(UnsafeRawPointer?)
  }

  enum Routine: String, CaseIterable { case dgemm, dgetrf, dtrsm, dpotrf, dgeqrf, dorgqr, dsyevd, dgesdd }

  /// The addresses of the routines.
  private let routines: [Routine: UInt]
  private static let shared = OpenBLAS()

  /// Returns the library if it is installed and pays for matrices of this smallest extent and number of elements.
  static func library(forSide side: Int, elements: Int) -> OpenBLAS? {
    // Sizes and workspaces are counted in 32 bits. Under a limit of the address space, the library may retry an
    // allocation for ever.
    guard side >= sideMin, elements < 1 << 28, Shortcut.largeKernels.isOn, !AbandonableCall.isSimulated,
      AddressSpace.freeBytes == .max
    else { return nil }
    return shared
  }

  static func library(for matrix: DenseMatrix) -> OpenBLAS? {
    library(forSide: min(matrix.rows, matrix.columns), elements: matrix.values.count)
  }

  private init?() {
    let name: String = SystemProcess.environment("WEIR_OPENBLAS") ?? "libopenblas.so.0"
    guard !name.isEmpty, DynamicLibrary.isSupported else { return nil }
    // The library is optional. Its threads inherit the blocked signals of the thread that loads it.
    let loaded = StopFlag.watching(nil) { AbandonableCall.run { Result { try DynamicLibrary(name) } } }
    guard case .success(let library)? = loaded, let threading = library.symbol("openblas_get_parallel"),
      let setThreads = library.symbol("openblas_set_num_threads"),
      // Only the build for POSIX threads is both thread-safe and limited to one thread for all callers.
      unsafeBitCast(threading, to: (@convention(c) () -> Int32).self)() == 1
    else { return nil }
    var routines: [Routine: UInt] = [:]
    for routine in Routine.allCases {
      guard let address = library.symbol(routine.rawValue + "_") else { return nil }
      routines[routine] = UInt(bitPattern: address)
    }
    self.routines = routines
    unsafeBitCast(setThreads, to: (@convention(c) (Int32) -> Void).self)(1)
  }

  /// Calls a routine. The unused words after its arguments are 1, which is the hidden length of each letter.
  @inline(never)
  func call(_ routine: Routine, _ arguments: [Argument]) {
    typealias Entry = @convention(c) (Int, Int, Int, Int, Int, Int, Int, Int, Int, Int, Int, Int, Int, Int, Int) -> Void
    let scalars = UnsafeMutableRawPointer.allocate(byteCount: 8 * arguments.count, alignment: 8)
    defer { scalars.deallocate() }
    var w = [Int](repeating: 1, count: 15)
    for (index, argument) in arguments.enumerated() {
      let slot: UnsafeMutableRawPointer = scalars + 8 * index
      w[index] = Int(bitPattern: slot)
      switch argument {
      case .letter(let letter): slot.storeBytes(of: UInt8(ascii: letter), as: UInt8.self)
      case .integer(let value): slot.storeBytes(of: Int32(value), as: Int32.self)
      case .number(let value): slot.storeBytes(of: value, as: Double.self)
      case .address(let address): w[index] = Int(bitPattern: address)
      }
    }
    guard let address = routines[routine] else { preconditionFailure("all routines are loaded") }
    let entry = unsafeBitCast(address, to: Entry.self)
    Self.callers.withLock {
      while Self.callerCount == Self.callersMax { Self.callers.wait() }
      Self.callerCount += 1
    }
    entry(w[0], w[1], w[2], w[3], w[4], w[5], w[6], w[7], w[8], w[9], w[10], w[11], w[12], w[13], w[14])
    Self.callers.withLock {
      Self.callerCount -= 1
      Self.callers.wakeAll()
    }
  }

  /// The library has a fixed number of buffers, at least 50, and ends the process when it needs more.
  private static let callersMax: Int = 24
  private static let callers = Monitor()
  /// Guarded by `callers`.
  nonisolated(unsafe) private static var callerCount: Int = 0

  /// Returns `left * right`. Without `right`, returns `left' * left`, of which only the lower triangle is complete.
  func product(_ left: DenseMatrix, _ right: DenseMatrix?, _ threads: any Threads) -> DenseMatrix {
    let isGram: Bool = right == nil
    let other: DenseMatrix = right ?? left
    let rows: Int = isGram ? left.columns : left.rows
    let inner: Int = other.rows
    // A step is short enough to notice an interruption.
    let side: Int = min(rows, other.columns) > 1024 ? 512 : isGram ? 128 : 256
    let depth: Int = 1024
    let tilesDown: Int = (rows + side - 1) / side
    var result = DenseMatrix(zeros: rows, other.columns)
    func multiply(_ x: UnsafePointer<Double>, _ y: UnsafePointer<Double>, _ target: UnsafeMutablePointer<Double>) {
      threads.perform(count: tilesDown * ((other.columns + side - 1) / side)) { tile in
        let row: Int = tile % tilesDown * side
        let column: Int = tile / tilesDown * side
        guard !isGram || row >= column else { return }
        for step in stride(from: 0, to: inner, by: depth) where !StopFlag.isRaised {
          let first: Int = isGram ? row * inner + step : step * rows + row
          let second: Int = column * inner + step
          let corner: Int = column * rows + row
          let arguments: [Argument] = [
            .letter(isGram ? "T" : "N"), .letter("N"), .integer(min(side, rows - row)),
            .integer(min(side, other.columns - column)), .integer(min(depth, inner - step)), .number(1),
            .address(x.advanced(by: first)), .integer(left.rows), .address(y.advanced(by: second)), .integer(inner),
            .number(1), .address(target.advanced(by: corner)), .integer(rows),
          ]
          call(.dgemm, arguments)
        }
      }
    }
    multiply(left.values, other.values, &result.values)
    return result
  }
}
