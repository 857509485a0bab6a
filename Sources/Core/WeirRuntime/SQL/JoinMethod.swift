import WeirSyntax

/// The join methods. The raw value is the name of the function.
package enum JoinMethod: String, CaseIterable, Sendable {
  case equal = "ej"
  case sortedEqual = "sej"
  case left = "lj"
  case leftFirst = "lsj"
  case right = "rj"
  case full = "fj"
  case asof = "aj"
  case window = "wj"
  case prevailingWindow = "pwj"
  case cross = "cj"
  case prefix = "pj"

  /// Nil for a join of time-series tables.
  package init?(_ kind: JoinKind) {
    switch kind {
    case .inner: self = .equal
    case .left: self = .left
    case .leftSemi: self = .leftFirst
    case .right: self = .right
    case .full: self = .full
    case .cross: self = .cross
    default: return nil
    }
  }

  /// Takes a window and aggregates behind the tables.
  package var hasWindow: Bool { self == .window || self == .prevailingWindow }

  /// The parameters of the function, in order.
  package var parameters: [String] {
    switch self {
    case .cross: ["leftTable", "rightTable"]
    case .window, .prevailingWindow: ["leftTable", "rightTable", "window", "aggs", "matchingCols", "rightMatchingCols"]
    case .asof, .prefix: ["leftTable", "rightTable", "matchingCols", "rightMatchingCols"]
    default: ["leftTable", "rightTable", "matchingCols", "rightMatchingCols", "leftFilter", "rightFilter"]
    }
  }
}
