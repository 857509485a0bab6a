import CKernels
import WeirTables

extension StringVector {
  /// Whether a row has the same text as the one before it.
  func repeatsText(at row: Int) -> Bool {
    guard row > 0 else { return false }
    let references = pointer(UInt64.self)
    if references[row] == references[row - 1] { return true }
    let (own, last) = (bytes(at: row), bytes(at: row - 1))
    guard own.count == last.count, own.count > 0, let first = own.baseAddress, let second = last.baseAddress else {
      return false
    }
    return memcmp(first, second, own.count) == 0
  }
}
