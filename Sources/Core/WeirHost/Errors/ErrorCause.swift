/// The reason of an error, for code that reacts to it. Such code never reads the message, whose wording may change.
///
///     do { try write() } catch let error as KernelError where error.cause == .diskFull { try writeLess() }
///
/// Only errors that some code has to recognise have a cause. An error that is made from another one keeps its cause.
package enum ErrorCause: Sendable, Equatable {
  /// The input changed during the read, as when another process replaces a file. A retry reads the new input.
  case changedInput
  /// A stored file is corrupt or missing.
  case corruption
  /// The disk or the quota has no room for a write.
  case diskFull
  /// The device has failed, as at a bad sector.
  case deviceFailure
  /// A write has failed, but all or some of it may be stored.
  case uncertainOutcome
  /// Another writer has the partition.
  case writeConflict
  /// No leader of a Raft group has confirmed the request. A write may still take effect.
  case noLeader
  /// The brokers have not confirmed messages that were sent to them.
  case brokerOutage
  /// The process lacks a permission of the system, or meets one of its limits, such as the size of a file.
  case systemLimit
  /// Other work has the memory or the file descriptors that are needed.
  case shortage(Shortage)
  /// A spill file cannot be made, written or read.
  case spillFailure
  /// `FileRules` reject the path.
  case forbiddenPath
  /// The loader finds no shared library of that name.
  case missingLibrary
  /// A time-series object does not exist. Clients get a code for each kind.
  case missing(Object)
  /// A time-series object of that name exists already.
  case existing(Object)
  /// A time-series statement violates a rule for which clients know a code.
  case violated(Rule)
  /// A value is not of the type of its time-series column. The type has the number that clients know.
  case unfitValue(typeCode: UInt8)
  /// A number is outside the range of its time-series column.
  case overflowingValue(typeCode: UInt8)
  /// No variable, function or module has the name.
  case unknownName
  /// A subquery names a column of the outer query, and has no row of it.
  case missingOuterRow
  /// The user lacks a privilege.
  case noPrivilege
  /// The user name or the password is incorrect.
  case wrongLogin
  /// Weir does not implement the function or plug-in.
  case notBuilt
  /// The dates of a text file cannot be read without a pattern.
  case unknownDateFormat
  /// A function of the host program has failed. A C program finds its own error by the number, and a Swift program has
  /// it in the `ThrownError`.
  case hostFunction(Int32, ThrownError? = nil)
  /// The setting `warningsAsErrors` has turned a warning into this error.
  case warning
  /// The statement would give a wrong result or lose data. The string is the kind of mistake, such as `lost-rows`.
  case refused(String)

  package enum Object: Sendable {
    case database, table, superTable, column, tag, stream, topic, view, user, function
  }

  /// The requirements of time-series definitions, writes and queries.
  package enum Rule: Sendable {
    case databaseInUse, databaseOption, nameLength, distinctColumns, firstColumn, columnCount, tagCount, typeName
    case typeLength, jsonColumn, singleJSONTag, keyPosition, keyType, alteration, keptTimestamp, keptColumn
    case longerType, unusedByStreams, ownSuperTable, rowSyntax, timestampColumn, timestampValue, timeRange
    case valueLength, deleteCondition, unambiguousColumn, singleGroup, windowAggregate
  }
}

/// An error that a function of a Swift program has thrown.
package final class ThrownError: Sendable, Equatable {
  package let error: any Error

  package init(_ error: any Error) { self.error = error }

  package static func == (left: ThrownError, right: ThrownError) -> Bool { left === right }
}

/// An error that can have a cause.
package protocol CausedError: Error {
  var cause: ErrorCause? { get }
}

extension ErrorCause {
  /// The cause of an error of any type; nil when it has none.
  package static func of(_ error: any Error) -> ErrorCause? { (error as? any CausedError)?.cause }
}
