import WeirHost
import WeirRuntime

/// An error or a warning of a job, in one line: file, location, kind, reason.
package struct DataxError: Error, CustomStringConvertible {
  /// Messages show the name with a capital first letter, such as `MissingParameter`.
  enum Kind: String {
    case badJson, unknownPlugin, missingParameter, emptyParameter, badParameter, unsupported
    case timeRangeMissing, timeRangeConflict, badTime, emptyTimeRange, unsupportedMode
    case dataTableMissing, streamDisabled, statusTableMismatch, filesExist, columnCount, readOnly
    case readFailed, writeFailed, badValue
    case startTooOld, endTooRecent, changesExpired, speedMissing, columnIgnored, unknownParameter, writerReplaced
    case writerUnknown, dirtyRecords, errorLimit, missingNumbers

    var name: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }

    /// Whether DataX refuses a job with this warning.
    var isRefusedByDataX: Bool {
      [.startTooOld, .endTooRecent, .changesExpired, .speedMissing, .writerUnknown].contains(self)
    }
  }

  let kind: Kind
  /// The file, and a path in its JSON or a line and column.
  let location: String
  let reason: String

  package var description: String { Self.oneLine("\(location): \(kind.name): \(reason)") }
  var warningText: String { Self.oneLine("\(kind.name): \(location): \(reason)") }

  private static func oneLine(_ text: String) -> String {
    text.unicodeScalars.map { $0.value < 32 ? $0.escaped(asASCII: true) : String($0) }.joined()
  }
}

extension JobNode {
  func error(_ kind: DataxError.Kind, _ reason: String) -> DataxError {
    DataxError(kind: kind, location: path.isEmpty ? file : "\(file): \(path)", reason: reason)
  }

  /// A warning about the members of this object that are not among `known`; none when there are no such members.
  /// - Parameters:
  ///   - owner: the plugin or the part of the job that this object describes.
  ///   - known: names between blanks, of keys that are followed or have no effect on results.
  func unknownKeys(of owner: String, known: String) -> [DataxError] {
    let words = known.split(whereSeparator: \.isWhitespace)
    let unknown = names.filter { !words.contains($0[...]) && !self[$0].json.isNull }.map { "`\($0)`" }
    return unknown.isEmpty ? [] : [error(.unknownParameter, "\(owner) ignores \(unknown.joined(separator: ", "))")]
  }

  /// Runs `body`, and gives errors of the disk or a database this location and a kind.
  @inline(__always)
  func reporting<Value>(as kind: DataxError.Kind, _ body: () throws -> Value) throws -> Value {
    do { return try body() } catch { throw located(error, as: kind) }
  }

  private func located(_ error: any Error, as kind: DataxError.Kind) -> any Error {
    if error is DataxError || (error as? KernelError)?.kind == .interrupted { return error }
    return self.error(kind, (error as? TablestoreError)?.description ?? ScriptError(error, at: .none).text)
  }
}
