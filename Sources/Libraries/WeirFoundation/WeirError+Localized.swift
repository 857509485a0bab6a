import Weir

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// `localizedDescription` is the complete message, as `description` is.
extension WeirError: LocalizedError {
  public var errorDescription: String? { description }
}
