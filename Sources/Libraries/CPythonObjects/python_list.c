// Converts the Arrow arrays that Weir exports into Python lists. Such an array has no offset.
// The loop is in C because it makes an object for each value. Beyond the stable ABI, it uses the start of the
// datetime module's C API, which is the same since Python 3.7.
#include "python_abi.h"
#include "weir.h"
#include <stdio.h>
#include <string.h>

typedef struct {
  object *date_type, *datetime_type, *time_type, *delta_type, *zone_type, *utc;
  object *(*date)(int year, int month, int day, object *type);
  object *(*datetime)(int year, int month, int day, int hour, int minute, int second, int micro, object *zone,
                      object *type);
  object *(*time)(int hour, int minute, int second, int micro, object *zone, object *type);
} datetime_api;

typedef struct {
  const char *format;
  const struct ArrowArray *array;
  // The list of a dictionary's or list's values, or the class of decimals or UUIDs.
  object *helper;
  const datetime_api *times;
} column;

static bool bit(const void *bitmap, int64_t row) { return ((const uint8_t *)bitmap)[row / 8] >> (row % 8) & 1; }

static object *imported(const char *module_name, const char *name) {
  object *module = PyImport_ImportModule(module_name);
  object *member = module ? PyObject_GetAttrString(module, name) : NULL;
  Py_DecRef(module);
  return member;
}

static bool open_column(column *own, const struct ArrowSchema *schema, const struct ArrowArray *array) {
  *own = (column){.format = schema->format, .array = array};
  if (schema->dictionary) return (own->helper = weir_new_list(schema->dictionary, array->dictionary));
  switch (own->format[0]) {
  case '+': return (own->helper = weir_new_list(schema->children[0], array->children[0]));
  case 'd': return (own->helper = imported("decimal", "Decimal"));
  case 'w': return (own->helper = imported("uuid", "UUID"));
  case 't': return (own->times = PyCapsule_Import("datetime.datetime_CAPI", 0));
  default: return true;
  }
}

typedef struct {
  int year, month, day;
} civil_date;

// A day outside of Python's years gets the year 0, for which Python raises ValueError.
static civil_date civil(int64_t days_since_1970) {
  if (days_since_1970 < -719162 || days_since_1970 > 2932896) return (civil_date){0, 1, 1};
  // Years begin in March here, so that the leap day is their last.
  int days = (int)days_since_1970 + 719468;
  int of_era = days % 146097;
  int year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
  int of_year = of_era - (365 * year + year / 4 - year / 100);
  int month = (5 * of_year + 2) / 153;
  int day = of_year - (153 * month + 2) / 5 + 1;
  return (civil_date){days / 146097 * 400 + year + (month >= 10), month < 10 ? month + 3 : month - 9, day};
}

// It is inlined for each unit, so that all divisors are constants.
__attribute__((always_inline)) static inline object *clock_value(const column *own, int64_t ticks, int64_t per_second) {
  int64_t per_day = 86400 * per_second;
  int64_t rest = ticks % per_day;
  int64_t of_day = rest < 0 ? rest + per_day : rest;
  int seconds = (int)(of_day / per_second);
  int micro = (int)(of_day % per_second * 1000000 / per_second);
  const datetime_api *api = own->times;
  if (own->format[1] == 't') {
    return api->time(seconds / 3600, seconds / 60 % 60, seconds % 60, micro, &_Py_NoneStruct, api->time_type);
  }
  civil_date date = civil(ticks / per_day - (rest < 0));
  return api->datetime(date.year, date.month, date.day, seconds / 3600, seconds / 60 % 60, seconds % 60, micro,
                       &_Py_NoneStruct, api->datetime_type);
}

static object *time_value(const column *own, const void *data, int64_t row) {
  bool is_wide = own->format[1] == 's' || own->format[2] == 'n';
  int64_t ticks = is_wide ? ((const int64_t *)data)[row] : ((const int32_t *)data)[row];
  switch (own->format[2]) {
  case 's': return clock_value(own, ticks, 1);
  case 'm': return clock_value(own, ticks, 1000);
  case 'n': return clock_value(own, ticks, 1000000000);
  }
  civil_date date = civil(ticks);
  return own->times->date(date.year, date.month, date.day, own->times->date_type);
}

static object *decimal_value(const column *own, const char *bytes) {
  __int128 number;
  memcpy(&number, bytes, sizeof number);
  unsigned __int128 size = number < 0 ? -(unsigned __int128)number : (unsigned __int128)number;
  const unsigned long long split = 10000000000000000000ULL;
  char text[64];
  snprintf(text, sizeof text, "%s%llu%019lluE-%s", number < 0 ? "-" : "", (unsigned long long)(size / split),
           (unsigned long long)(size % split), strchr(own->format, ',') + 1);
  return PyObject_CallFunction(own->helper, "s", text);
}

static object *value_at(const column *own, int64_t row) {
  const struct ArrowArray *array = own->array;
  if (own->format[0] == 'n' || (array->buffers[0] && !bit(array->buffers[0], row))) return shared(&_Py_NoneStruct);
  const void *data = array->buffers[1];
  const int64_t *words = data;
  if (array->dictionary) return shared(PyList_GetItem(own->helper, ((const int32_t *)data)[row]));
  switch (own->format[0]) {
  case 'b': return PyBool_FromLong(bit(data, row));
  case 'c': return PyLong_FromLongLong(((const int8_t *)data)[row]);
  case 's': return PyLong_FromLongLong(((const int16_t *)data)[row]);
  case 'i': return PyLong_FromLongLong(((const int32_t *)data)[row]);
  case 'l': return PyLong_FromLongLong(words[row]);
  case 'f': return PyFloat_FromDouble(((const float *)data)[row]);
  case 'g': return PyFloat_FromDouble(((const double *)data)[row]);
  case 'U':
    return PyUnicode_DecodeUTF8((const char *)array->buffers[2] + words[row], words[row + 1] - words[row], "replace");
  case 'Z': return PyBytes_FromStringAndSize((const char *)array->buffers[2] + words[row], words[row + 1] - words[row]);
  case '+': return PyList_GetSlice(own->helper, words[row], words[row + 1]);
  case 't': return time_value(own, data, row);
  case 'd': return decimal_value(own, (const char *)data + 16 * row);
  case 'w':
    return PyObject_CallFunction(own->helper, "ON", &_Py_NoneStruct,
                                 PyBytes_FromStringAndSize((const char *)data + 16 * row, 16));
  default: PyErr_BadArgument(); return NULL;
  }
}

static object *tuple_at(const column *columns, int64_t count, int64_t row) {
  object *tuple = PyTuple_New(count);
  bool has_list = false;
  for (int64_t index = 0; tuple && index < count; index++) {
    object *value = value_at(&columns[index], row);
    if (!value || PyTuple_SetItem(tuple, index, value) != 0) {
      Py_DecRef(tuple);
      return NULL;
    }
    has_list |= columns[index].format[0] == '+';
  }
  // Immutable values form no cycle, so the garbage collector need not visit the rows.
  if (tuple && count > 0 && !has_list) PyObject_GC_UnTrack(tuple);
  return tuple;
}

void *weir_new_list(const struct ArrowSchema *schema, const struct ArrowArray *array) {
  if (!PyList_New) return NULL;
  bool is_table = strcmp(schema->format, "+s") == 0;
  int64_t count = is_table ? schema->n_children : 1;
  column *columns = PyMem_Calloc((size_t)count, sizeof *columns);
  if (!columns) return PyErr_NoMemory();
  bool is_open = true;
  for (int64_t index = 0; is_open && index < count; index++) {
    is_open = is_table ? open_column(&columns[index], schema->children[index], array->children[index])
                       : open_column(columns, schema, array);
  }
  object *list = is_open ? PyList_New(array->length) : NULL;
  for (int64_t row = 0; list && row < array->length; row++) {
    object *item = is_table ? tuple_at(columns, count, row) : value_at(columns, row);
    if (!item || PyList_SetItem(list, row, item) != 0 || (row % 65536 == 65535 && PyErr_CheckSignals() != 0)) {
      Py_DecRef(list);
      list = NULL;
    }
  }
  for (int64_t index = 0; index < count; index++) Py_DecRef(columns[index].helper);
  PyMem_Free(columns);
  return list;
}
