/*
 * Lists what a server flushes, for the agent's self-test. It is loaded after the other libraries, and only into a
 * scratch server. Each line of the list describes a file as it was when it was flushed; see Scratch.java.
 */
#include "interpose.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

static char list[PATH_MAX];

__attribute__((constructor)) static void find_list(void) {
    const char *directory = getenv("SFO_SERVER_RUN");
    if (directory) snprintf(list, sizeof list, "%s/flushes", directory);
}

/* A line that cannot be written makes the self-test fail, which is the safe outcome. */
static void trace(int fd) {
    int saved = errno;
    uid_t user = setfsuid(0);
    int out = REAL(open)(list, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    setfsuid(user);
    struct stat file;
    if (out >= 0 && fstat(fd, &file) == 0) {
        dprintf(out, "%lu %lu %ld %u %u %ld\n", (unsigned long) file.st_dev, (unsigned long) file.st_ino, (long) file.st_size,
                file.st_mode, file.st_uid, (long) file.st_mtime);
    }
    if (out >= 0) close(out);
    errno = saved;
}

int fsync(int fd) {
    trace(fd);
    return REAL(fsync)(fd);
}

int fdatasync(int fd) {
    trace(fd);
    return REAL(fdatasync)(fd);
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset) {
    ssize_t written = REAL(pwrite)(fd, data, size, offset);
    if (written > 0 && fcntl(fd, F_GETFL) & O_DSYNC) trace(fd);
    return written;
}
