import WeirAnalytics
import WeirHost
import WeirRuntime

/// An error with the status, the code and the wording of Tablestore's reference. Clients choose retries by the code.
package struct TablestoreError: Error, CustomStringConvertible {
  /// The status of HTTP.
  package let status: Int
  package let code: String
  let message: String

  package init(_ status: Int, _ code: String, _ message: String) {
    self.status = status
    self.code = code
    self.message = message
  }

  /// Translates an error of a wide table.
  package init(_ error: any Error) {
    if let own = error as? TablestoreError {
      self = own
      return
    }
    let failure = ScriptError(error, at: .none)
    switch failure.kind {
    case .value, .range: self = .invalid(failure.text)
    case .name: self = .missingTable
    case .immutable: self.init(403, "OTSNoPermissionAccess", failure.text)
    case .interrupted: self.init(503, "OTSServerUnavailable", failure.text)
    default: self.init(500, "OTSInternalServerError", failure.text)
    }
  }

  package var description: String { "\(code): \(message)" }

  /// The message `Error`.
  package var encoded: [UInt8] {
    var error = ProtobufWriter()
    error.add(1, text: code)
    error.add(2, text: message)
    return error.bytes
  }

  package static func invalid(_ message: String) -> Self { Self(400, "OTSParameterInvalid", message) }
  package static func notBuilt(_ feature: String) -> Self { invalid("Weir does not implement \(feature).") }
  static func invalidKey(_ message: String) -> Self { Self(400, "OTSInvalidPK", message) }
  static func denied(_ message: String) -> Self { Self(403, "OTSAuthFailed", message) }

  static let missingTable = TablestoreError(404, "OTSObjectNotExist", "Requested table does not exist.")
  static let existingTable = TablestoreError(409, "OTSObjectAlreadyExist", "Requested table already exists.")
  static let failedCondition = TablestoreError(403, "OTSConditionCheckFail", "Condition check failed.")
  static let trimmed = TablestoreError(
    404, "OTSTrimmedDataAccess", "Requested stream data is already trimmed or does not exist.")
}
