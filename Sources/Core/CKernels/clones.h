#pragma once

// A fused multiply-add rounds once, and only some processors have it. Without it all clones give the same bits.
#pragma STDC FP_CONTRACT OFF

/// Compiled several times, for processors with and without wide vectors; the loader takes the best that the machine
/// has. Not under the thread sanitizer, which is not ready yet when the loader asks.
#if defined(__x86_64__) && defined(__linux__) && !__has_feature(thread_sanitizer)
#define WEIR_CLONES __attribute__((target_clones("arch=x86-64-v4", "arch=x86-64-v3", "default")))
/// For kernels that are slower with AVX-512.
#define WEIR_CLONES_256 __attribute__((target_clones("arch=x86-64-v3", "default")))
#else
#define WEIR_CLONES
#define WEIR_CLONES_256
#endif
