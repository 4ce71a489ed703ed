// Makes the folders in TDNODE_FAULTY_FOLDERS (separated by colons) behave like bad disks, by replacing the file functions of
// 64-bit glibc that libuv calls. The first byte of the file `<folder>.state` is the folder's current state.
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

// In the order of DISK_STATES in faulty-disk.ts, which describes them.
enum state { SOUND, FULL, READ_ONLY, SYNC_FAILS, ALL_FAILS, SYNC_HANGS, WRITES_HANG, ALL_HANGS, SLOW, OVER_QUOTA, STALE, CORRUPT };
// GROW is a change that needs space.
enum action { READ, CHANGE, GROW, SYNC };
enum { MAX_DISKS = 8, POLL_US = 10000, SLOW_WRITE_US = 5000, SLOW_SYNC_US = 100000, AT_POSITION = -1, SYSCALL_ARGS = 6 };

struct disk {
  const char *folder;
  const volatile unsigned char *state;
};

static struct disk disks[MAX_DISKS];
static int disk_count;

// The function that `name` replaces.
#define REAL(name) ({ \
  static __typeof__(name) *real; \
  if (real == NULL) real = dlsym(RTLD_NEXT, #name); \
  real; \
})

static void require(bool is_met, const char *file) {
  if (is_met) return;
  perror(file);
  abort();
}

__attribute__((constructor)) static void map_states(void) {
  char *rest = strdup(getenv("TDNODE_FAULTY_FOLDERS"));
  while (rest != NULL) {
    const char *folder = strsep(&rest, ":");
    char file[PATH_MAX];
    snprintf(file, sizeof file, "%s.state", folder);
    int fd = open(file, O_RDWR | O_CREAT, 0600);
    require(disk_count < MAX_DISKS && fd >= 0 && ftruncate(fd, 1) == 0, file);
    void *state = mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0);
    require(state != MAP_FAILED, file);
    close(fd);
    disks[disk_count++] = (struct disk){folder, state};
  }
}

// NULL if the absolute path is in none of the folders.
static const struct disk *disk_of_path(const char *path) {
  for (int i = 0; i < disk_count; i++) {
    size_t length = strlen(disks[i].folder);
    if (strncmp(path, disks[i].folder, length) != 0) continue;
    if (path[length] == '/' || path[length] == '\0') return &disks[i];
  }
  return NULL;
}

// Also NULL while all disks are sound, which saves a system call. The link of an unlinked file still starts with its folder.
static const struct disk *disk_of_fd(int fd) {
  bool has_fault = false;
  for (int i = 0; i < disk_count; i++) has_fault |= *disks[i].state != SOUND;
  if (!has_fault) return NULL;
  char link[32], path[PATH_MAX];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path - 1);
  if (length < 0) return NULL;
  path[length] = '\0';
  return disk_of_path(path);
}

static bool hangs(enum state state, enum action action) {
  if (state == SYNC_HANGS) return action == SYNC;
  if (state == WRITES_HANG) return action != READ;
  return state == ALL_HANGS;
}

static int error_of(enum state state, enum action action) {
  if (state == FULL && action == GROW) return ENOSPC;
  if (state == OVER_QUOTA && action == GROW) return EDQUOT;
  if (state == STALE) return ESTALE;
  if (state == CORRUPT && action == READ) return EUCLEAN;
  if (state == READ_ONLY && action != READ) return EROFS;
  if (state == SYNC_FAILS && action == SYNC) return EIO;
  return state == ALL_FAILS ? EIO : 0;
}

// Takes as long as the disk would. Sets errno if the action fails.
static bool fails(const struct disk *disk, enum action action) {
  if (disk == NULL) return false;
  while (hangs(*disk->state, action)) usleep(POLL_US);
  if (*disk->state == SLOW && action != READ) usleep(action == SYNC ? SLOW_SYNC_US : SLOW_WRITE_US);
  int error = error_of(*disk->state, action);
  if (error != 0) errno = error;
  return error != 0;
}

// Overwriting needs no space, so it works on a full disk.
static bool write_fails(int fd, off64_t offset, size_t length) {
  const struct disk *disk = disk_of_fd(fd);
  struct stat file;
  if (disk == NULL || fstat(fd, &file) != 0) return false;
  if (fcntl(fd, F_GETFL) & O_APPEND) offset = file.st_size;
  if (offset == AT_POSITION) offset = lseek(fd, 0, SEEK_CUR);
  return fails(disk, offset + (off64_t)length > file.st_size ? GROW : CHANGE);
}

static size_t length_of(const struct iovec *parts, int count) {
  size_t length = 0;
  for (int i = 0; i < count; i++) length += parts[i].iov_len;
  return length;
}

#define REPLACE(type, name, parameters, arguments, has_failed) \
  type name parameters { return (has_failed) ? -1 : REAL(name) arguments; }

REPLACE(ssize_t, read, (int fd, void *to, size_t n), (fd, to, n), fails(disk_of_fd(fd), READ))
REPLACE(ssize_t, readv, (int fd, const struct iovec *to, int n), (fd, to, n), fails(disk_of_fd(fd), READ))
REPLACE(ssize_t, pread64, (int fd, void *to, size_t n, off64_t at), (fd, to, n, at), fails(disk_of_fd(fd), READ))
REPLACE(ssize_t, preadv64, (int fd, const struct iovec *to, int n, off64_t at), (fd, to, n, at), fails(disk_of_fd(fd), READ))
REPLACE(ssize_t, write, (int fd, const void *from, size_t n), (fd, from, n), write_fails(fd, AT_POSITION, n))
REPLACE(ssize_t, writev, (int fd, const struct iovec *from, int n), (fd, from, n),
        write_fails(fd, AT_POSITION, length_of(from, n)))
REPLACE(ssize_t, pwrite64, (int fd, const void *from, size_t n, off64_t at), (fd, from, n, at), write_fails(fd, at, n))
REPLACE(ssize_t, pwritev64, (int fd, const struct iovec *from, int n, off64_t at), (fd, from, n, at),
        write_fails(fd, at, length_of(from, n)))
REPLACE(int, ftruncate64, (int fd, off64_t size), (fd, size), fails(disk_of_fd(fd), CHANGE))
REPLACE(int, fsync, (int fd), (fd), fails(disk_of_fd(fd), SYNC))
REPLACE(int, fdatasync, (int fd), (fd), fails(disk_of_fd(fd), SYNC))
REPLACE(int, access, (const char *path, int mode), (path, mode), fails(disk_of_path(path), mode & W_OK ? CHANGE : READ))
REPLACE(int, unlink, (const char *path), (path), fails(disk_of_path(path), CHANGE))
REPLACE(int, rmdir, (const char *path), (path), fails(disk_of_path(path), CHANGE))
REPLACE(int, rename, (const char *from, const char *to), (from, to), fails(disk_of_path(to), CHANGE))
REPLACE(int, link, (const char *from, const char *to), (from, to), fails(disk_of_path(to), CHANGE))
// A folder that exists gives EEXIST, even on a full or read-only disk.
REPLACE(int, mkdir, (const char *path, mode_t mode), (path, mode),
        fails(disk_of_path(path), REAL(access)(path, F_OK) == 0 ? READ : GROW))
REPLACE(int, scandir64,
        (const char *path, struct dirent64 ***names, int (*keep)(const struct dirent64 *),
         int (*compare)(const struct dirent64 **, const struct dirent64 **)),
        (path, names, keep, compare), fails(disk_of_path(path), READ))

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  bool has_mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE;
  mode_t mode = has_mode ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  if (fails(disk_of_path(path), (flags & O_ACCMODE) == O_RDONLY ? READ : CHANGE)) return -1;
  return REAL(open64)(path, flags, mode);
}

int statfs64(const char *path, struct statfs64 *space) {
  const struct disk *disk = disk_of_path(path);
  if (fails(disk, READ) || REAL(statfs64)(path, space) != 0) return -1;
  if (disk != NULL && *disk->state == FULL) space->f_bavail = space->f_bfree = 0;
  return 0;
}

// libuv makes these two system calls without their glibc functions.
long syscall(long number, ...) {
  long args[SYSCALL_ARGS];
  va_list rest;
  va_start(rest, number);
  for (int i = 0; i < SYSCALL_ARGS; i++) args[i] = va_arg(rest, long);
  va_end(rest);
  if (number == SYS_statx) {
    bool is_by_fd = args[2] & AT_EMPTY_PATH;
    if (fails(is_by_fd ? disk_of_fd(args[0]) : disk_of_path((const char *)args[1]), READ)) return -1;
  }
  if (number == SYS_copy_file_range && fails(disk_of_fd(args[2]), GROW)) return -1;
  return REAL(syscall)(number, args[0], args[1], args[2], args[3], args[4], args[5]);
}

// A libuv that is built as a library of its own, such as conda-forge's, uses the names without "64".
#define ALIAS(name) extern __typeof__(name) name __attribute__((alias(#name "64")));
#pragma GCC diagnostic ignored "-Wattribute-alias"
ALIAS(open)
ALIAS(pread)
ALIAS(preadv)
ALIAS(pwrite)
ALIAS(pwritev)
ALIAS(ftruncate)
ALIAS(scandir)
ALIAS(statfs)
