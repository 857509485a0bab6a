/* Weir in C99. Link with -lweir.
 *
 * A function that can fail returns 0 for success; weir_last_error describes a failure. Strings are UTF-8.
 * Every function may be called on any thread. Values never change, and may outlive their session.
 * The caller owns each value that it gets through a `weir_value **`, and gives it to weir_release.
 */
#ifndef WEIR_H
#define WEIR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Arrow's C data and C stream interfaces, under the guards of their specification. */

#ifndef ARROW_C_DATA_INTERFACE
#define ARROW_C_DATA_INTERFACE

#define ARROW_FLAG_DICTIONARY_ORDERED 1
#define ARROW_FLAG_NULLABLE 2
#define ARROW_FLAG_MAP_KEYS_SORTED 4

struct ArrowSchema {
  const char *format;
  const char *name;
  const char *metadata;
  int64_t flags;
  int64_t n_children;
  struct ArrowSchema **children;
  struct ArrowSchema *dictionary;
  void (*release)(struct ArrowSchema *);
  void *private_data;
};

struct ArrowArray {
  int64_t length;
  int64_t null_count;
  int64_t offset;
  int64_t n_buffers;
  int64_t n_children;
  const void **buffers;
  struct ArrowArray **children;
  struct ArrowArray *dictionary;
  void (*release)(struct ArrowArray *);
  void *private_data;
};

#endif

#ifndef ARROW_C_STREAM_INTERFACE
#define ARROW_C_STREAM_INTERFACE

struct ArrowArrayStream {
  int (*get_schema)(struct ArrowArrayStream *, struct ArrowSchema *out);
  int (*get_next)(struct ArrowArrayStream *, struct ArrowArray *out);
  const char *(*get_last_error)(struct ArrowArrayStream *);
  void (*release)(struct ArrowArrayStream *);
  void *private_data;
};

#endif

typedef struct weir_session weir_session;
typedef struct weir_task weir_task;
typedef struct weir_value weir_value;

/* Errors */

typedef struct weir_error {
  const char *kind;    /* "syntax", "name", "type", "interrupted", "exit" and so on */
  const char *message; /* one sentence */
  const char *text;    /* the message with its location, source line and caret */
  int line;            /* from 1; 0 for an error outside of a script */
  int column;
  /* The reason, for code that reacts to it; NULL for most errors. Unlike messages, these names never change:
   * "missing-database", "missing-table", "missing-column" (all three of time-series statements), "unknown-name",
   * "disk-full", "spill-failure", "changed-input", "forbidden-path", "missing-library", "no-privilege", "wrong-login",
   * "not-implemented", "unknown-date-format", "write-conflict", and "host-function" after weir_fail. A statement that
   * would lose data has the name of its mistake, such as "lost-rows". */
  const char *cause;
  int32_t number; /* the argument of weir_fail_with; else 0 */
} weir_error;

/* The last failure of a call on `session`; for NULL, the last failure on the calling thread. NULL if there was none.
 * The next failure of that session or thread frees it, so threads that share a session pass NULL. */
const weir_error *weir_last_error(weir_session *session);

/* Sessions */

/* Gets `length` bytes without a final newline, on any thread. */
typedef void (*weir_output)(void *context, const char *text, size_t length);

/* Zero is the default of each member. */
typedef struct weir_options {
  const char *home;               /* the directory of databases; NULL or ":memory:": a temporary one, removed at the end */
  bool read_only;                 /* scripts may change no database */
  const char *const *module_dirs; /* where `use` looks, up to a NULL; NULL: "modules" */
  const char *config;             /* lines `name=value` */
  weir_output print;              /* gets what scripts print; NULL: standard output */
  weir_output notify;             /* gets notices, and what subscription handlers print; NULL: standard output */
  void *context;                  /* for `print` and `notify` */
} weir_options;

/* Opens a session in a new workspace. `options` may be NULL. The session runs scripts on a thread of its own.
 * A short statement on a table of the session may run on the caller's thread, and end before its start returns. */
int weir_open(const weir_options *options, weir_session **session);
/* Opens another session in the workspace of `other`: they share databases, shared tables, subscriptions and jobs.
 * It starts with the time zone that `other` has, and has the policy of `other`. */
int weir_open_beside(weir_session *other, weir_session **session);
/* weir_open_beside for an independent user of the workspace, which inherits nothing from `other`, no policy either. */
int weir_join(weir_session *other, weir_session **session);
/* Stops the running script, and makes later calls fail. Waits up to `milliseconds`, and tells whether the session has
 * ended. The workspace ends with its last session; after that no callback is called. Before that its jobs may end and
 * its handlers get their queued rows: the setting closeWaitSeconds limits the wait, and weir_interrupt ends it. */
bool weir_shutdown(weir_session *session, int milliseconds);
/* Tells whether the wait at the end of the workspace is over, so that callbacks which still run are of no use. */
bool weir_is_drained(weir_session *session);
/* Shuts the session down, waits for its end (except inside a callback), and frees it. */
void weir_close(weir_session *session);
/* Stops the running script, which fails with the kind "interrupted". Later scripts are not affected. */
void weir_interrupt(weir_session *session);
/* Lets later writes of the session wait so long for another writer of their partitions, before they fail with the
 * cause "write-conflict". A new session does not wait. */
void weir_set_busy_timeout(weir_session *session, int milliseconds);
/* Tells the session that the program will remove its home, so that it does not warn of tables that are not stored. */
void weir_set_temporary_home(weir_session *session);
/* Makes `create table t (...)` store its table in the database dfs://dbapi, and shares the tables of that database
 * under their names. It has no effect with a temporary home. */
void weir_store_tables(weir_session *session);

/* The limits of a session that runs the scripts of your users. Zero is the default of each member. */
typedef struct weir_policy {
  const char *const *folders; /* the directories below which scripts may use files, up to a NULL */
  const char *const *hosts;   /* `host` or `host:port` that scripts may connect to, up to a NULL */
  bool jobs;                  /* allows jobs, subscriptions and engines, which inherit the policy */
  double time_limit;          /* seconds for each task, appender, job and message; 0: no limit */
} weir_policy;

/* Puts the later scripts of a session under a policy. Call it before the first script of a user. It fails with the
 * cause "no-privilege" for a session that has a policy. */
int weir_set_policy(weir_session *session, const weir_policy *policy);
/* Tells whether a task still runs although its policy's time limit is over, as when it waits for a callback. */
bool weir_is_overdue(weir_task *task);

/* Callers of one session take turns. `result` may be NULL. */

/* Runs a script. `*result` is the value of its last statement; NULL when that has none. */
int weir_run(weir_session *session, const char *script, weir_value **result);
/* Calls the function that an expression gives, such as "sum" or "tableInsert{t}". */
int weir_call(weir_session *session, const char *function, weir_value *const *arguments, size_t count,
              weir_value **result);
/* Sets a variable; NULL removes it. A value from weir_new_function is defined as a function. */
int weir_set(weir_session *session, const char *name, weir_value *value);
/* Reads a variable or a shared object. `*result` is NULL when there is none. */
int weir_get(weir_session *session, const char *name, weir_value **result);

/* Tasks: the four calls above without waiting. Each task ends in weir_finish or weir_abandon. */

weir_task *weir_start(weir_session *session, const char *script);
weir_task *weir_start_call(weir_session *session, const char *function, weir_value *const *arguments, size_t count);
weir_task *weir_start_set(weir_session *session, const char *name, weir_value *value);
weir_task *weir_start_get(weir_session *session, const char *name);
/* Has `function` called once, on any thread, when the subscription `topic` of subscribeTable ends: after its last rows
 * if its table was dropped, or when a script ends it. The argument is a STRING with the reason. */
weir_task *weir_start_watch(weir_session *session, const char *topic, weir_value *function);
/* Delivers the rows that `subscriber`, a session of the same workspace, has written, and the queued rows of the
 * subscriptions that it watches. The task fails when a handler makes no progress for closeWaitSeconds. */
weir_task *weir_start_flush(weir_session *session, weir_session *subscriber);
/* Gets a borrowed value, on the session's thread. */
typedef void (*weir_show)(void *context, weir_value *value);
/* weir_start with `count` variables that exist only while the script runs. `show` may be NULL; it gets the values of
 * the statements before the last. */
weir_task *weir_start_with(weir_session *session, const char *script, const char *const *names,
                           weir_value *const *values, size_t count, weir_show show, void *context);
/* weir_start for a cell of a notebook. Its engines and subscriptions replace those of the same names that earlier cells
 * of the session have created. */
weir_task *weir_start_cell(weir_session *session, const char *script, weir_show show, void *context);
/* Waits up to `milliseconds`, and tells whether the task is done. */
bool weir_wait(weir_task *task, int milliseconds);
/* Stops this task, whether it runs or waits for its turn. */
void weir_cancel(weir_task *task);
/* Waits for the task, gives its outcome, and frees it. */
int weir_finish(weir_task *task, weir_value **result);
/* Cancels the task and frees it, without waiting. */
void weir_abandon(weir_task *task);

/* Statements with parameters. A parameter is `?` or `$name`, and is a value wherever it stands.
 * In a statement on time-series tables, a text of length 0 is the empty string and not null, and a timestamp with a
 * zone from weir_import_array keeps its instant. */

typedef struct weir_statement weir_statement;

/* Keeps a script for many runs. It is parsed once, by the first run, which reports its syntax errors. */
int weir_prepare(weir_session *session, const char *script, weir_statement **statement);
/* weir_prepare for a result that may be larger than memory. If the last statement is a `select` whose rows do not fit,
 * they go to a temporary file, and the value has the form WEIR_SPILLED_TABLE. Read it with weir_export_batches or
 * weir_value_slice. It has a count and keys, but no script takes it. The file goes with the value and its streams. */
int weir_prepare_large(weir_session *session, const char *script, weir_statement **statement);
/* The rows that the last run has inserted, updated or deleted with its last statement; -1 for any other statement. */
int64_t weir_changed_rows(weir_statement *statement);
/* False if the last run has certainly changed nothing: it has had only queries that call built-in functions without
 * side effects, or it has failed before its first statement. */
bool weir_may_have_written(weir_statement *statement);
/* Runs a statement, as weir_run does a script. The name of a value is "?" for the next `?`, or "$name"; any other name
 * makes a variable that exists only during the run. `names` may be NULL when all are "?". */
int weir_execute(weir_statement *statement, const char *const *names, weir_value *const *values, size_t count,
                 weir_value **result);
weir_task *weir_start_execute(weir_statement *statement, const char *const *names, weir_value *const *values,
                              size_t count);
/* Parses a statement without running it. The task gives a dictionary: "names" has the words of its `$name` parameters,
 * and "inserts" is true if it begins with an `insert`. A script that is one `insert` of one row of parameters also has
 * "head", the text before the first parameter; "markers", the parameters as written; and "takesVectors", which is true
 * if the table takes a vector of rows for each of them. */
weir_task *weir_start_describe(weir_statement *statement);
/* Frees a statement, before or after its session is closed. Its tasks go on. */
void weir_finalize(weir_statement *statement);
/* Gives the tokens of a script as a vector of strings, without blanks and comments. */
int weir_tokens(const char *script, weir_value **result);
/* Gives the function that divides a query into steps for `weir.dask`. Its arguments may change with each version. */
int weir_new_planner(weir_value **result);

/* Functions of the host program */

/* The arguments are borrowed; an omitted one is NULL. A query passes whole columns. The function stores a value that
 * it owns in `*result`, or leaves it NULL, or calls weir_fail. It may call its own session. Jobs and subscriptions may
 * call it on several threads at once. */
typedef void (*weir_function)(void *context, weir_value *const *arguments, size_t count, weir_value **result);

/* Defines a function for scripts. `signature` is like "fee(amount, [rate])" or "total(values...)". */
int weir_register(weir_session *session, const char *signature, weir_function function, void *context);
/* Makes a function as a value, for the workspace of `session`. */
int weir_new_function(weir_session *session, const char *signature, weir_function function, void *context,
                      weir_value **result);
/* The same. When no script and no value has the function any more, `release` gets `context`, unless the workspace has
 * ended. It runs on any thread, and must not call Weir. */
int weir_new_owned_function(weir_session *session, const char *signature, weir_function function, void *context,
                            void (*release)(void *context), weir_value **result);
/* Makes a function with declarations from one of weir_new_function. With `per_row`, the result for a row depends only
 * on that row, and `case` passes only the rows that take the branch. The first `count` arguments are converted to
 * `parameter_types`, and the result to `result_type`; a NULL type converts nothing. A value that a conversion would
 * turn into null is an error. */
int weir_declare(weir_value *function, bool per_row, const char *const *parameter_types, size_t count,
                 const char *result_type, weir_value **result);
/* Inside a weir_function: makes the call fail with this message. */
void weir_fail(const char *message);
/* weir_fail with a number that the resulting weir_error has, so that the program can find its own error again. */
void weir_fail_with(const char *message, int32_t number);
/* Inside a weir_function: whether the running task of `session` has called it, and not a job or a subscription. */
bool weir_in_task(weir_session *session);

/* Values */

typedef enum weir_form {
  WEIR_SCALAR,
  WEIR_VECTOR,
  WEIR_TUPLE,
  WEIR_PAIR,
  WEIR_MATRIX,
  WEIR_SET,
  WEIR_DICTIONARY,
  WEIR_TABLE,
  WEIR_CHART,
  WEIR_OTHER,
  WEIR_SPILLED_TABLE
} weir_form;

/* Adds an owner to the value, and returns it. */
weir_value *weir_retain(weir_value *value);
/* Accepts NULL. */
void weir_release(weir_value *value);

weir_form weir_value_form(weir_value *value);
/* The type of the elements, such as "INT", "DECIMAL64(2)" or "DOUBLE[]". Strings live as long as their value. */
const char *weir_value_type(weir_value *value);
/* The number of elements, or of rows of a table or matrix; 1 for a scalar. */
size_t weir_value_count(weir_value *value);
/* The number of columns of a table or matrix; else 0. */
size_t weir_value_column_count(weir_value *value);
/* Whether a table has a column that is a tuple, whose values may differ in type. */
bool weir_value_has_mixed_column(weir_value *value);
bool weir_value_is_null(weir_value *value);
/* A BOOL, an integer, or a time in the unit of its type; INT64_MIN for null and for other values. */
int64_t weir_value_integer(weir_value *value);
/* A number; NaN for null and for other values. */
double weir_value_double(weir_value *value);
/* The bytes of a STRING, SYMBOL or BLOB; of other values the text at the prompt. `length` may be NULL. */
const char *weir_value_text(weir_value *value, size_t *length);

/* An element of a vector, tuple, pair or set, or a row of a table as a dictionary. */
int weir_value_element(weir_value *value, size_t index, weir_value **result);
/* At most `count` rows of a table or elements of a vector, from `start` on. Rows in memory are not copied. */
int weir_value_slice(weir_value *value, size_t start, size_t count, weir_value **result);
/* A column of a table or matrix. */
int weir_value_column(weir_value *value, size_t index, weir_value **result);
/* The keys of a dictionary, or the column names of a table. */
int weir_value_keys(weir_value *value, weir_value **result);
/* The values of a dictionary, the elements of a pair or set, or those of a matrix column by column. */
int weir_value_values(weir_value *value, weir_value **result);
/* The labels of the rows (`axis` 0) or columns (1) of a matrix. `*result` is NULL when there are none. */
int weir_value_labels(weir_value *value, int axis, weir_value **result);
/* The SVG document of a chart, as a STRING. */
int weir_value_svg(weir_value *value, weir_value **result);

int weir_new_null(weir_value **result);
/* `type` is BOOL, an integer type or a temporal type, such as "DATE" for days since 1970. */
int weir_new_integer(const char *type, int64_t number, weir_value **result);
/* NaN is null. */
int weir_new_double(double number, weir_value **result);
/* `type` is "STRING", "BLOB", or a type that is parsed from the text, such as "UUID" or "DECIMAL64(2)". */
int weir_new_text(const char *type, const char *bytes, size_t length, weir_value **result);
/* `form` is WEIR_TUPLE, WEIR_SET or WEIR_VECTOR. Elements without a common type give a tuple instead of a vector. */
int weir_new_collection(weir_form form, weir_value *const *elements, size_t count, weir_value **result);
/* `values` is a vector of the elements, column by column. */
int weir_new_matrix(weir_value *values, size_t rows, size_t columns, weir_value **result);
int weir_new_dictionary(weir_value *keys, weir_value *values, weir_value **result);

/* Passes the bytes of a value without functions and handles to `write`, once, on the calling thread. */
int weir_save(weir_value *value, weir_output write, void *context);
/* Makes a value from the bytes of weir_save, also those of an earlier release. */
int weir_load(const char *bytes, size_t length, weir_value **result);

/* Arrow */

/* Exports a table as a stream of one struct array, or a vector or scalar as a stream of one array. Numbers are not
 * copied. The stream and its arrays may outlive the value, and may be released on any thread. */
int weir_export_stream(weir_value *value, struct ArrowArrayStream *stream);
/* Exports the schema and the array of that stream. */
int weir_export_array(weir_value *value, struct ArrowSchema *schema, struct ArrowArray *array);
/* Exports a table or vector in batches of at most `rows` rows. Each batch is read and converted when it is asked for. */
int weir_export_batches(weir_value *value, size_t rows, struct ArrowArrayStream *stream);
/* Copies a stream of structs into a table, any other stream into a vector. Releases the stream, also after a failure.
 * `session` may be NULL. It gets the error and the notices. Timestamps with a zone become local times of the session's
 * zone; a session without one adopts theirs. */
int weir_import_stream(struct ArrowArrayStream *stream, weir_value **result, weir_session *session);
/* Copies one array in the same way, and releases it and its schema. */
int weir_import_array(struct ArrowSchema *schema, struct ArrowArray *array, weir_value **result,
                      weir_session *session);

/* Appends a stream of structs to a table in one commit, and releases the stream. A failure changes nothing. The rows
 * need not fit into memory if the table is on disk. Columns are matched by name, and the others get nulls.
 * `table` is a STRING with the name of a variable, a shared table or a time-series table, or a result of loadTable.
 * `rows` may be NULL; it gets the number of added rows. */
int weir_append_stream(weir_session *session, weir_value *table, struct ArrowArrayStream *stream, int64_t *rows);

/* weir_append_stream in steps, also for several streams with the same columns. */

typedef struct weir_appender weir_appender;

int weir_open_appender(weir_session *session, weir_value *table, weir_appender **appender);
/* Reads the next batch of a stream on the calling thread, or sets `*has_ended`. The caller releases the stream.
 * After a failure, the appender can only be closed. */
int weir_append_batch(weir_appender *appender, struct ArrowArrayStream *stream, bool *has_ended);
/* Appends the batches so far. The value of the task is the number of added rows. */
weir_task *weir_start_commit(weir_appender *appender);
/* Frees an appender, and drops the rows that were not committed. */
void weir_close_appender(weir_appender *appender);

/* The process */

const char *weir_version(void);
/* Runs the command `weir` and ends the process. An absolute `argv[0]` is the path that starts the command again.
 * Only this function changes the process's signal handlers, limits and allocator. */
int weir_main(int argc, char **argv);
/* `locate` gives the path of a library with DuckDB's C API, or NULL. Parquet functions call it unless $WEIR_DUCKDB is
 * set, until a library is loaded. */
void weir_locate_duckdb(const char *(*locate)(void));
/* In a Python process, with the GIL held: a new PyCapsule of a zeroed Arrow struct, whose destructor releases the
 * struct. `name` is "arrow_schema", "arrow_array" or "arrow_array_stream". */
void *weir_new_capsule(const char *name);
/* In a Python process, with the GIL held: a new list of the values in a result of weir_export_array, with a tuple for
 * each row of a table. NULL with a Python exception after a failure. */
void *weir_new_list(const struct ArrowSchema *schema, const struct ArrowArray *array);
/* In a Python process, with the GIL held: a new tuple of the package's built-in functions, which use these helpers. */
void *weir_new_calls(void *helpers);

#ifdef __cplusplus
}
#endif

#endif
