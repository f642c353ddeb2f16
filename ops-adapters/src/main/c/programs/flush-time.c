/*
 * flush-time PATH MICROSECONDS
 *
 * Prints the shortest time that a flush of a device or file took, in microseconds. It writes nothing to PATH, and stops
 * at the first flush that is faster than MICROSECONDS. It prints nothing if other writes may have slowed the flushes down.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { MIN_MICROSECONDS = 700000, MIN_FLUSHES = 10, MIN_UNDISTURBED = 5 };

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

/* Counts the writes to all disks, because the disk may share its hardware with any of them. */
static unsigned long written_by_host(void) {
    FILE *counters = fopen("/proc/vmstat", "r");
    if (!counters) err(1, "cannot open /proc/vmstat");
    unsigned long written = 0;
    for (char line[128]; fgets(line, sizeof line, counters);) {
        if (sscanf(line, "pgpgout %lu", &written) == 1) break;
    }
    fclose(counters);
    return written;
}

int main(int count, char **arguments) {
    if (count != 3) errx(2, "usage: flush-time PATH MICROSECONDS");
    int fd = open(arguments[1], O_RDONLY);
    if (fd < 0) err(1, "cannot open %s", arguments[1]);
    long slow = atol(arguments[2]), shortest = LONG_MAX, end = now() + MIN_MICROSECONDS;
    int undisturbed = 0;
    for (int flushes = 0; shortest >= slow && (flushes < MIN_FLUSHES || now() < end); flushes++) {
        unsigned long written = written_by_host();
        long began = now();
        if (fdatasync(fd) != 0) err(1, "cannot flush %s", arguments[1]);
        long took = now() - began;
        if (took < shortest) shortest = took;
        if (written_by_host() == written) undisturbed++;
    }
    if (shortest < slow || undisturbed >= MIN_UNDISTURBED) printf("%ld\n", shortest);
    return 0;
}
