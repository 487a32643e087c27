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
 *   3 DIRECTORY 0 0 0 LENGTH, then NAME: the entry NAME is about to be created
 *   4 DIRECTORY 0 0 0 LENGTH, then NAME: the entry is about to be deleted
 *   5 DIRECTORY TO_DIRECTORY 0 0 LENGTH, then NAME/TO_NAME: the entry is about to be renamed
 *   6: like 1, for a truncation to OFFSET bytes
 * A directory is identified by its inode, and record 2 makes the changes of its entries durable. What
 * a record at byte POSITION deletes or replaces is kept as $POWERLOSS_JOURNAL.PID.deleted/POSITION; if
 * that is on another file system, the change counts as durable.
 *
 * While $POWERLOSS_STALL exists, fsync blocks. With $POWERLOSS_AFTER=N, the process is killed right
 * after its Nth change of a directory entry.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE /* it defines open() inline */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define STALL_MICROS 2000

enum kind { WRITE = 1, SYNC, CREATE, DELETE, RENAME, TRUNCATE };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int journal = -1;
static uint64_t position;
static const char *directory;
static const char *stall;
static long changes_left;
static char deleted[4096];

[[gnu::constructor]] static void begin() {
  directory = getenv("POWERLOSS_DIR");
  stall = getenv("POWERLOSS_STALL");
  const char *after = getenv("POWERLOSS_AFTER");
  changes_left = after == nullptr ? 0 : atol(after);
}

/* Returns this process's journal; the caller holds the lock. The launcher script also creates one. */
static int opened() {
  const char *name = getenv("POWERLOSS_JOURNAL");
  char path[4096];
  if (journal >= 0 || name == nullptr) {
    return journal >= 0;
  }
  snprintf(path, sizeof path, "%s.%d", name, (int)getpid());
  journal = (int)syscall(SYS_openat, AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  position = 0;
  snprintf(deleted, sizeof deleted, "%s.%d.deleted", name, (int)getpid());
  syscall(SYS_mkdirat, AT_FDCWD, deleted, 0700);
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

/* Whether the descriptor's path, followed by /name if there is one, is $POWERLOSS_DIR or below it. */
static int below(int fd, const char *name) {
  char link[64];
  char path[8192];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, 4096);
  if (length < 0) {
    return 0;
  }
  snprintf(path + length, 4096, "/%s/", name);
  size_t prefix = strlen(directory);
  return strncmp(path, directory, prefix) == 0 && path[prefix] == '/';
}

/* Whether the descriptor refers to a file below $POWERLOSS_DIR. */
static int watched(int fd, struct stat *file) {
  return directory != nullptr && fstat(fd, file) == 0 && S_ISREG(file->st_mode) && below(fd, "");
}

/* Whether the descriptor refers to $POWERLOSS_DIR, its parent, or a directory below it. */
static int watched_directory(int fd, struct stat *file) {
  return directory != nullptr && fstat(fd, file) == 0 && S_ISDIR(file->st_mode) &&
         below(fd, strrchr(directory, '/') + 1);
}

static void changing(enum kind kind, int fd, off_t offset, size_t length) {
  struct stat file;
  int error = errno;
  if (length == 0 || !watched(fd, &file)) {
    errno = error;
    return;
  }
  int flags = fcntl(fd, F_GETFL);
  if (kind == WRITE && flags >= 0 && (flags & O_APPEND)) {
    offset = file.st_size;
  } else if (offset < 0) {
    offset = lseek(fd, 0, SEEK_CUR);
  }
  char *kept = nullptr;
  uint64_t bytes = 0;
  if (offset < file.st_size) {
    uint64_t there = (uint64_t)(file.st_size - offset);
    bytes = there < length ? there : length;
    kept = malloc(bytes);
    char link[64];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    int in = (int)syscall(SYS_openat, AT_FDCWD, link, O_RDONLY | O_CLOEXEC, 0);
    ssize_t got = kept == nullptr || in < 0 ? -1 : pread(in, kept, bytes, offset);
    if (got < 0) {
      abort(); /* the overwritten durable bytes would be missing from the journal */
    }
    bytes = (uint64_t)got;
    close(in);
  }
  uint64_t head[] = {kind, file.st_ino, (uint64_t)offset, length, (uint64_t)file.st_size, bytes};
  pthread_mutex_lock(&lock);
  if (opened()) {
    put(head, sizeof head);
    put(kept, bytes);
  }
  pthread_mutex_unlock(&lock);
  free(kept);
  errno = error;
}

static void writing(int fd, off_t offset, size_t length) { changing(WRITE, fd, offset, length); }

static int synced(int fd, long call) {
  struct stat file;
  int error = errno;
  int ours = watched(fd, &file) || watched_directory(fd, &file);
  while (ours && stall != nullptr && access(stall, F_OK) == 0) {
    usleep(STALL_MICROS);
  }
  errno = error;
  pthread_mutex_lock(&lock);
  uint64_t before = position;
  pthread_mutex_unlock(&lock);
  int result = (int)syscall(call, fd);
  if (result == 0 && ours) {
    uint64_t head[] = {SYNC, file.st_ino, before, 0, 0, 0};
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

int ftruncate(int fd, off_t length) {
  struct stat file;
  if (watched(fd, &file) && length < file.st_size) {
    changing(TRUNCATE, fd, length, (size_t)(file.st_size - length));
  }
  return (int)syscall(SYS_ftruncate, fd, length);
}

int ftruncate64(int fd, off_t length) { return ftruncate(fd, length); }

struct entry {
  uint64_t parent;
  const char *name;
};

/* Finds the directory entry of a path, and returns whether it is $POWERLOSS_DIR or below it. */
static int locate(int at, const char *path, struct entry *entry) {
  char parent[4096];
  struct stat file;
  const char *slash = strrchr(path, '/');
  entry->name = slash == nullptr ? path : slash + 1;
  if (directory == nullptr || *entry->name == 0) {
    return 0;
  }
  snprintf(parent, sizeof parent, "%.*s.", (int)(entry->name - path), path);
  int fd = (int)syscall(SYS_openat, at, parent, O_PATH | O_CLOEXEC, 0);
  if (fd < 0) {
    return 0;
  }
  int ours = fstat(fd, &file) == 0 && below(fd, entry->name);
  entry->parent = ours ? file.st_ino : 0;
  close(fd);
  return ours;
}

static int exists(int at, const char *path) {
  struct stat file;
  return fstatat(at, path, &file, AT_SYMLINK_NOFOLLOW) == 0;
}

/* A change of a directory entry that is in progress. The lock is held, so that the order is exact. */
struct change {
  int journaled;
  uint64_t position;
  uint64_t durable_in; /* the directory, if the change cannot be undone */
  char kept[4200];
};

static void begin_change(struct change *change, enum kind kind, struct entry *entry, struct entry *to) {
  char names[8192];
  int length = snprintf(names, sizeof names, to ? "%s/%s" : "%s", entry->name, to ? to->name : "");
  uint64_t head[] = {kind, entry->parent, to ? to->parent : 0, 0, 0, (uint64_t)length};
  pthread_mutex_lock(&lock);
  if (!opened()) {
    abort();
  }
  change->journaled = 1;
  change->position = position;
  snprintf(change->kept, sizeof change->kept, "%s/%llu", deleted, (unsigned long long)position);
  put(head, sizeof head);
  put(names, (size_t)length);
}

static int end_change(struct change *change, long result) {
  if (!change->journaled) {
    return (int)result;
  }
  int error = errno;
  if (result < 0) {
    position = change->position;
    syscall(SYS_unlinkat, AT_FDCWD, change->kept, 0);
    syscall(SYS_ftruncate, journal, position);
    lseek(journal, (off_t)position, SEEK_SET);
  } else {
    if (change->durable_in != 0) {
      uint64_t head[] = {SYNC, change->durable_in, position, 0, 0, 0};
      put(head, sizeof head);
    }
    if (changes_left > 0 && --changes_left == 0) {
      kill(getpid(), SIGKILL);
    }
  }
  pthread_mutex_unlock(&lock);
  errno = error;
  return (int)result;
}

static void creating(struct change *change, int at, const char *path) {
  struct entry entry;
  if (locate(at, path, &entry) && !exists(at, path)) {
    begin_change(change, CREATE, &entry, nullptr);
  }
}

static int open_at(int at, const char *path, int flags, va_list more) {
  struct change change = {0};
  int mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(more, int) : 0;
  if (flags & O_CREAT) {
    creating(&change, at, path);
  }
  return end_change(&change, syscall(SYS_openat, at, path, flags, mode));
}

#define OPEN(at)                                 \
  {                                              \
    va_list more;                                \
    va_start(more, flags);                       \
    int result = open_at(at, path, flags, more); \
    va_end(more);                                \
    return result;                               \
  }

int open(const char *path, int flags, ...) OPEN(AT_FDCWD)
int open64(const char *path, int flags, ...) OPEN(AT_FDCWD)
int openat(int at, const char *path, int flags, ...) OPEN(at)
int openat64(int at, const char *path, int flags, ...) OPEN(at)

int mkdir(const char *path, mode_t mode) {
  struct change change = {0};
  creating(&change, AT_FDCWD, path);
  return end_change(&change, syscall(SYS_mkdirat, AT_FDCWD, path, mode));
}

int link(const char *existing, const char *path) {
  struct change change = {0};
  creating(&change, AT_FDCWD, path);
  return end_change(&change, syscall(SYS_linkat, AT_FDCWD, existing, AT_FDCWD, path, 0));
}

int symlink(const char *target, const char *path) {
  struct change change = {0};
  creating(&change, AT_FDCWD, path);
  return end_change(&change, syscall(SYS_symlinkat, target, AT_FDCWD, path));
}

/* Whether unlinkat would succeed. Unlike it, a rename accepts any file and any directory. */
static int deletable(int at, const char *path, int flags) {
  struct stat file;
  if (fstatat(at, path, &file, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISDIR(file.st_mode) != !(flags & AT_REMOVEDIR)) {
    return 0;
  }
  if (!S_ISDIR(file.st_mode)) {
    return 1;
  }
  DIR *entries = fdopendir((int)syscall(SYS_openat, at, path, O_RDONLY | O_CLOEXEC, 0));
  if (entries == nullptr) {
    return 0;
  }
  int count = 0;
  while (readdir(entries) != nullptr) {
    count++;
  }
  closedir(entries);
  return count <= 2; /* "." and ".." */
}

int unlinkat(int at, const char *path, int flags) {
  struct change change = {0};
  struct entry entry;
  if (locate(at, path, &entry) && deletable(at, path, flags)) {
    begin_change(&change, DELETE, &entry, nullptr);
    if (syscall(SYS_renameat2, at, path, AT_FDCWD, change.kept, 0) == 0) {
      return end_change(&change, 0);
    }
    change.durable_in = entry.parent;
  }
  return end_change(&change, syscall(SYS_unlinkat, at, path, flags));
}

int unlink(const char *path) { return unlinkat(AT_FDCWD, path, 0); }

int rmdir(const char *path) { return unlinkat(AT_FDCWD, path, AT_REMOVEDIR); }

int remove(const char *path) {
  int result = unlink(path);
  return result != 0 && errno == EISDIR ? rmdir(path) : result;
}

int renameat(int at, const char *path, int to_at, const char *to_path) {
  struct change change = {0};
  struct entry entry;
  struct entry to;
  if (locate(at, path, &entry) && locate(to_at, to_path, &to)) {
    begin_change(&change, RENAME, &entry, &to);
    if (exists(to_at, to_path) && syscall(SYS_linkat, to_at, to_path, AT_FDCWD, change.kept, 0) != 0) {
      change.durable_in = to.parent;
    }
  }
  return end_change(&change, syscall(SYS_renameat2, at, path, to_at, to_path, 0));
}

int rename(const char *path, const char *to_path) { return renameat(AT_FDCWD, path, AT_FDCWD, to_path); }
