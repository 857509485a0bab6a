// The two steps of a small statement as built-in functions of Python: its run, and the rows of its result.
// Through ctypes they would be twenty calls, each of which takes longer than its work.
#include "python_abi.h"
#include "weir.h"
#include <float.h>

// The members of the tuple that both functions get as `self`.
enum { task_class, handle_class, encode_name };

// The pointer in an instance of `c_void_p`; NULL, perhaps with an exception, for none.
static void *pointer_in(object *holder) {
  object *number = PyObject_GetAttrString(holder, "value");
  void *pointer = number && number != &_Py_NoneStruct ? PyLong_AsVoidPtr(number) : NULL;
  Py_DecRef(number);
  return pointer;
}

static object *holding(object *self, int class, void *pointer) {
  object *number = PyLong_FromVoidPtr(pointer);
  object *holder = number ? PyObject_CallFunctionObjArgs(PyTuple_GetItem(self, class), number, NULL) : NULL;
  Py_DecRef(number);
  return holder;
}

// A new value for None, and for an ordinary bool, int, float or str. NULL for all else, which Python has to convert.
static weir_value *plain_value(object *item) {
  weir_value *value = NULL;
  object *type = PyObject_Type(item);
  if (item == &_Py_NoneStruct) {
    weir_new_null(&value);
  } else if (item == &_Py_TrueStruct || item == &_Py_FalseStruct) {
    weir_new_integer("BOOL", item == &_Py_TrueStruct, &value);
  } else if (type == &PyLong_Type) {
    int overflow;
    long long number = PyLong_AsLongLongAndOverflow(item, &overflow);
    if (!overflow && number != INT64_MIN) weir_new_integer("LONG", number, &value);
  } else if (type == &PyFloat_Type) {
    double number = PyFloat_AsDouble(item);
    if (number != -DBL_MAX) weir_new_double(number, &value);
  } else if (type == &PyUnicode_Type) {
    ptrdiff_t length;
    const char *bytes = PyUnicode_AsUTF8AndSize(item, &length);
    if (bytes) weir_new_text("STRING", bytes, (size_t)length, &value);
    else PyErr_Clear();
  }
  Py_DecRef(type);
  return value;
}

typedef struct {
  ptrdiff_t count;
  const char **names;
  weir_value **values;
  // The list of the objects that own the names; NULL while all are "?".
  object *encoded;
} parameters;

static bool read_name(parameters *all, object *self, object *name) {
  all->names[all->count] = "?";
  if (PyUnicode_CompareWithASCIIString(name, "?") == 0) return true;
  if (!all->encoded && !(all->encoded = PyList_New(0))) return false;
  object *bytes = PyObject_CallFunction(PyTuple_GetItem(self, encode_name), "Os", name, "a name");
  bool is_kept = bytes && PyList_Append(all->encoded, bytes) == 0;
  if (is_kept) all->names[all->count] = PyBytes_AsString(bytes);
  Py_DecRef(bytes);
  return is_kept && all->names[all->count];
}

static bool read_value(parameters *all, object *item, object *convert) {
  weir_value *value = plain_value(item);
  if (!value) {
    object *handle = PyObject_CallFunctionObjArgs(convert, item, NULL);
    if (handle) value = weir_retain(pointer_in(handle));
    Py_DecRef(handle);
  }
  all->values[all->count++] = value;
  return !PyErr_Occurred();
}

// Starts the statement. The result is the `Handle` of its value if it has ended, None if it has failed, or its `Task`.
static object *run(object *self, weir_statement *statement, const parameters *all) {
  weir_value *value = NULL;
  void *thread = PyEval_SaveThread();
  weir_task *task = weir_start_execute(statement, all->encoded ? all->names : NULL, all->values, (size_t)all->count);
  bool has_ended = weir_wait(task, 0);
  int status = has_ended ? weir_finish(task, &value) : 0;
  PyEval_RestoreThread(thread);
  if (status != 0) return shared(&_Py_NoneStruct);
  object *holder = has_ended ? holding(self, handle_class, value) : holding(self, task_class, task);
  if (!holder && has_ended) weir_release(value);
  if (!holder && !has_ended) weir_abandon(task);
  return holder;
}

// start_statement(statement, pairs, convert), with a list of (name, value).
static object *start_statement(object *self, object *const *arguments, ptrdiff_t count) {
  if (count != 3) return PyErr_BadArgument(), NULL;
  weir_statement *statement = pointer_in(arguments[0]);
  ptrdiff_t size = PyList_Size(arguments[1]);
  if (PyErr_Occurred()) return NULL;
  void **memory = PyMem_Calloc(2 * (size_t)size + 1, sizeof *memory);
  if (!memory) return PyErr_NoMemory();
  parameters all = {.names = (const char **)memory, .values = (weir_value **)(memory + size)};
  bool is_read = true;
  while (is_read && all.count < size) {
    object *pair = PyList_GetItem(arguments[1], all.count);
    object *item = pair ? PyTuple_GetItem(pair, 1) : NULL;
    is_read = item && read_name(&all, self, PyTuple_GetItem(pair, 0)) && read_value(&all, item, arguments[2]);
  }
  object *result = is_read ? run(self, statement, &all) : NULL;
  for (ptrdiff_t index = 0; index < all.count; index++) weir_release(all.values[index]);
  Py_DecRef(all.encoded);
  PyMem_Free(memory);
  return result;
}

// table_rows(handle, rows_max): a tuple for each row. None for a longer table, and for one that has no Arrow form.
static object *table_rows(object *self, object *const *arguments, ptrdiff_t count) {
  (void)self;
  if (count != 2) return PyErr_BadArgument(), NULL;
  int overflow;
  long long rows_max = PyLong_AsLongLongAndOverflow(arguments[1], &overflow);
  weir_value *table = pointer_in(arguments[0]);
  if (PyErr_Occurred()) return NULL;
  struct ArrowSchema schema = {0};
  struct ArrowArray array = {0};
  void *thread = PyEval_SaveThread();
  bool is_exported = weir_value_form(table) == WEIR_TABLE && (long long)weir_value_count(table) <= rows_max &&
                     !weir_value_has_mixed_column(table) && weir_export_array(table, &schema, &array) == 0;
  PyEval_RestoreThread(thread);
  if (!is_exported) return shared(&_Py_NoneStruct);
  object *rows = weir_new_list(&schema, &array);
  array.release(&array);
  schema.release(&schema);
  return rows;
}

// Python's `PyMethodDef`, for functions with the convention METH_FASTCALL.
typedef struct {
  const char *name;
  object *(*function)(object *self, object *const *arguments, ptrdiff_t count);
  int flags;
  const char *doc;
} definition;

enum { fast_call = 0x80 };

void *weir_new_calls(void *helpers) {
  static definition start = {"start_statement", start_statement, fast_call, NULL};
  static definition rows = {"table_rows", table_rows, fast_call, NULL};
  if (!PyCFunction_NewEx) return NULL;
  return Py_BuildValue("NN", PyCFunction_NewEx(&start, helpers, NULL), PyCFunction_NewEx(&rows, helpers, NULL));
}
