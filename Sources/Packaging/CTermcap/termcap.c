// The functions of termcap that libedit calls, for the library of the wheel. manylinux does not allow a wheel to need
// libtinfo, so it is loaded when the prompt starts. Without it, libedit takes the terminal for a dumb one.
#include "CTermcap.h"

#include <dlfcn.h>
#include <stddef.h>

// Only the thread that reads lines calls it.
static void *find(const char *name) {
  static void *library;
  if (library == NULL) library = dlopen("libtinfo.so.6", RTLD_LAZY | RTLD_LOCAL);
  if (library == NULL) library = dlopen("libtinfo.so.5", RTLD_LAZY | RTLD_LOCAL);
  return library == NULL ? NULL : dlsym(library, name);
}

int tgetent(char *buffer, const char *terminal) {
  int (*function)(char *, const char *) = find("tgetent");
  return function == NULL ? -1 : function(buffer, terminal);
}

int tgetflag(const char *name) {
  int (*function)(const char *) = find("tgetflag");
  return function == NULL ? 0 : function(name);
}

int tgetnum(const char *name) {
  int (*function)(const char *) = find("tgetnum");
  return function == NULL ? -1 : function(name);
}

char *tgetstr(const char *name, char **area) {
  char *(*function)(const char *, char **) = find("tgetstr");
  return function == NULL ? NULL : function(name, area);
}

char *tgoto(const char *capability, int column, int row) {
  char *(*function)(const char *, int, int) = find("tgoto");
  return function == NULL ? NULL : function(capability, column, row);
}

int tputs(const char *text, int lines, int (*put)(int)) {
  int (*function)(const char *, int, int (*)(int)) = find("tputs");
  return function == NULL ? -1 : function(text, lines, put);
}
