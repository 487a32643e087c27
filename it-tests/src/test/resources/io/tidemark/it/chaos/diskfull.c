/*
 * An LD_PRELOAD library that fails chosen file operations below $DISKFULL_DIR with ENOSPC.
 *
 * The file $DISKFULL_RULE holds "SKIP LASTING PATTERN". Of the operations whose "NAME PATH" matches the
 * glob PATTERN, SKIP succeed and the next one fails. If LASTING is 1, so do all later operations. NAME is
 * create, write, fsync or rename. The first failure is recorded in $DISKFULL_RULE.hit.
 *
 * Linux marks the pages of a failed fsync clean, so they reach the disk only if they are written again.
 * After a failed fsync of the open log segment, $DISKFULL_RULE.dropped exists until a process has done so.
 *
 * The write of a "fatal error" to the standard error returns a second late. A process that flushes its
 * log before it exits therefore lives on for a moment, as an embedded member does.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE /* it defines open() inline */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static atomic_long matches;
static atomic_int failed;
static atomic_long unsynced = -1; /* the lowest offset in the open segment that awaits an fsync */

static void record(const char *rule, const char *operation) {
  char name[PATH_MAX];
  snprintf(name, sizeof name, "%s.hit", rule);
  int file = syscall(SYS_openat, AT_FDCWD, name, O_WRONLY | O_CREAT, 0600);
  syscall(SYS_write, file, operation, strlen(operation));
  close(file);
}

static int fails(const char *name, const char *path) {
  const char *directory = getenv("DISKFULL_DIR"), *rule = getenv("DISKFULL_RULE");
  if (directory == nullptr || strncmp(path, directory, strlen(directory)) != 0) return 0;
  int file = syscall(SYS_openat, AT_FDCWD, rule, O_RDONLY);
  if (file < 0) return 0;
  char text[256] = "", pattern[256], operation[PATH_MAX + 16];
  long skip;
  int lasting, valid = read(file, text, sizeof text - 1) > 0;
  close(file);
  if (!valid || sscanf(text, "%ld %d %255[^\n]", &skip, &lasting, pattern) != 3) return 0;
  snprintf(operation, sizeof operation, "%s %s", name, path);
  if (!failed && fnmatch(pattern, operation, 0) == 0 && matches++ == skip) {
    failed = 1;
    record(rule, operation);
  } else if (!failed || !lasting) {
    return 0;
  }
  errno = ENOSPC;
  return 1;
}

static int path_of(int fd, char path[PATH_MAX]) {
  char link[32];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  return readlink(link, path, PATH_MAX - 1) > 0;
}

/* Returns whether a path is the open log segment, and the name of the file for its dropped pages. */
static int is_segment(const char *path, char dropped[PATH_MAX]) {
  return strstr(path, "/log_inprogress_") != nullptr &&
         snprintf(dropped, PATH_MAX, "%s.dropped", getenv("DISKFULL_RULE")) > 0;
}

static int write_fails(int fd, off_t offset) {
  char path[PATH_MAX] = "", dropped[PATH_MAX];
  if (!path_of(fd, path)) return 0;
  if (fails("write", path)) return 1;
  if (is_segment(path, dropped)) {
    off_t at = offset < 0 ? lseek(fd, 0, SEEK_CUR) : offset, first;
    if (unsynced < 0 || at < unsynced) unsynced = at;
    int file = syscall(SYS_openat, AT_FDCWD, dropped, O_RDONLY);
    if (file >= 0 && read(file, &first, sizeof first) > 0 && at <= first) unlink(dropped);
    if (file >= 0) close(file);
  }
  return 0;
}

static int fsync_fails(int fd) {
  char path[PATH_MAX] = "", dropped[PATH_MAX];
  int failure = path_of(fd, path) && fails("fsync", path);
  off_t first = is_segment(path, dropped) ? atomic_exchange(&unsynced, -1) : -1;
  if (failure && first >= 0) {
    int file = syscall(SYS_openat, AT_FDCWD, dropped, O_WRONLY | O_CREAT, 0600);
    syscall(SYS_write, file, &first, sizeof first);
    close(file);
    errno = ENOSPC;
  }
  return failure;
}

ssize_t write(int fd, const void *bytes, size_t length) {
  if (write_fails(fd, -1)) return -1;
  ssize_t written = syscall(SYS_write, fd, bytes, length);
  if (fd == STDERR_FILENO && memmem(bytes, length, "fatal error", 11) != nullptr) sleep(1);
  return written;
}

ssize_t pwrite(int fd, const void *bytes, size_t length, off_t offset) {
  return write_fails(fd, offset) ? -1 : syscall(SYS_pwrite64, fd, bytes, length, offset);
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off_t offset) {
  return pwrite(fd, bytes, length, offset);
}

int fsync(int fd) { return fsync_fails(fd) ? -1 : syscall(SYS_fsync, fd); }

int fdatasync(int fd) { return fsync_fails(fd) ? -1 : syscall(SYS_fdatasync, fd); }

#define OPEN(name)                                                                         \
  int name(const char *path, int flags, ...) {                                             \
    va_list more;                                                                          \
    va_start(more, flags);                                                                 \
    int mode = flags & O_CREAT ? va_arg(more, int) : 0;                                    \
    va_end(more);                                                                          \
    if ((flags & O_CREAT) && access(path, F_OK) != 0 && fails("create", path)) return -1;  \
    return syscall(SYS_openat, AT_FDCWD, path, flags, mode);                               \
  }

OPEN(open)
OPEN(open64)

int mkdir(const char *path, mode_t mode) {
  if (access(path, F_OK) != 0 && fails("create", path)) return -1;
  return syscall(SYS_mkdirat, AT_FDCWD, path, mode);
}

int link(const char *existing, const char *path) {
  return fails("create", path) ? -1 : syscall(SYS_linkat, AT_FDCWD, existing, AT_FDCWD, path, 0);
}

int rename(const char *path, const char *to) {
  return fails("rename", path) ? -1 : syscall(SYS_renameat2, AT_FDCWD, path, AT_FDCWD, to, 0);
}
