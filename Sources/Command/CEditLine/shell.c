// The commands that the prompt shares with a shell.
#define _GNU_SOURCE
#include "weir_edit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

int weir_edit_run_shell(const char *command) {
  int status = system(command);
  if (status < 0) return -1;
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

const char *weir_edit_change_directory(const char *path) { return chdir(path) == 0 ? NULL : strerror(errno); }

int weir_edit_set_aside(int descriptor, int replacement) {
  int source = replacement < 0 ? open("/dev/null", O_RDONLY) : dup(replacement);
  if (source < 0) return descriptor;
  int copy = fcntl(descriptor, F_DUPFD_CLOEXEC, 3);
  if (copy >= 0) dup2(source, descriptor);
  close(source);
  return copy < 0 ? descriptor : copy;
}
