/* Runs a query that calls a C function, and reads its result through Arrow. With the package weirdb installed:
 *
 *   include=$(python -c 'import weir; print(weir.get_include())')
 *   library=$(python -c 'import weir; print(weir.get_library_dir())')
 *   cc -std=c99 fees.c -I"$include" -L"$library" -Wl,-rpath,"$library" -lweir -o fees
 */
#include <stdio.h>
#include <stdlib.h>
#include <weir.h>

static void check(int status, weir_session *session) {
  if (status == 0) return;
  fprintf(stderr, "%s\n", weir_last_error(session)->text);
  exit(1);
}

/* A function for scripts: the fee of a total. */
static void fee(void *rate, weir_value *const *arguments, size_t count, weir_value **result) {
  (void)count;
  if (weir_value_form(arguments[0]) != WEIR_SCALAR) weir_fail("fee takes one number");
  else weir_new_double(weir_value_double(arguments[0]) * *(double *)rate, result);
}

/* Prints a table of an INT and a DOUBLE column without nulls. The numbers are not copied. */
static void print_rows(weir_value *table) {
  struct ArrowArrayStream stream;
  struct ArrowArray batch;
  check(weir_export_stream(table, &stream), NULL);
  while (stream.get_next(&stream, &batch) == 0 && batch.release) {
    const int32_t *ids = (const int32_t *)batch.children[0]->buffers[1] + batch.children[0]->offset;
    const double *fees = (const double *)batch.children[1]->buffers[1] + batch.children[1]->offset;
    for (int64_t row = 0; row < batch.length; row++) printf("%d: %.2f\n", (int)ids[row], fees[row]);
    batch.release(&batch);
  }
  stream.release(&stream);
}

/* Copies a table in through Arrow, as the table of another library would come. */
static void upload(weir_session *session, const char *name, weir_value *table) {
  struct ArrowArrayStream stream;
  weir_value *copy;
  check(weir_export_stream(table, &stream), NULL);
  check(weir_import_stream(&stream, &copy, session), session);
  check(weir_set(session, name, copy), session);
  weir_release(copy);
}

int main(void) {
  double rate = 0.01;
  weir_session *session;
  weir_value *fees, *total;
  check(weir_open(NULL, &session), NULL);
  check(weir_register(session, "fee(amount)", fee, &rate), session);
  check(weir_run(session, "trades = table(1 2 1 as id, 100.0 200 250 as amount)", NULL), session);
  check(weir_run(session, "select fee(sum(amount)) as fee from trades group by id", &fees), session);

  upload(session, "fees", fees);
  check(weir_run(session, "sum(fees.fee)", &total), session);
  printf("total: %.2f\n", weir_value_double(total));
  weir_release(total);

  if (weir_run(session, "select avg(amont) from trades", NULL) != 0) {
    const weir_error *error = weir_last_error(session);
    printf("%d:%d %s error: %s\n", error->line, error->column, error->kind, error->message);
  }

  /* A value outlives its session. */
  weir_close(session);
  print_rows(fees);
  weir_release(fees);
  return 0;
}
