#define _GNU_SOURCE
#include "CKernels.h"
#include <pthread.h>

static _Thread_local bool is_known = false;
static _Thread_local uintptr_t lowest_address = 0;
static _Thread_local size_t stack_size = 0;

_Thread_local uintptr_t weir_release_limit = UINTPTR_MAX;

#if defined(__APPLE__)
static void find_bounds(void) {
  is_known = true;
  stack_size = pthread_get_stacksize_np(pthread_self());
  lowest_address = (uintptr_t)pthread_get_stackaddr_np(pthread_self()) - stack_size;
}
#else
static void find_bounds(void) {
  is_known = true;
  pthread_attr_t attributes;
  if (pthread_getattr_np(pthread_self(), &attributes) != 0) return;
  void *base = 0;
  size_t size = 0;
  if (pthread_attr_getstack(&attributes, &base, &size) == 0) {
    lowest_address = (uintptr_t)base;
    stack_size = size;
  }
  pthread_attr_destroy(&attributes);
}
#endif

uintptr_t weir_stack_lowest_address(void) {
  if (!is_known) find_bounds();
  return lowest_address;
}

size_t weir_stack_size(void) {
  if (!is_known) find_bounds();
  return stack_size;
}
