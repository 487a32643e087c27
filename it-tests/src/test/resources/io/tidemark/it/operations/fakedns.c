/*
 * Preloaded into a member: resolves names under ".test" from the directory $FAKE_DNS.
 *
 * The file NAME holds the name's addresses, separated by white space; without it the name doesn't
 * exist. A lookup blocks while NAME.hang exists, like one whose queries are dropped. Each lookup
 * appends one byte to NAME.lookups, and one that blocks creates NAME.blocked.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

typedef int (*lookup_fn)(const char *, const char *, const struct addrinfo *, struct addrinfo **);

static const char *file_of(char *path, const char *name, const char *suffix) {
  snprintf(path, PATH_MAX, "%s/%s%s", getenv("FAKE_DNS"), name, suffix);
  return path;
}

static void mark(const char *path) {
  FILE *file = fopen(path, "a");
  if (file != nullptr) {
    fputc('.', file);
    fclose(file);
  }
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **result) {
  lookup_fn real = (lookup_fn)dlsym(RTLD_NEXT, "getaddrinfo");
  const char *domain = name == nullptr ? nullptr : strrchr(name, '.');
  if (domain == nullptr || strcmp(domain, ".test") != 0) {
    return real(name, service, hints, result);
  }
  char path[PATH_MAX];
  mark(file_of(path, name, ".lookups"));
  if (access(file_of(path, name, ".hang"), F_OK) == 0) {
    mark(file_of(path, name, ".blocked"));
    while (access(file_of(path, name, ".hang"), F_OK) == 0) {
      usleep(10000);
    }
    return EAI_AGAIN;
  }
  FILE *records = fopen(file_of(path, name, ""), "r");
  if (records == nullptr) {
    return EAI_NONAME;
  }
  char address[64];
  struct addrinfo **tail = result;
  *tail = nullptr;
  while (fscanf(records, "%63s", address) == 1 && real(address, service, hints, tail) == 0) {
    while (*tail != nullptr) {
      tail = &(*tail)->ai_next;
    }
  }
  fclose(records);
  return *result == nullptr ? EAI_NONAME : 0;
}
