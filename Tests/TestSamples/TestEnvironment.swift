import Glibc

/// Runs when the test program is loaded. A session or command that names no data directory then stores nothing, so no
/// test sees the user's data, or that of another test.
@used @section(".init_array")
let keepDataInMemory: @convention(c) () -> Void = { setenv("WEIR_HOME", ":memory:", 1) }
