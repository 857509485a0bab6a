#define _GNU_SOURCE
#include "CKernels.h"
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>
#if defined(__GLIBC__)
#include <malloc.h>
#endif

void weir_keep_freed_memory(size_t bytes_max) {
#if defined(__GLIBC__)
  mallopt(M_MMAP_MAX, 0);
  mallopt(M_TRIM_THRESHOLD, bytes_max > 0x7fffffff ? 0x7fffffff : (int)bytes_max);
  mallopt(M_TOP_PAD, bytes_max / 4 < 64 << 20 ? (int)(bytes_max / 4) : 64 << 20);
#else
  (void)bytes_max;
#endif
}

void weir_limit_arenas(int count) {
#if defined(__GLIBC__)
  mallopt(M_ARENA_MAX, count);
#else
  (void)count;
#endif
}

size_t weir_freed_bytes(void) {
#if defined(__GLIBC__) && __GLIBC_MINOR__ >= 33
  return mallinfo2().fordblks;
#else
  return 0;
#endif
}

void weir_give_back_freed_memory(void) {
#if defined(__GLIBC__)
  malloc_trim(0);
#endif
}

static const size_t huge_page = 2 << 20;

/// Address space at a multiple of `huge_page`.
static char *map_aligned(size_t bytes, int protection) {
  char *room = mmap(NULL, bytes + huge_page, protection, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (room == MAP_FAILED) return NULL;
  size_t before = -(uintptr_t)room & (huge_page - 1);
  if (before > 0) munmap(room, before);
  munmap(room + before + bytes, huge_page - before);
  return room + before;
}

static void *map_huge(size_t bytes, int protection) {
  char *base = map_aligned(bytes, protection);
#if defined(MADV_HUGEPAGE)
  if (base) madvise(base, bytes, MADV_HUGEPAGE);
#endif
  return base;
}

void *weir_map_huge_pages(size_t bytes) { return map_huge(bytes, PROT_READ | PROT_WRITE); }

void *weir_reserve_pages(size_t bytes) { return map_huge(bytes, PROT_NONE); }

int weir_commit_pages(void *start, size_t bytes) { return mprotect(start, bytes, PROT_READ | PROT_WRITE) == 0; }

void weir_populate_pages(void *start, size_t bytes) {
#if defined(MADV_POPULATE_WRITE)
  const uintptr_t page = (uintptr_t)getpagesize(), first = ((uintptr_t)start + page - 1) & ~(page - 1);
  const uintptr_t end = ((uintptr_t)start + bytes) & ~(page - 1);
  // A failure, as on an older system, leaves the pages to their faults.
  if (end > first) madvise((void *)first, end - first, MADV_POPULATE_WRITE);
#else
  (void)start, (void)bytes;
#endif
}

void weir_unmap_pages(void *base, size_t bytes) { munmap(base, bytes); }

void *weir_grow_pages(void *base, size_t bytes, size_t larger) {
#if defined(__linux__)
  char *room = map_aligned(larger, PROT_NONE);
  if (!room) return NULL;
  void *moved = mremap(base, bytes, larger, MREMAP_MAYMOVE | MREMAP_FIXED, room);
  // After a failure the room may be another thread's already: it stays, without memory.
  if (moved != MAP_FAILED) return moved;
#else
  (void)base, (void)bytes, (void)larger;
#endif
  return NULL;
}
