// The linker's option `--wrap` leads the calls of the wheel's library here; see futex.c.
#pragma once

long __wrap_syscall(long number, ...);
