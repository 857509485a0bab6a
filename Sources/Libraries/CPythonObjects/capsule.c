// Capsules of Arrow's PyCapsule interface. Their destructor is in C, because Python may call it while an exception is
// pending or the interpreter ends, when no Python callback can run.
#include "weir.h"
#include <stdlib.h>
#include <string.h>

// Weak, so that the library also loads in a process without Python.
extern void *PyCapsule_New(void *pointer, const char *name, void (*destructor)(void *)) __attribute__((weak));
extern void *PyCapsule_GetPointer(void *capsule, const char *name) __attribute__((weak));
extern const char *PyCapsule_GetName(void *capsule) __attribute__((weak));

enum { schema_kind, array_kind, stream_kind, kind_count };

static const char *const names[kind_count] = {"arrow_schema", "arrow_array", "arrow_array_stream"};

typedef union {
  struct ArrowSchema schema;
  struct ArrowArray array;
  struct ArrowArrayStream stream;
} arrow_struct;

static void destroy(void *capsule) {
  const char *name = PyCapsule_GetName(capsule);
  arrow_struct *held = PyCapsule_GetPointer(capsule, name);
  if (name == names[schema_kind] && held->schema.release) held->schema.release(&held->schema);
  if (name == names[array_kind] && held->array.release) held->array.release(&held->array);
  if (name == names[stream_kind] && held->stream.release) held->stream.release(&held->stream);
  free(held);
}

void *weir_new_capsule(const char *name) {
  for (int kind = 0; PyCapsule_New && kind < kind_count; kind++) {
    if (strcmp(name, names[kind]) != 0) continue;
    arrow_struct *held = calloc(1, sizeof *held);
    void *capsule = held ? PyCapsule_New(held, names[kind], destroy) : NULL;
    if (!capsule) free(held);
    return capsule;
  }
  return NULL;
}
