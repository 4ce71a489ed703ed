// Preloaded into a server, this adds TDNODE_READ_DELAY_US to each pread that the system's cache cannot serve.
// Threads wait independently, as on a volume with a deep queue. What the kernel reads ahead is not delayed.
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

ssize_t pread64(int fd, void *buffer, size_t length, off64_t offset) {
  struct iovec whole = {buffer, length};
  ssize_t cached = preadv2(fd, &whole, 1, offset, RWF_NOWAIT);
  // A short read may also be the end of the file, which the next call then finds.
  if (cached >= 0) {
    if ((size_t)cached == length || cached == 0) return cached;
    struct iovec rest = {(char *)buffer + cached, length - cached};
    if (preadv2(fd, &rest, 1, offset + cached, RWF_NOWAIT) == 0) return cached;
  }
  if (cached >= 0 || errno == EAGAIN) usleep(atoi(getenv("TDNODE_READ_DELAY_US")));
  return preadv2(fd, &whole, 1, offset, 0);
}

extern __typeof__(pread) pread __attribute__((alias("pread64")));
