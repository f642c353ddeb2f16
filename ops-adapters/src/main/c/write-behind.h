/*
 * Limits the unwritten data of each file that a client writes without flushing. Another client's flush, or a move,
 * would wait for all of it. From Linux 6.2 on, the kernel limits the whole volume instead; see DirtyLimit.java.
 */
#ifndef SFO_WRITE_BEHIND_H
#define SFO_WRITE_BEHIND_H

#include "interpose.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdbool.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/utsname.h>

enum { WRITE_BEHIND_START_BYTES = 8 << 20, WRITE_BEHIND_WAIT_BYTES = 32 << 20, WRITE_BEHIND_COUNTERS = 1024 };

static bool kernel_limits_volumes(void) {
    struct utsname host;
    return uname(&host) == 0 && strverscmp(host.release, "6.2") >= 0;
}

static bool crosses(size_t before, size_t written, size_t step) {
    return before % step + written >= step;
}

/*
 * Starts writeback often, and sometimes waits for it. Neither costs a flush. A writeback error is left for the client's
 * next flush to report: FIEMAP_FLAG_SYNC waits without consuming that error, which sync_file_range cannot do.
 * Returns the result of the write.
 */
static ssize_t write_behind(int fd, ssize_t written) {
    static size_t totals[WRITE_BEHIND_COUNTERS];
    if (written <= 0) return written;
    size_t before = __atomic_fetch_add(&totals[fd % WRITE_BEHIND_COUNTERS], written, __ATOMIC_RELAXED);
    if (!crosses(before, written, WRITE_BEHIND_START_BYTES) || kernel_limits_volumes()) return written;
    int saved = errno;
    if (crosses(before, written, WRITE_BEHIND_WAIT_BYTES)) {
        REAL(ioctl)(fd, FS_IOC_FIEMAP, &(struct fiemap){.fm_length = 1, .fm_flags = FIEMAP_FLAG_SYNC});
    } else {
        sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
    }
    errno = saved;
    return written;
}

#endif
