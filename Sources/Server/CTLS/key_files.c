#include <sys/stat.h>

#include "CTLS.h"

bool weir_is_private_file(const char *path) {
  struct stat status;
  return stat(path, &status) == 0 && (status.st_mode & (S_IRWXG | S_IRWXO)) == 0;
}
