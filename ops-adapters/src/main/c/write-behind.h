/*
 * Limits the unwritten data of each file that a client writes without flushing. Another client's flush, or a move,
 * would wait for all of it. From Linux 6.2 on, the kernel limits the whole volume instead; see DirtyLimit.java.
 */
#ifndef SFO_WRITE_BEHIND_H
#define SFO_WRITE_BEHIND_H

#include "interpose.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <sys/utsname.h>

enum { WRITE_BEHIND_BYTES = 16 << 20, WRITE_BEHIND_COUNTERS = 1024 };

static bool kernel_limits_volumes(void) {
    struct utsname host;
    return uname(&host) == 0 && strverscmp(host.release, "6.2") >= 0;
}

/*
 * After each WRITE_BEHIND_BYTES, waits for the previous batch and starts the next, which costs no flush. Returns -1
 * after a writeback error. The write must then fail, because a later fsync would no longer report that error.
 */
static int write_behind(int fd, size_t written) {
    static size_t totals[WRITE_BEHIND_COUNTERS];
    size_t before = __atomic_fetch_add(&totals[fd % WRITE_BEHIND_COUNTERS], written, __ATOMIC_RELAXED);
    if (before % WRITE_BEHIND_BYTES + written < WRITE_BEHIND_BYTES || kernel_limits_volumes()) return 0;
    return sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) == 0 || errno == ESPIPE ? 0 : -1;
}

#endif
