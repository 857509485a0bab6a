// The help texts of the functions. The compiler reads the files of `Topics/`, so no copy can be out of date.
#include "help_topics.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const WeirHelpTopic topics[] = {
  {"backtests", (const unsigned char[]){
#embed "Topics/backtests.txt" suffix(, 0)
  }},
  {"charts", (const unsigned char[]){
#embed "Topics/charts.txt" suffix(, 0)
  }},
  {"clusters", (const unsigned char[]){
#embed "Topics/clusters.txt" suffix(, 0)
  }},
  {"construction", (const unsigned char[]){
#embed "Topics/construction.txt" suffix(, 0)
  }},
  {"cumulative-windows", (const unsigned char[]){
#embed "Topics/cumulative-windows.txt" suffix(, 0)
  }},
  {"databases", (const unsigned char[]){
#embed "Topics/databases.txt" suffix(, 0)
  }},
  {"dates", (const unsigned char[]){
#embed "Topics/dates.txt" suffix(, 0)
  }},
  {"events", (const unsigned char[]){
#embed "Topics/events.txt" suffix(, 0)
  }},
  {"files", (const unsigned char[]){
#embed "Topics/files.txt" suffix(, 0)
  }},
  {"finance", (const unsigned char[]){
#embed "Topics/finance.txt" suffix(, 0)
  }},
  {"graphs", (const unsigned char[]){
#embed "Topics/graphs.txt" suffix(, 0)
  }},
  {"higher-order", (const unsigned char[]){
#embed "Topics/higher-order.txt" suffix(, 0)
  }},
  {"jobs", (const unsigned char[]){
#embed "Topics/jobs.txt" suffix(, 0)
  }},
  {"joins", (const unsigned char[]){
#embed "Topics/joins.txt" suffix(, 0)
  }},
  {"kafka", (const unsigned char[]){
#embed "Topics/kafka.txt" suffix(, 0)
  }},
  {"learning", (const unsigned char[]){
#embed "Topics/learning.txt" suffix(, 0)
  }},
  {"mathematics", (const unsigned char[]){
#embed "Topics/mathematics.txt" suffix(, 0)
  }},
  {"moving-windows", (const unsigned char[]){
#embed "Topics/moving-windows.txt" suffix(, 0)
  }},
  {"mqtt-http", (const unsigned char[]){
#embed "Topics/mqtt-http.txt" suffix(, 0)
  }},
  {"nulls", (const unsigned char[]){
#embed "Topics/nulls.txt" suffix(, 0)
  }},
  {"odbc-mysql", (const unsigned char[]){
#embed "Topics/odbc-mysql.txt" suffix(, 0)
  }},
  {"operators", (const unsigned char[]){
#embed "Topics/operators.txt" suffix(, 0)
  }},
  {"optimisation", (const unsigned char[]){
#embed "Topics/optimisation.txt" suffix(, 0)
  }},
  {"random", (const unsigned char[]){
#embed "Topics/random.txt" suffix(, 0)
  }},
  {"reshaping", (const unsigned char[]){
#embed "Topics/reshaping.txt" suffix(, 0)
  }},
  {"row-functions", (const unsigned char[]){
#embed "Topics/row-functions.txt" suffix(, 0)
  }},
  {"search", (const unsigned char[]){
#embed "Topics/search.txt" suffix(, 0)
  }},
  {"series-databases", (const unsigned char[]){
#embed "Topics/series-databases.txt" suffix(, 0)
  }},
  {"series-queries", (const unsigned char[]){
#embed "Topics/series-queries.txt" suffix(, 0)
  }},
  {"servers", (const unsigned char[]){
#embed "Topics/servers.txt" suffix(, 0)
  }},
  {"sessions", (const unsigned char[]){
#embed "Topics/sessions.txt" suffix(, 0)
  }},
  {"statistics", (const unsigned char[]){
#embed "Topics/statistics.txt" suffix(, 0)
  }},
  {"streams", (const unsigned char[]){
#embed "Topics/streams.txt" suffix(, 0)
  }},
  {"strings", (const unsigned char[]){
#embed "Topics/strings.txt" suffix(, 0)
  }},
  {"tables", (const unsigned char[]){
#embed "Topics/tables.txt" suffix(, 0)
  }},
  {"types", (const unsigned char[]){
#embed "Topics/types.txt" suffix(, 0)
  }},
  {"users", (const unsigned char[]){
#embed "Topics/users.txt" suffix(, 0)
  }},
  {"wide-tables", (const unsigned char[]){
#embed "Topics/wide-tables.txt" suffix(, 0)
  }},
  {0, 0},
};

const WeirHelpTopic *weir_help_topics(void) { return topics; }
