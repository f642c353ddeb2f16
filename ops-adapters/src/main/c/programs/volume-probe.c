/*
 * Makes the system calls of the volume probes, which may hang, on behalf of the agent (sfo.ops.health.ProbeProcess).
 *
 * A request is a letter, a path and a zero byte:
 *   w  Writes and flushes the first block of a file.
 *   o  Opens a file for writing.
 *   c  Creates a file of one block, and removes it.
 *   a  Tests whether a directory is writable.
 *   s  Reports the free and total blocks, the free and total inodes, and the type of a file system.
 * The reply is one line: "+" and the result, or "-" and the system's error text.
 *
 * No file stays open between requests. The program exits at the end of its input.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/vfs.h>
#include <unistd.h>

enum { BLOCK = 4096, RESULT = 128 };

/* Like the functions below, returns 0 or an error number. */
static int write_zeros(const char *path, int flags, size_t bytes, bool flush) {
    static const char zeros[BLOCK];
    int file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | flags, 0666);
    if (file < 0) return errno;
    int error = 0;
    while (bytes > 0 && !error) {
        ssize_t written = write(file, zeros, bytes);
        if (written > 0) bytes -= written;
        else error = written < 0 ? errno : ENOSPC;
    }
    if (!error && flush && fsync(file) != 0) error = errno;
    if (close(file) != 0 && !error) error = errno;
    return error;
}

static int create_and_remove(const char *path) {
    int error = write_zeros(path, O_EXCL, BLOCK, false);
    remove(path); /* Also removes what an earlier agent or a restore has left. */
    return error;
}

static int describe_space(const char *path, char result[RESULT]) {
    struct statfs space;
    if (statfs(path, &space) != 0) return errno;
    snprintf(result, RESULT, "%ju %ju %ju %ju %x", (uintmax_t)space.f_bavail, (uintmax_t)space.f_blocks,
             (uintmax_t)space.f_ffree, (uintmax_t)space.f_files, (unsigned)space.f_type);
    return 0;
}

static int serve(char request, const char *path, char result[RESULT]) {
    switch (request) {
    case 'w': return write_zeros(path, 0, BLOCK, true);
    case 'o': return write_zeros(path, 0, 0, false);
    case 'c': return create_and_remove(path);
    case 'a': return access(path, W_OK) == 0 ? 0 : errno;
    case 's': return describe_space(path, result);
    default: return EINVAL;
    }
}

int main(void) {
    if (prctl(PR_SET_NAME, "sfo-probe") != 0 || chdir("/") != 0) return 1;
    char *request = NULL;
    size_t capacity = 0;
    /* An agent that dies in mid-request leaves a truncated path, which must not be written to. */
    while (getdelim(&request, &capacity, '\0', stdin) > 0 && !feof(stdin) && !ferror(stdin)) {
        char result[RESULT] = "";
        int error = serve(request[0], request + 1, result);
        printf("%c%s\n", error ? '-' : '+', error ? strerror(error) : result);
        if (fflush(stdout) != 0) return 1;
    }
    return 0;
}
