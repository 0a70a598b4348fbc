// Preloaded, it makes the sector at BAD_OFFSET of the file BAD_INODE unreadable, as Linux shows that:
// a read fails with EIO, and touching it in a mapping raises SIGBUS.
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static long bad_offset(int file, long from, long length) {
  struct stat status;
  long at = atol(getenv("BAD_OFFSET"));
  if (file < 0 || at < from || at >= from + length || fstat(file, &status) != 0) return -1;
  return status.st_ino == strtoul(getenv("BAD_INODE"), nullptr, 10) ? at : -1;
}

ssize_t pread64(int file, void *into, size_t length, off64_t from) {
  if (bad_offset(file, from, length) < 0) return syscall(SYS_pread64, file, into, length, from);
  errno = EIO;
  return -1;
}

void *mmap64(void *hint, size_t length, int rights, int flags, int file, off64_t from) {
  char *start = (char *)syscall(SYS_mmap, hint, length, rights, flags, file, from);
  long at = bad_offset(file, from, length);
  if (start == MAP_FAILED || at < 0) return start;
  int empty = memfd_create("empty", 0);
  syscall(SYS_mmap, start + at - from, 4096L, PROT_READ, MAP_SHARED | MAP_FIXED, empty, 0L);
  close(empty);
  return start;
}
