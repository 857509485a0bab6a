import CWeir
import Synchronization
import WeirHost

/// The functions of DuckDB's C API that some columns of Parquet files need. The library is loaded at the first use.
package final class DuckDBLibrary: Sendable {
  typealias Handle = OpaquePointer?
  typealias Out = UnsafeMutablePointer<Handle>
  typealias Text = UnsafePointer<CChar>?
  typealias Rows = UnsafeMutablePointer<weir_duckdb_result>
  typealias Destructor = @convention(c) (Out) -> Void

  // Functions that return `Int32` give 0 for success. `toSchema` and `toArray` give an error, or nil.
  let open: @convention(c) (Text, Out) -> Int32
  let connect: @convention(c) (Handle, Out) -> Int32
  let prepare: @convention(c) (Handle, Text, Out) -> Int32
  let prepareError: @convention(c) (Handle) -> Text
  let execute: @convention(c) (Handle, Rows) -> Int32
  let executeStreaming: @convention(c) (Handle, Rows) -> Int32
  let resultError: @convention(c) (Rows) -> Text
  let columnCount: @convention(c) (Rows) -> Int
  let columnName: @convention(c) (Rows, Int) -> Text
  let columnType: @convention(c) (Rows, Int) -> Handle
  let arrowOptions: @convention(c) (Rows) -> Handle
  let fetchChunk: @convention(c) (weir_duckdb_result) -> Handle
  let toSchema: @convention(c) (Handle, Out, UnsafePointer<Text>, Int, UnsafeMutablePointer<ArrowSchema>) -> Handle
  let toArray: @convention(c) (Handle, Handle, UnsafeMutablePointer<ArrowArray>) -> Handle
  let errorMessage: @convention(c) (Handle) -> Text
  let destroyResult: @convention(c) (Rows) -> Void
  let close, disconnect, destroyStatement, destroyType, destroyOptions, destroyChunk, destroyError: Destructor

  private init(_ path: String) throws {
    let library = try DynamicLibrary(path)
    func load<Function>(_ name: String) throws -> Function {
      guard let address = library.symbol("duckdb_" + name) else {
        throw KernelError(.io, "\(path) is not DuckDB 1.4 or newer: it lacks duckdb_\(name)")
      }
      return unsafeBitCast(address, to: Function.self)
    }
    open = try load("open")
    connect = try load("connect")
    prepare = try load("prepare")
    prepareError = try load("prepare_error")
    execute = try load("execute_prepared")
    executeStreaming = try load("execute_prepared_streaming")
    resultError = try load("result_error")
    columnCount = try load("column_count")
    columnName = try load("column_name")
    columnType = try load("column_logical_type")
    arrowOptions = try load("result_get_arrow_options")
    fetchChunk = try load("fetch_chunk")
    toSchema = try load("to_arrow_schema")
    toArray = try load("data_chunk_to_arrow")
    errorMessage = try load("error_data_message")
    destroyResult = try load("destroy_result")
    close = try load("close")
    disconnect = try load("disconnect")
    destroyStatement = try load("destroy_prepare")
    destroyType = try load("destroy_logical_type")
    destroyOptions = try load("destroy_arrow_options")
    destroyChunk = try load("destroy_data_chunk")
    destroyError = try load("destroy_error_data")
  }

  private static let loaded = Mutex<DuckDBLibrary?>(nil)

  /// Gives the path of the host program's DuckDB, such as the `_duckdb` module of Python.
  package static let locator = Mutex<Callback<Void, String?>?>(nil)

  /// The library in `$WEIR_DUCKDB`, else that of the host program, else `libduckdb.so`.
  /// - Throws: `.unsupported` when none can be loaded. The text has advice, and follows a subject.
  package static func shared() throws -> DuckDBLibrary {
    if let library = loaded.withLock({ $0 }) { return library }
    let named = SystemProcess.environment("WEIR_DUCKDB").flatMap { $0.isEmpty ? nil : $0 }
    var reasons = DynamicLibrary.isSupported ? [] : ["this statically linked `weir` cannot load one"]
    let candidates = [{ named }, { locator.withLock { $0 }?() }, { systemName }]
    for candidate in candidates where DynamicLibrary.isSupported {
      guard let path = candidate() else { continue }
      do {
        let library = try DuckDBLibrary(path)
        loaded.withLock { $0 = library }
        return library
      } catch let error as KernelError {
        if path != systemName || error.cause != .missingLibrary { reasons.append(error.text) }
      }
    }
    let otherWay = DynamicLibrary.isSupported ? ", or set WEIR_DUCKDB to the path of \(systemName)" : ""
    throw KernelError(
      .unsupported,
      "needs DuckDB's library" + (reasons.isEmpty ? "" : " (\(reasons.joined(separator: "; ")))")
        + ": install the wheel of `scripts/wheel`, then run `pip install 'weirdb[parquet]'` and use that `weir`"
        + otherWay)
  }

  private static let systemName = "libduckdb.so"
}
