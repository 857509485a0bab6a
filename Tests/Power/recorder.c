/* A preloaded library that appends the writes, syncs and directory changes of a process to the file $POWER_TRACE.
   `recording.py` reads the events. A sync is only recorded: the tests build the states of the disk themselves. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int trace = -1;
/* Stores into shared memory make no call, so each such window is compared with a copy. */
static struct window { char *start, *copy; size_t size; int64_t inode, offset; } windows[256];

__attribute__((constructor)) static void begin(void) {
  trace = syscall(SYS_openat, AT_FDCWD, getenv("POWER_TRACE"), O_WRONLY | O_APPEND | O_CLOEXEC, 0);
}
static void note(int kind, int64_t inode, int64_t number, const void *a, size_t as, const void *b, size_t bs) {
  int64_t head[] = {kind, inode, number, as + bs};
  struct iovec parts[] = {{head, sizeof head}, {(void *)a, as}, {(void *)b, bs}};
  syscall(SYS_writev, trace, parts, 3);
}
static int64_t inode_of(int file) { struct stat s; return fstat(file, &s) ? 0 : s.st_ino; }
static void compare(void) {
  for (struct window *w = windows; w < windows + 256; w++)
    for (size_t at = 0; w->start && at < w->size; at += 4096) {
      size_t size = w->size - at < 4096 ? w->size - at : 4096;
      if (!memcmp(w->start + at, w->copy + at, size)) continue;
      for (size_t i = at; i < at + size; i += 8) *(int64_t *)(w->copy + i) = *(volatile int64_t *)(w->start + i);
      note('W', w->inode, w->offset + at, w->copy + at, size, 0, 0);
    }
}
static void truncated(int file, int64_t size) {
  note('T', inode_of(file), size, 0, 0, 0, 0);
  for (struct window *w = windows; w < windows + 256; w++)
    if (w->start && w->inode == inode_of(file) && w->offset + (int64_t)w->size > size)
      w->size = size > w->offset ? size - w->offset : 0;
}
#define RECORD(call, ...) \
  pthread_mutex_lock(&lock); compare(); long result = call; int code = errno; \
  if (result >= 0) { __VA_ARGS__; } \
  pthread_mutex_unlock(&lock); errno = code; return result
#define NAME(path) path, strlen(path) + 1

int open(const char *path, int flags, ...) {
  va_list rest; va_start(rest, flags); int mode = va_arg(rest, int); va_end(rest);
  if (!(flags & (O_CREAT | O_TRUNC))) return syscall(SYS_openat, AT_FDCWD, path, flags, mode);
  RECORD(syscall(SYS_openat, AT_FDCWD, path, flags, mode),
         note('C', inode_of(result), 0, NAME(path), 0, 0);
         if (flags & O_TRUNC) truncated(result, 0));
}
ssize_t pwrite(int file, const void *bytes, size_t size, off_t at) {
  RECORD(syscall(SYS_pwrite64, file, bytes, size, at), note('W', inode_of(file), at, bytes, result, 0, 0));
}
int ftruncate(int file, off_t size) { RECORD(syscall(SYS_ftruncate, file, size), truncated(file, size)); }
/* The pause lets other threads write between two syncs, as a real disk does. */
int fsync(int file) { usleep(200); RECORD(0, note('S', inode_of(file), 0, 0, 0, 0, 0)); }
int fdatasync(int file) { return fsync(file); }
int syncfs(int file) { RECORD(0, note('F', 0, 0, 0, 0, 0, 0)); }
int mkdir(const char *path, mode_t mode) {
  struct stat s;
  RECORD(syscall(SYS_mkdirat, AT_FDCWD, path, mode), stat(path, &s); note('M', s.st_ino, 0, NAME(path), 0, 0));
}
int rename(const char *from, const char *to) {
  RECORD(syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0), note('R', 0, 0, NAME(from), NAME(to)));
}
int unlink(const char *path) { RECORD(syscall(SYS_unlinkat, AT_FDCWD, path, 0), note('U', 0, 0, NAME(path), 0, 0)); }
int rmdir(const char *path) {
  RECORD(syscall(SYS_unlinkat, AT_FDCWD, path, AT_REMOVEDIR), note('U', 0, 0, NAME(path), 0, 0));
}
void *mmap(void *hint, size_t size, int access, int flags, int file, off_t offset) {
  char *start = (char *)syscall(SYS_mmap, hint, size, access, flags, file, offset);
  if (start == MAP_FAILED || file < 0 || !(flags & MAP_SHARED) || !(access & PROT_WRITE)) return start;
  pthread_mutex_lock(&lock);
  struct window *w = windows;
  while (w->start) w++;
  *w = (struct window){start, memcpy(malloc(size), start, size), size, inode_of(file), offset};
  pthread_mutex_unlock(&lock);
  return start;
}
int munmap(void *start, size_t size) {
  for (struct window *w = windows; w < windows + 256; w++)
    if (w->start == start) { RECORD(syscall(SYS_munmap, start, size), free(w->copy); w->start = 0); }
  return syscall(SYS_munmap, start, size);
}
/* An answer leaves the process after all the stores that it stands for. */
static void settle(void) { pthread_mutex_lock(&lock); compare(); pthread_mutex_unlock(&lock); }
ssize_t writev(int file, const struct iovec *parts, int count) {
  settle();
  return syscall(SYS_writev, file, parts, count);
}
ssize_t write(int file, const void *bytes, size_t size) {
  if (size > 8) settle();
  return syscall(SYS_write, file, bytes, size);
}
