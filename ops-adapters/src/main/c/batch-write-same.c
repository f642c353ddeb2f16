/*
 * Makes WRITE SAME fast in tgtd, which has its LUNs open with O_SYNC (ADR 0010).
 *
 * For WRITE SAME, a worker thread of tgtd writes one block at a time from the same buffer. This library collects those
 * writes into large ones. A worker completes each command by taking a mutex, so the last batch is written then. One
 * flush then stores all batches.
 */
#include "unproved.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { BATCH_BYTES = 4 << 20, LARGEST_BLOCK = 4096 };

/* The writes of this thread's current command. The batch ends at "end". */
static __thread struct {
    int fd;
    const void *source;
    off_t end;
    char *batch;
    size_t size;
    bool unflushed;
} run;

/* Opens the LUN again without O_SYNC. Returns the same descriptor if that fails. */
static int open_plain(int fd) {
    char link[32];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    int plain = REAL(open)(link, O_WRONLY | O_CLOEXEC);
    return plain < 0 ? fd : plain;
}

static void close_plain(int plain, int fd) {
    int saved = errno;
    if (plain != fd) close(plain);
    errno = saved;
}

/* Waits until the disk has the batch in its cache, so that a write error is known while the batch can still be repeated. */
static bool write_batch(void) {
    if (run.size == 0) return true;
    int plain = open_plain(run.fd);
    off_t start = run.end - (off_t) run.size;
    size_t done = 0;
    for (ssize_t written; done < run.size; done += (size_t) written) {
        written = REAL(pwrite)(plain, run.batch + done, run.size - done, start + (off_t) done);
        if (written <= 0) break;
    }
    run.unflushed = true;
    unsigned wait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    if (done == run.size && sync_file_range(plain, start, (off_t) done, wait) == 0) run.size = 0;
    close_plain(plain, run.fd);
    return run.size == 0;
}

/* tgtd already considers the command successful. If its changes cannot be stored, the command must not complete. */
static void end_run(void) {
    for (bool first = true; !write_batch(); first = false) {
        if (first) fprintf(stderr, "simple-failover: a command is waiting, because its change cannot be stored: %m\n");
        sleep(1);
    }
    /* A failed flush may have lost any batch, and the next would not report that. Initiators repeat unanswered commands. */
    if (run.unflushed && fsync(run.fd) != 0) {
        fprintf(stderr, "simple-failover: disconnecting the initiators, because fsync failed: %m\n");
        _exit(1);
    }
    run.unflushed = false;
    free(run.batch);
    run.batch = NULL;
    run.source = NULL;
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset) {
    /* For a WRITE SAME without data, tgtd passes a null pointer, which the kernel refuses. */
    bool continues = data && data == run.source && fd == run.fd && offset == run.end && size <= LARGEST_BLOCK;
    if (continues && (run.batch || (!is_unproved() && (run.batch = malloc(BATCH_BYTES))))) {
        if (run.size + size > BATCH_BYTES && !write_batch()) {
            /* This call fails the command, so its earlier blocks may be dropped. */
            run.size = 0;
            run.source = NULL;
            run.unflushed = false;
            return -1;
        }
        memcpy(run.batch + run.size, data, size);
        run.size += size;
        run.end += (off_t) size;
        return (ssize_t) size;
    }
    end_run();
    ssize_t written = REAL(pwrite)(fd, data, size, offset);
    if (written == (ssize_t) size) {
        run.fd = fd;
        run.source = data;
        run.end = offset + written;
    }
    return written;
}
__typeof__(pwrite) pwrite64 __attribute__((alias("pwrite"), copy(pwrite)));

int pthread_mutex_lock(pthread_mutex_t *mutex) {
    if (run.source || run.batch || run.unflushed) end_run();
    return REAL(pthread_mutex_lock)(mutex);
}

/* O_SYNC would also commit the file's timestamps for each write, which doubles the flushes. tgtd cannot ask for O_DSYNC. */
int open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    return REAL(open)(path, flags & O_SYNC ? (flags & ~O_SYNC) | O_DSYNC : flags, mode);
}
__typeof__(open) open64 __attribute__((alias("open"), copy(open)));

/* Called instead of open by programs that were built with _FORTIFY_SOURCE. */
int __open_2(const char *path, int flags) {
    return open(path, flags, 0);
}
__typeof__(__open_2) __open64_2 __attribute__((alias("__open_2"), copy(__open_2)));
