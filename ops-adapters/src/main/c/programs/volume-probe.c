/*
 * Makes the system calls of the volume probes, which may hang, on behalf of the agent (sfo.ops.health.ProbeProcess).
 *
 * A request is a letter, a number, an absolute path and a zero byte:
 *   w  Writes and flushes a stamp whose index is above the number. Reports the stamp's offset on the disk.
 *   q  The same on ext4 and XFS, but the file system has nothing left to write afterwards.
 *   k  Names the stamp that the program keeps advancing if its input ends. The number is its present index.
 *   o  Opens a file for writing.
 *   c  Creates a file of one block, and removes it.
 *   a  Tests whether a directory is writable.
 *   s  Reports the free and total blocks, the free and total inodes, and the type of a file system.
 *   E, X, B, Z  Reads the progress of ext4, XFS, btrfs or ZFS from a disk. The number is the stamp's offset.
 * The reply is one line: "+" and the result, or "-" and the system's error text.
 *
 * No file stays open between requests. The input ends when the agent does.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "progress.h"
#include "quiet-write.h"

static int open_file(const char *path, int flags) {
    return open(path, O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | flags, 0666);
}

/* Like the functions below, returns 0 or an error number. */
static int write_block(int file, const char block[BLOCK]) {
    for (ssize_t done = 0, written; done < BLOCK; done += written) {
        written = write(file, block + done, BLOCK - done);
        if (written <= 0) return written < 0 ? errno : ENOSPC;
    }
    return 0;
}

static int close_after(int file, int error) {
    return close(file) != 0 && !error ? errno : error;
}

/* Flushes what Samba has added to the audit log beside the stamp (AuditLog.java). A failed disk fails the stamp too. */
static void flush_audit_log(const char *stamp) {
    static struct {
        const char *name;
        off_t flushed;
    } logs[] = {{"changes", 0}, {"logons", 0}};
    for (unsigned i = 0; i < sizeof logs / sizeof *logs; i++) {
        char path[PATH_MAX];
        struct stat log;
        snprintf(path, sizeof path, "%.*s/audit/%s", (int) (strrchr(stamp, '/') - stamp), stamp, logs[i].name);
        if (lstat(path, &log) != 0 || log.st_size == logs[i].flushed) continue;
        int file = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
        if (file >= 0 && close_after(file, fdatasync(file)) == 0) logs[i].flushed = log.st_size;
    }
}

static int write_stamp(const char *path, uint64_t least, bool quiet, char result[RESULT]) {
    flush_audit_log(path);
    int file = open_file(path, O_RDWR);
    if (file < 0) return errno;
    /* A named pipe can be opened for reading and writing, although it stores nothing. */
    if (lseek(file, 0, SEEK_SET) < 0) return close_after(file, ENXIO);
    char block[BLOCK] = "";
    next_stamp(file, least, block);
    if (quiet) file = without_timestamps(file, path);
    int error = write_block(file, block);
    if (!error && fsync(file) != 0) error = errno;
    if (!error && quiet) error = write_back_metadata(file);
    if (!error) snprintf(result, RESULT, "%" PRIu64, disk_offset(file));
    return close_after(file, error);
}

static int open_and_close(const char *path) {
    int file = open_file(path, O_WRONLY);
    return file < 0 ? errno : close_after(file, 0);
}

static int create_and_remove(const char *path) {
    static const char zeros[BLOCK];
    int file = open_file(path, O_WRONLY | O_EXCL);
    int error = file < 0 ? errno : close_after(file, write_block(file, zeros));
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

/* The stamp that must go on advancing without the agent, because clients go on writing. */
static struct {
    char path[PATH_MAX];
    dev_t device;
    uint64_t index;
    /* The device's count of written sectors after the last stamp. */
    uint64_t sectors;
} kept;

/* False once the volume has been unmounted. */
static bool count_written_sectors(uint64_t *sectors) {
    struct stat file;
    if (lstat(kept.path, &file) != 0 || file.st_dev != kept.device) return false;
    char name[64];
    snprintf(name, sizeof name, "/sys/dev/block/%u:%u/stat", major(kept.device), minor(kept.device));
    FILE *counters = fopen(name, "re");
    bool found = counters && fscanf(counters, "%*s %*s %*s %*s %*s %*s %" SCNu64, sectors) == 1;
    if (counters) fclose(counters);
    return found;
}

static int keep(const char *path, uint64_t index) {
    struct stat file;
    if (lstat(path, &file) != 0) return errno;
    snprintf(kept.path, sizeof kept.path, "%s", path);
    kept.device = file.st_dev;
    kept.index = count_written_sectors(&kept.sectors) ? index : 0;
    return 0;
}

static uint64_t kept_index_on_volume(void) {
    int file = open(kept.path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOATIME);
    if (file < 0) return 0;
    uint64_t index = present_index(file);
    close(file);
    return index;
}

/* Stamps the volume after each second in which it was written, until it is unmounted or another agent stamps it. */
static void advance_alone(void) {
    enum { LIGHT_LOAD = 2048 };
    uint64_t sectors;
    char offset[RESULT];
    /* The agent may have ended between its last stamp and the request that names it. */
    if (kept_index_on_volume() == kept.index + 1) kept.index++;
    for (; count_written_sectors(&sectors); sleep(1)) {
        if (sectors == kept.sectors) continue;
        if (kept_index_on_volume() != kept.index) return;
        if (write_stamp(kept.path, kept.index++, sectors - kept.sectors <= LIGHT_LOAD, offset) != 0) return;
        if (!count_written_sectors(&kept.sectors)) return;
    }
}

static int serve(char request, uint64_t number, const char *path, char result[RESULT]) {
    switch (request) {
    case 'w': case 'q': return write_stamp(path, number, request == 'q', result);
    case 'k': return keep(path, number);
    case 'o': return open_and_close(path);
    case 'c': return create_and_remove(path);
    case 'a': return access(path, W_OK) == 0 ? 0 : errno;
    case 's': return describe_space(path, result);
    case 'E': case 'X': case 'B': case 'Z': return read_progress(request, number, path, result);
    default: return EINVAL;
    }
}

int main(void) {
    if (prctl(PR_SET_NAME, "sfo-probe") != 0 || chdir("/") != 0) return 1;
    signal(SIGPIPE, SIG_IGN);
    char *request = NULL;
    size_t capacity = 0;
    /* An agent that dies in mid-request leaves a truncated path, which must not be written to. */
    while (getdelim(&request, &capacity, '\0', stdin) > 0 && !feof(stdin) && !ferror(stdin)) {
        char result[RESULT] = "";
        char *path;
        uint64_t number = strtoull(request + 1, &path, 10);
        int error = serve(request[0], number, path, result);
        printf("%c%s\n", error ? '-' : '+', error ? strerror(error) : result);
        if (fflush(stdout) != 0) break;
    }
    if (kept.index > 0) advance_alone();
    return 0;
}
