// The files of the console's page. The compiler reads them from `Page/`, and a change of one compiles only this file.
#include "CConsole.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const WeirConsoleFile files[] = {
  {"index.html", (const unsigned char[]){
#embed "Page/index.html" suffix(, 0)
  }},
  {"console.css", (const unsigned char[]){
#embed "Page/console.css" suffix(, 0)
  }},
  {"icon.svg", (const unsigned char[]){
#embed "Page/icon.svg" suffix(, 0)
  }},
  {"main.js", (const unsigned char[]){
#embed "Page/main.js" suffix(, 0)
  }},
  {"dom.js", (const unsigned char[]){
#embed "Page/dom.js" suffix(, 0)
  }},
  {"connection.js", (const unsigned char[]){
#embed "Page/connection.js" suffix(, 0)
  }},
  {"editor.js", (const unsigned char[]){
#embed "Page/editor.js" suffix(, 0)
  }},
  {"syntax.js", (const unsigned char[]){
#embed "Page/syntax.js" suffix(, 0)
  }},
  {"language.js", (const unsigned char[]){
#embed "Page/language.js" suffix(, 0)
  }},
  {"results.js", (const unsigned char[]){
#embed "Page/results.js" suffix(, 0)
  }},
  {"chart.js", (const unsigned char[]){
#embed "Page/chart.js" suffix(, 0)
  }},
  {"scripts.js", (const unsigned char[]){
#embed "Page/scripts.js" suffix(, 0)
  }},
  {"tabs.js", (const unsigned char[]){
#embed "Page/tabs.js" suffix(, 0)
  }},
  {"import.js", (const unsigned char[]){
#embed "Page/import.js" suffix(, 0)
  }},
  {"destination.js", (const unsigned char[]){
#embed "Page/destination.js" suffix(, 0)
  }},
  {"table.js", (const unsigned char[]){
#embed "Page/table.js" suffix(, 0)
  }},
  {"grid.js", (const unsigned char[]){
#embed "Page/grid.js" suffix(, 0)
  }},
  {"catalog.js", (const unsigned char[]){
#embed "Page/catalog.js" suffix(, 0)
  }},
  {"streams.js", (const unsigned char[]){
#embed "Page/streams.js" suffix(, 0)
  }},
  {"cluster.js", (const unsigned char[]){
#embed "Page/cluster.js" suffix(, 0)
  }},
  {"examples.js", (const unsigned char[]){
#embed "Page/examples.js" suffix(, 0)
  }},
  {0, 0},
};

const WeirConsoleFile *weir_console_files(void) { return files; }
