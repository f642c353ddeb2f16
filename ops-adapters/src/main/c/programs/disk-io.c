/*
 * Reads a device or file past the page cache, on behalf of the agent, which a hung disk would block.
 *
 *   disk-io read PATH OFFSET BYTES   Discards what it reads.
 *   disk-io hex PATH OFFSET BYTES    Prints it in hexadecimal.
 *   disk-io copy PATH FILE           Writes all of it into an empty FILE, and skips the blocks of zeros.
 *   disk-io flush PATH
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

enum { CHUNK = 1 << 20 };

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

static void copy(int disk, const char *path, const char *target) {
    int file = open(target, O_WRONLY);
    if (file < 0) err(1, "cannot open %s", target);
    off_t at = 0;
    for (size_t got; (got = read_chunk(disk, path, at, INT64_MAX)) > 0; at += got) {
        if (chunk[0] == 0 && memcmp(chunk, chunk + 1, got - 1) == 0) continue;
        for (size_t done = 0; done < got;) {
            ssize_t written = pwrite(file, chunk + done, got - done, at + done);
            if (written < 0) err(1, "cannot write %s", target);
            done += written;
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

int main(int count, char **arguments) {
    program_invocation_short_name = "disk-io";
    const char *verb = count > 2 ? arguments[1] : "";
    bool hex = strcmp(verb, "hex") == 0;
    int expected = hex || strcmp(verb, "read") == 0 ? 5 : strcmp(verb, "copy") == 0 ? 4 : strcmp(verb, "flush") == 0 ? 3 : 0;
    if (count != expected) errx(2, "usage: disk-io read|hex PATH OFFSET BYTES, copy PATH FILE, or flush PATH");
    const char *path = arguments[2];
    int disk = open(path, O_RDONLY);
    if (disk < 0) err(1, "cannot open %s", path);
    if (count == 5) read_range(disk, path, atoll(arguments[3]), atoll(arguments[4]), hex);
    else if (count == 4) copy(disk, path, arguments[3]);
    else if (fdatasync(disk) != 0 && errno != EINVAL) err(1, "cannot flush %s", path);
    return 0;
}
