// Locks of Swift's runtime that also work in a forked process.
//
// `Synchronization.Mutex` and the initialisation of global variables use priority-inheritance futexes, which hold the
// ID of their owner. The runtime caches that ID for each thread, so after a fork the child's first thread still has its
// parent's. The kernel then rejects each contended lock: a mutex traps, and an initialisation tries again for ever.
// The library of the wheel therefore runs these operations on plain futexes, for which the owner does not matter.
//
// The runtime takes a free lock by changing 0 to its ID, and frees it by changing its ID to 0. It makes a system call
// only if that fails, so the bit FUTEX_WAITERS sends the owner to `unlock`.
#include "CPlainFutex.h"

#include <errno.h>
#include <linux/futex.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/syscall.h>

long __real_syscall(long number, ...);

// Other threads may still sleep on a lock that is taken here, so it keeps the bit.
static long try_lock(_Atomic(uint32_t) *word) {
  uint32_t unlocked = 0;
  if (atomic_compare_exchange_strong(word, &unlocked, FUTEX_WAITERS)) return 0;
  errno = EAGAIN;
  return -1;
}

static long lock(_Atomic(uint32_t) *word) {
  uint32_t earlier;
  while ((earlier = atomic_fetch_or(word, FUTEX_WAITERS)) != 0) {
    // The loop also covers the failures of the wait, which are a changed word and a signal.
    __real_syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, earlier | FUTEX_WAITERS, NULL);
  }
  return 0;
}

static long unlock(_Atomic(uint32_t) *word) {
  atomic_store(word, 0);
  __real_syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, 1);
  return 0;
}

long __wrap_syscall(long number, ...) {
  // A system call has at most six arguments, and the C library's `syscall` always passes on six.
  long arguments[6];
  va_list list;
  va_start(list, number);
  for (int index = 0; index < 6; index++) arguments[index] = va_arg(list, long);
  va_end(list);
  if (number == SYS_futex) {
    _Atomic(uint32_t) *word = (_Atomic(uint32_t) *)arguments[0];
    switch ((int)arguments[1] & FUTEX_CMD_MASK) {
      case FUTEX_LOCK_PI: return lock(word);
      case FUTEX_TRYLOCK_PI: return try_lock(word);
      case FUTEX_UNLOCK_PI: return unlock(word);
    }
  }
  return __real_syscall(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
}
