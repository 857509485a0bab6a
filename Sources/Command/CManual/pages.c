// The manual, for `.search` and `.manual`. The compiler reads the files of `docs/`, so no copy can be out of date, and
// a change of a page compiles only this file again. `reference.md` and `functions/` are left out: `.help` has their
// content. So is `README.md`, the table of contents: `.manual` lists the pages.
#include "CManual.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const WeirManualPage pages[] = {
  {"installation", (const unsigned char[]){
#embed "../../../docs/installation.md" suffix(, 0)
  }},
  {"start", (const unsigned char[]){
#embed "../../../docs/start.md" suffix(, 0)
  }},
  {"quant", (const unsigned char[]){
#embed "../../../docs/quant.md" suffix(, 0)
  }},
  {"meters", (const unsigned char[]){
#embed "../../../docs/meters.md" suffix(, 0)
  }},
  {"failover", (const unsigned char[]){
#embed "../../../docs/failover.md" suffix(, 0)
  }},
  {"failover-clients", (const unsigned char[]){
#embed "../../../docs/failover-clients.md" suffix(, 0)
  }},
  {"find-a-bug", (const unsigned char[]){
#embed "../../../docs/find-a-bug.md" suffix(, 0)
  }},
  {"keeping-data", (const unsigned char[]){
#embed "../../../docs/keeping-data.md" suffix(, 0)
  }},
  {"pandas-and-sql", (const unsigned char[]){
#embed "../../../docs/pandas-and-sql.md" suffix(, 0)
  }},
  {"cleaning", (const unsigned char[]){
#embed "../../../docs/cleaning.md" suffix(, 0)
  }},
  {"pipelines", (const unsigned char[]){
#embed "../../../docs/pipelines.md" suffix(, 0)
  }},
  {"language", (const unsigned char[]){
#embed "../../../docs/language.md" suffix(, 0)
  }},
  {"surprises", (const unsigned char[]){
#embed "../../../docs/surprises.md" suffix(, 0)
  }},
  {"types", (const unsigned char[]){
#embed "../../../docs/types.md" suffix(, 0)
  }},
  {"syntax", (const unsigned char[]){
#embed "../../../docs/syntax.md" suffix(, 0)
  }},
  {"date-patterns", (const unsigned char[]){
#embed "../../../docs/date-patterns.md" suffix(, 0)
  }},
  {"control-flow", (const unsigned char[]){
#embed "../../../docs/control-flow.md" suffix(, 0)
  }},
  {"tables", (const unsigned char[]){
#embed "../../../docs/tables.md" suffix(, 0)
  }},
  {"select", (const unsigned char[]){
#embed "../../../docs/select.md" suffix(, 0)
  }},
  {"queries", (const unsigned char[]){
#embed "../../../docs/queries.md" suffix(, 0)
  }},
  {"files", (const unsigned char[]){
#embed "../../../docs/files.md" suffix(, 0)
  }},
  {"urls", (const unsigned char[]){
#embed "../../../docs/urls.md" suffix(, 0)
  }},
  {"zones", (const unsigned char[]){
#embed "../../../docs/zones.md" suffix(, 0)
  }},
  {"charts", (const unsigned char[]){
#embed "../../../docs/charts.md" suffix(, 0)
  }},
  {"calendars", (const unsigned char[]){
#embed "../../../docs/calendars.md" suffix(, 0)
  }},
  {"streams", (const unsigned char[]){
#embed "../../../docs/streams.md" suffix(, 0)
  }},
  {"engines", (const unsigned char[]){
#embed "../../../docs/engines.md" suffix(, 0)
  }},
  {"events", (const unsigned char[]){
#embed "../../../docs/events.md" suffix(, 0)
  }},
  {"backtests", (const unsigned char[]){
#embed "../../../docs/backtests.md" suffix(, 0)
  }},
  {"tdengine", (const unsigned char[]){
#embed "../../../docs/tdengine.md" suffix(, 0)
  }},
  {"create-stream", (const unsigned char[]){
#embed "../../../docs/create-stream.md" suffix(, 0)
  }},
  {"triggers", (const unsigned char[]){
#embed "../../../docs/triggers.md" suffix(, 0)
  }},
  {"live-bars", (const unsigned char[]){
#embed "../../../docs/live-bars.md" suffix(, 0)
  }},
  {"graphs", (const unsigned char[]){
#embed "../../../docs/graphs.md" suffix(, 0)
  }},
  {"changing-graphs", (const unsigned char[]){
#embed "../../../docs/changing-graphs.md" suffix(, 0)
  }},
  {"checkpoints", (const unsigned char[]){
#embed "../../../docs/checkpoints.md" suffix(, 0)
  }},
  {"replication", (const unsigned char[]){
#embed "../../../docs/replication.md" suffix(, 0)
  }},
  {"clusters", (const unsigned char[]){
#embed "../../../docs/clusters.md" suffix(, 0)
  }},
  {"storage", (const unsigned char[]){
#embed "../../../docs/storage.md" suffix(, 0)
  }},
  {"partitions", (const unsigned char[]){
#embed "../../../docs/partitions.md" suffix(, 0)
  }},
  {"isolation", (const unsigned char[]){
#embed "../../../docs/isolation.md" suffix(, 0)
  }},
  {"recovery", (const unsigned char[]){
#embed "../../../docs/recovery.md" suffix(, 0)
  }},
  {"backups", (const unsigned char[]){
#embed "../../../docs/backups.md" suffix(, 0)
  }},
  {"upgrading", (const unsigned char[]){
#embed "../../../docs/upgrading.md" suffix(, 0)
  }},
  {"command", (const unsigned char[]){
#embed "../../../docs/command.md" suffix(, 0)
  }},
  {"console", (const unsigned char[]){
#embed "../../../docs/console.md" suffix(, 0)
  }},
  {"testing", (const unsigned char[]){
#embed "../../../docs/testing.md" suffix(, 0)
  }},
  {"warnings", (const unsigned char[]){
#embed "../../../docs/warnings.md" suffix(, 0)
  }},
  {"debugging", (const unsigned char[]){
#embed "../../../docs/debugging.md" suffix(, 0)
  }},
  {"fast-scripts", (const unsigned char[]){
#embed "../../../docs/fast-scripts.md" suffix(, 0)
  }},
  {"editors", (const unsigned char[]){
#embed "../../../docs/editors.md" suffix(, 0)
  }},
  {"python", (const unsigned char[]){
#embed "../../../docs/python.md" suffix(, 0)
  }},
  {"dbapi", (const unsigned char[]){
#embed "../../../docs/dbapi.md" suffix(, 0)
  }},
  {"embedding", (const unsigned char[]){
#embed "../../../docs/embedding.md" suffix(, 0)
  }},
  {"policies", (const unsigned char[]){
#embed "../../../docs/policies.md" suffix(, 0)
  }},
  {"serve", (const unsigned char[]){
#embed "../../../docs/serve.md" suffix(, 0)
  }},
  {"serve-dolphindb", (const unsigned char[]){
#embed "../../../docs/serve-dolphindb.md" suffix(, 0)
  }},
  {"serve-tdengine", (const unsigned char[]){
#embed "../../../docs/serve-tdengine.md" suffix(, 0)
  }},
  {"rights", (const unsigned char[]){
#embed "../../../docs/rights.md" suffix(, 0)
  }},
  {"deploying", (const unsigned char[]){
#embed "../../../docs/deploying.md" suffix(, 0)
  }},
  {"operations", (const unsigned char[]){
#embed "../../../docs/operations.md" suffix(, 0)
  }},
  {"moving", (const unsigned char[]){
#embed "../../../docs/moving.md" suffix(, 0)
  }},
  {"remote", (const unsigned char[]){
#embed "../../../docs/remote.md" suffix(, 0)
  }},
  {"connections", (const unsigned char[]){
#embed "../../../docs/connections.md" suffix(, 0)
  }},
  {"kafka", (const unsigned char[]){
#embed "../../../docs/kafka.md" suffix(, 0)
  }},
  {"odbc-mysql", (const unsigned char[]){
#embed "../../../docs/odbc-mysql.md" suffix(, 0)
  }},
  {"scale-out", (const unsigned char[]){
#embed "../../../docs/scale-out.md" suffix(, 0)
  }},
  {"search", (const unsigned char[]){
#embed "../../../docs/search.md" suffix(, 0)
  }},
  {"wide-tables", (const unsigned char[]){
#embed "../../../docs/wide-tables.md" suffix(, 0)
  }},
  {"datax", (const unsigned char[]){
#embed "../../../docs/datax.md" suffix(, 0)
  }},
  {"tablestore", (const unsigned char[]){
#embed "../../../docs/tablestore.md" suffix(, 0)
  }},
  {"dolphindb", (const unsigned char[]){
#embed "../../../docs/dolphindb.md" suffix(, 0)
  }},
  {"plain-mode", (const unsigned char[]){
#embed "../../../docs/plain-mode.md" suffix(, 0)
  }},
  {"portable", (const unsigned char[]){
#embed "../../../docs/portable.md" suffix(, 0)
  }},
  {"limits", (const unsigned char[]){
#embed "../../../docs/limits.md" suffix(, 0)
  }},
  {"performance", (const unsigned char[]){
#embed "../../../docs/performance.md" suffix(, 0)
  }},
  {"reference/language", (const unsigned char[]){
#embed "../../../docs/reference/language.md" suffix(, 0)
  }},
  {"reference/warnings", (const unsigned char[]){
#embed "../../../docs/reference/warnings.md" suffix(, 0)
  }},
  {"reference/queries", (const unsigned char[]){
#embed "../../../docs/reference/queries.md" suffix(, 0)
  }},
  {"reference/files", (const unsigned char[]){
#embed "../../../docs/reference/files.md" suffix(, 0)
  }},
  {"reference/tdengine", (const unsigned char[]){
#embed "../../../docs/reference/tdengine.md" suffix(, 0)
  }},
  {"reference/create-stream", (const unsigned char[]){
#embed "../../../docs/reference/create-stream.md" suffix(, 0)
  }},
  {"reference/streams", (const unsigned char[]){
#embed "../../../docs/reference/streams.md" suffix(, 0)
  }},
  {"reference/delivery", (const unsigned char[]){
#embed "../../../docs/reference/delivery.md" suffix(, 0)
  }},
  {"reference/graphs", (const unsigned char[]){
#embed "../../../docs/reference/graphs.md" suffix(, 0)
  }},
  {"reference/backtests", (const unsigned char[]){
#embed "../../../docs/reference/backtests.md" suffix(, 0)
  }},
  {"reference/clusters", (const unsigned char[]){
#embed "../../../docs/reference/clusters.md" suffix(, 0)
  }},
  {"reference/storage", (const unsigned char[]){
#embed "../../../docs/reference/storage.md" suffix(, 0)
  }},
  {"reference/recovery", (const unsigned char[]){
#embed "../../../docs/reference/recovery.md" suffix(, 0)
  }},
  {"reference/resources", (const unsigned char[]){
#embed "../../../docs/reference/resources.md" suffix(, 0)
  }},
  {"reference/command", (const unsigned char[]){
#embed "../../../docs/reference/command.md" suffix(, 0)
  }},
  {"reference/tools", (const unsigned char[]){
#embed "../../../docs/reference/tools.md" suffix(, 0)
  }},
  {"reference/console", (const unsigned char[]){
#embed "../../../docs/reference/console.md" suffix(, 0)
  }},
  {"reference/python", (const unsigned char[]){
#embed "../../../docs/reference/python.md" suffix(, 0)
  }},
  {"reference/swift", (const unsigned char[]){
#embed "../../../docs/reference/swift.md" suffix(, 0)
  }},
  {"reference/server", (const unsigned char[]){
#embed "../../../docs/reference/server.md" suffix(, 0)
  }},
  {"reference/serve-dolphindb", (const unsigned char[]){
#embed "../../../docs/reference/serve-dolphindb.md" suffix(, 0)
  }},
  {"reference/serve-tdengine", (const unsigned char[]){
#embed "../../../docs/reference/serve-tdengine.md" suffix(, 0)
  }},
  {"reference/rights", (const unsigned char[]){
#embed "../../../docs/reference/rights.md" suffix(, 0)
  }},
  {"reference/dolphindb", (const unsigned char[]){
#embed "../../../docs/reference/dolphindb.md" suffix(, 0)
  }},
  {"reference/remote", (const unsigned char[]){
#embed "../../../docs/reference/remote.md" suffix(, 0)
  }},
  {"reference/odbc-mysql", (const unsigned char[]){
#embed "../../../docs/reference/odbc-mysql.md" suffix(, 0)
  }},
  {"reference/connections", (const unsigned char[]){
#embed "../../../docs/reference/connections.md" suffix(, 0)
  }},
  {"reference/dask", (const unsigned char[]){
#embed "../../../docs/reference/dask.md" suffix(, 0)
  }},
  {"reference/flink", (const unsigned char[]){
#embed "../../../docs/reference/flink.md" suffix(, 0)
  }},
  {"reference/search", (const unsigned char[]){
#embed "../../../docs/reference/search.md" suffix(, 0)
  }},
  {"reference/wide-tables", (const unsigned char[]){
#embed "../../../docs/reference/wide-tables.md" suffix(, 0)
  }},
  {"reference/stored", (const unsigned char[]){
#embed "../../../docs/reference/stored.md" suffix(, 0)
  }},
  {0, 0},
};

const WeirManualPage *weir_manual_pages(void) { return pages; }
