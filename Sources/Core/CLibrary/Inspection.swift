#if !canImport(Darwin)
  /// Swift imports no variadic function. Linux passes these arguments like fixed ones.
  @_silgen_name("prctl")
  private func controlProcess(_ option: Int32, _ value: UInt, _: UInt, _: UInt, _: UInt) -> Int32
#endif

/// Keeps the other processes of this user from reading the memory of this one. Darwin does that by default.
/// - Returns: 0, or -1 with `errno`.
package func forbidInspection() -> Int32 {
  #if canImport(Darwin)
    return 0
  #else
    // `PR_SET_DUMPABLE`
    return controlProcess(4, 0, 0, 0, 0)
  #endif
}
