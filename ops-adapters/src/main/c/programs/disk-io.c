/*
 * Reads and writes a device or file on behalf of the agent, which a hung disk would block. Reads bypass the page cache.
 *
 *   disk-io read PATH OFFSET BYTES   Discards what it reads.
 *   disk-io hex PATH OFFSET BYTES    Prints it in hexadecimal.
 *   disk-io copy PATH FILE           Writes all of it into an empty FILE, and skips the blocks of zeros.
 *   disk-io move PATH FILE OFFSET    Does so from OFFSET on, and then truncates PATH there.
 *   disk-io flush PATH
 *   disk-io forget PATH              Drops its cached pages.
 *   disk-io rewrite PATH             Writes its first block back unchanged, and flushes it.
 *
 * OFFSET and BYTES are multiples of 4096. A read stops at the end of PATH. A message ends with the system's error text.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { CHUNK = 1 << 20, HOLE = 128 << 10 };

static _Alignas(4096) unsigned char chunk[CHUNK];

static size_t read_chunk(int disk, const char *path, off_t at, off_t end) {
    size_t wanted = end - at < CHUNK ? end - at : CHUNK;
    ssize_t got = fcntl(disk, F_SETFL, O_DIRECT) == 0 ? pread(disk, chunk, wanted, at) : -1;
    if (got < 0 && errno == EINVAL) {
        /* This file system has no direct I/O, or the file ends within a block. */
        if (fcntl(disk, F_SETFL, 0) != 0) err(1, "cannot read %s", path);
        posix_fadvise(disk, at, wanted, POSIX_FADV_DONTNEED);
        got = pread(disk, chunk, wanted, at);
    }
    if (got < 0) err(1, "cannot read %s", path);
    return got;
}

static void copy(int disk, const char *path, const char *target, off_t at) {
    int file = open(target, O_WRONLY);
    if (file < 0) err(1, "cannot open %s", target);
    for (size_t got; (got = read_chunk(disk, path, at, INT64_MAX)) > 0; at += got) {
        for (size_t done = 0; done < got;) {
            ssize_t step = got - done < HOLE ? got - done : HOLE;
            bool zeros = chunk[done] == 0 && memcmp(chunk + done, chunk + done + 1, step - 1) == 0;
            if (!zeros && (step = pwrite(file, chunk + done, step, at + done)) < 0) err(1, "cannot write %s", target);
            done += step;
        }
    }
    if (close(file) != 0) err(1, "cannot write %s", target);
}

static void read_range(int disk, const char *path, off_t at, off_t bytes, bool print) {
    off_t end = at + bytes;
    for (size_t got; at < end && (got = read_chunk(disk, path, at, end)) > 0; at += got) {
        for (size_t index = 0; print && index < got; index++) printf("%02x", chunk[index]);
    }
}

static void rewrite(int disk, const char *path) {
    size_t got = read_chunk(disk, path, 0, 4096);
    if (pwrite(disk, chunk, got, 0) < 0 || fsync(disk) != 0) err(1, "cannot write %s", path);
}

int main(int count, char **arguments) {
    program_invocation_short_name = "disk-io";
    if (count < 3) errx(2, "usage: disk-io VERB PATH ...");
    const char *path = arguments[2];
#define IS(verb, more) (strcmp(arguments[1], verb) == 0 && count == 3 + (more))
    int disk = open(path, IS("rewrite", 0) ? O_RDWR : O_RDONLY);
    if (disk < 0) err(1, "cannot open %s", path);
    if (IS("read", 2) || IS("hex", 2)) {
        read_range(disk, path, atoll(arguments[3]), atoll(arguments[4]), IS("hex", 2));
    } else if (IS("copy", 1)) {
        copy(disk, path, arguments[3], 0);
    } else if (IS("move", 2)) {
        copy(disk, path, arguments[3], atoll(arguments[4]));
        if (truncate(path, atoll(arguments[4])) != 0) err(1, "cannot truncate %s", path);
    } else if (IS("flush", 0)) {
        if (fdatasync(disk) != 0 && errno != EINVAL) err(1, "cannot flush %s", path);
    } else if (IS("forget", 0)) {
        if ((errno = posix_fadvise(disk, 0, 0, POSIX_FADV_DONTNEED)) != 0) err(1, "cannot drop the cache of %s", path);
    } else if (IS("rewrite", 0)) {
        rewrite(disk, path);
    } else {
        errx(2, "usage: disk-io VERB PATH ...");
    }
    return 0;
}
