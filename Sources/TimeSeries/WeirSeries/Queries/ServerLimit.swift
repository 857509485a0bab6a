import WeirHost
import WeirRuntime
import WeirSyntax

/// A limit of TDengine's server that Weir has only under the setting `portable`.
///
/// The limits declared here are found while a statement runs. `WeirPortability` checks all others beforehand.
package struct ServerLimit: Sendable {
  package let name: String
  /// The limit, as a sentence without a full stop.
  package let text: String

  package init(_ name: String, _ text: String) {
    self.name = name
    self.text = text
  }

  package func refusal(at span: SourceSpan) -> ScriptError {
    ScriptError(.unsupported, "TDengine refuses this (rule \(name)): \(text)", at: span, cause: cause)
  }

  private var cause: ErrorCause? {
    switch name {
    case "expired-row": .violated(.timeRange)
    case "ungrouped-column": .violated(.singleGroup)
    case "ambiguous-column": .violated(.unambiguousColumn)
    case "keep", "database-option": .violated(.databaseOption)
    case "name-length", "name-letters": .violated(.nameLength)
    case "super-table-change", "stable-word": .violated(.alteration)
    case "json-tag": .violated(.singleJSONTag)
    default: nil
    }
  }

  package static let equalTimestamps = Self(
    "equal-timestamps",
    "functions such as `diff` and `csum` take one row for each timestamp: add `partition by tbname`")

  package static let streamTarget = Self(
    "stream-target", "the target of a stream of the newer form has the names and types of its query")

  // Source: "Operations and Limits" in TDengine 3.4's manual on streams.
  package static let streamTag = Self(
    "stream-tag", "a tag is not set while a stream of the newer form is partitioned by it")

  // Source: "Data Ingestion" in TDengine's manual.
  package static let expiredRow = Self("expired-row", "a new row is no older than the `keep` of its database")
}
