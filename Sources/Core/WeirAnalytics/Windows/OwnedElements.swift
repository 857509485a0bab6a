/// Uninitialised memory that is freed with its owner.
///
/// A generic struct that stores a value of an associated type must not free memory in a `deinit` of its own. The
/// optimiser of Swift 6.3 leaves that `deinit` out, and destroys only the stored properties.
struct OwnedElements<Element>: ~Copyable {
  let base: UnsafeMutablePointer<Element>

  init(capacity: Int) { base = .allocate(capacity: capacity) }

  deinit { base.deallocate() }
}
