/*
 * An LD_PRELOAD library that journals the writes that a power failure could lose. Before each write to a
 * file below $POWERLOSS_DIR it records the old contents, and after each fsync it marks the earlier
 * writes as durable. Writes that it cannot intercept (mmap, in-kernel copies) count as durable, so
 * undoing the journal never removes data that was fsynced.
 *
 * The journal is $POWERLOSS_JOURNAL.PID, records of 64-bit words in the machine's order:
 *   1 INODE OFFSET LENGTH SIZE KEPT, then KEPT bytes: LENGTH bytes are about to be written at OFFSET of a
 *     file of SIZE bytes, and the KEPT bytes are the old contents
 *   2 INODE POSITION 0 0 0: the writes journaled before byte POSITION are durable
 * While $POWERLOSS_STALL exists, fsync blocks.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define STALL_MICROS 2000

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int journal = -1;
static uint64_t position;
static const char *directory;
static const char *stall;

__attribute__((constructor)) static void begin(void) {
  directory = getenv("POWERLOSS_DIR");
  stall = getenv("POWERLOSS_STALL");
}

/* Returns this process's journal; the caller holds the lock. The launcher script also creates one. */
static int opened(void) {
  const char *name = getenv("POWERLOSS_JOURNAL");
  char path[4096];
  if (journal >= 0 || name == NULL) {
    return journal >= 0;
  }
  snprintf(path, sizeof path, "%s.%d", name, (int)getpid());
  journal = (int)syscall(SYS_openat, AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  position = 0;
  return journal >= 0;
}

static void put(const void *bytes, size_t length) {
  const char *at = bytes;
  while (length > 0) {
    ssize_t done = syscall(SYS_write, journal, at, length);
    if (done <= 0) {
      abort(); /* undoing a journal with a gap would remove durable data */
    }
    at += done;
    length -= (size_t)done;
    position += (uint64_t)done;
  }
}

/* Whether the descriptor refers to a file below $POWERLOSS_DIR. */
static int watched(int fd, struct stat *file) {
  char link[64];
  char path[4096];
  if (directory == NULL || fstat(fd, file) != 0 || !S_ISREG(file->st_mode)) {
    return 0;
  }
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path);
  size_t below = strlen(directory);
  return length > (ssize_t)below && strncmp(path, directory, below) == 0 && path[below] == '/';
}

static void writing(int fd, off_t offset, size_t length) {
  struct stat file;
  int error = errno;
  if (length == 0 || !watched(fd, &file)) {
    errno = error;
    return;
  }
  int flags = fcntl(fd, F_GETFL);
  if (flags >= 0 && (flags & O_APPEND)) {
    offset = file.st_size;
  } else if (offset < 0) {
    offset = lseek(fd, 0, SEEK_CUR);
  }
  char *kept = NULL;
  uint64_t bytes = 0;
  if (offset < file.st_size) {
    uint64_t there = (uint64_t)(file.st_size - offset);
    bytes = there < length ? there : length;
    kept = malloc(bytes);
    char link[64];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    int in = (int)syscall(SYS_openat, AT_FDCWD, link, O_RDONLY | O_CLOEXEC, 0);
    ssize_t got = kept == NULL || in < 0 ? -1 : pread(in, kept, bytes, offset);
    if (got < 0) {
      abort(); /* the overwritten durable bytes would be missing from the journal */
    }
    bytes = (uint64_t)got;
    close(in);
  }
  uint64_t head[] = {1, file.st_ino, (uint64_t)offset, length, (uint64_t)file.st_size, bytes};
  pthread_mutex_lock(&lock);
  if (opened()) {
    put(head, sizeof head);
    put(kept, bytes);
  }
  pthread_mutex_unlock(&lock);
  free(kept);
  errno = error;
}

static int synced(int fd, long call) {
  struct stat file;
  int error = errno;
  int ours = watched(fd, &file);
  while (ours && stall != NULL && access(stall, F_OK) == 0) {
    usleep(STALL_MICROS);
  }
  errno = error;
  pthread_mutex_lock(&lock);
  uint64_t before = position;
  pthread_mutex_unlock(&lock);
  int result = (int)syscall(call, fd);
  if (result == 0 && ours) {
    uint64_t head[] = {2, file.st_ino, before, 0, 0, 0};
    pthread_mutex_lock(&lock);
    if (opened()) {
      put(head, sizeof head);
    }
    pthread_mutex_unlock(&lock);
    errno = error;
  }
  return result;
}

int fsync(int fd) { return synced(fd, SYS_fsync); }

int fdatasync(int fd) { return synced(fd, SYS_fdatasync); }

ssize_t write(int fd, const void *bytes, size_t length) {
  writing(fd, -1, length);
  return syscall(SYS_write, fd, bytes, length);
}

ssize_t pwrite(int fd, const void *bytes, size_t length, off_t offset) {
  writing(fd, offset, length);
  return syscall(SYS_pwrite64, fd, bytes, length, offset);
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off_t offset) {
  return pwrite(fd, bytes, length, offset);
}

static size_t total(const struct iovec *parts, int count) {
  size_t length = 0;
  for (int i = 0; i < count; i++) {
    length += parts[i].iov_len;
  }
  return length;
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  writing(fd, -1, total(parts, count));
  return syscall(SYS_writev, fd, parts, count);
}
