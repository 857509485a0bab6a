// The parts of Python's stable ABI that the library uses, so that it needs no header of Python.
#pragma once
#include <stddef.h>

typedef struct object object;

// Weak, so that the library also loads in a process without Python.
#define PYTHON extern __attribute__((weak))
PYTHON object _Py_NoneStruct;
PYTHON void Py_IncRef(object *);
PYTHON void Py_DecRef(object *);
PYTHON object *PyBool_FromLong(long);
PYTHON object *PyLong_FromLongLong(long long);
PYTHON object *PyFloat_FromDouble(double);
PYTHON object *PyBytes_FromStringAndSize(const char *, ptrdiff_t);
PYTHON object *PyUnicode_DecodeUTF8(const char *, ptrdiff_t, const char *errors);
PYTHON object *PyList_New(ptrdiff_t);
PYTHON object *PyList_GetItem(object *, ptrdiff_t);
PYTHON object *PyList_GetSlice(object *, ptrdiff_t, ptrdiff_t);
PYTHON int PyList_SetItem(object *, ptrdiff_t, object *);
PYTHON object *PyTuple_New(ptrdiff_t);
PYTHON int PyTuple_SetItem(object *, ptrdiff_t, object *);
PYTHON object *PyImport_ImportModule(const char *);
PYTHON object *PyObject_GetAttrString(object *, const char *);
PYTHON object *PyObject_CallFunction(object *, const char *format, ...);
PYTHON void PyObject_GC_UnTrack(void *);
PYTHON void *PyCapsule_Import(const char *, int);
PYTHON void *PyMem_Calloc(size_t, size_t);
PYTHON void PyMem_Free(void *);
PYTHON object *PyErr_NoMemory(void);
PYTHON int PyErr_BadArgument(void);
PYTHON int PyErr_CheckSignals(void);
PYTHON object _Py_TrueStruct, _Py_FalseStruct, PyLong_Type, PyFloat_Type, PyUnicode_Type;
PYTHON object *PyObject_Type(object *);
PYTHON long long PyLong_AsLongLongAndOverflow(object *, int *overflow);
PYTHON object *PyLong_FromVoidPtr(void *);
PYTHON void *PyLong_AsVoidPtr(object *);
PYTHON double PyFloat_AsDouble(object *);
PYTHON char *PyBytes_AsString(object *);
PYTHON const char *PyUnicode_AsUTF8AndSize(object *, ptrdiff_t *);
PYTHON int PyUnicode_CompareWithASCIIString(object *, const char *);
PYTHON ptrdiff_t PyList_Size(object *);
PYTHON int PyList_Append(object *, object *);
PYTHON object *PyTuple_GetItem(object *, ptrdiff_t);
PYTHON object *PyObject_CallFunctionObjArgs(object *, ...);
PYTHON object *PyCFunction_NewEx(void *definition, object *self, object *module);
PYTHON object *Py_BuildValue(const char *format, ...);
PYTHON object *PyErr_Occurred(void);
PYTHON void PyErr_Clear(void);
PYTHON void *PyEval_SaveThread(void);
PYTHON void PyEval_RestoreThread(void *);

static inline object *shared(object *value) {
  Py_IncRef(value);
  return value;
}
