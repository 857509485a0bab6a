#ifndef WEIR_DUCKDB_RESULT_H
#define WEIR_DUCKDB_RESULT_H

#include <stdint.h>

/// The layout of `duckdb_result`, which DuckDB's C API passes by value. Only DuckDB reads the words.
typedef struct weir_duckdb_result {
  uint64_t words[6];
} weir_duckdb_result;

#endif
