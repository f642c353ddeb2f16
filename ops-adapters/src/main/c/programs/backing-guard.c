/*
 * Protects a volume's backing independently of the agent. See agent/docs/storage/backing-protection.md.
 *
 *   hold BACKING PID_FILE
 *       Keeps a block device open exclusively, until PID_FILE is removed.
 *   watch BACKING PID_FILE WRITER CHANGED_FILE STAMP_FILE
 *       Creates CHANGED_FILE when a process other than WRITER writes to the backing. Stores a stamp when WRITER exits.
 *   stamp BACKING
 *       Prints a stamp: the fields of sfo.ops.volume.guard.Stamp on one line.
 *
 * PID_FILE appears once the protection is in effect.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fanotify.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum {
    BLOCK = 4096,
    LINE = 512,
    /* Contains the superblock of ext4, XFS and btrfs, and two ZFS labels with their uberblocks. */
    HEAD = 512 << 10,
    /* The log writes that XFS can have in flight. */
    XFS_LOG_WINDOW = 2 << 20,
    /* Lets the kernel merge the events of a busy writer. */
    EVENT_PAUSE_MILLIS = 20,
};

static const uint32_t XFS_LOG_RECORD = 0xFEEDBABE;

static _Alignas(BLOCK) unsigned char buffer[HEAD];

/* Replaces a file atomically and durably. */
static bool store(const char *path, const char *text) {
    char aside[PATH_MAX];
    snprintf(aside, sizeof aside, "%s.tmp", path);
    int file = open(aside, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    if (file < 0) return false;
    bool written = dprintf(file, "%s\n", text) > 0 && fsync(file) == 0;
    close(file);
    if (!written || rename(aside, path) != 0) return false;
    int directory = open(dirname(aside), O_RDONLY);
    if (directory < 0) return false;
    bool synced = fsync(directory) == 0;
    close(directory);
    return synced;
}

static void announce(const char *name, const char *pid_file) {
    if (prctl(PR_SET_NAME, name) != 0 || chdir("/") != 0) err(1, "fatal: cannot start");
    FILE *file = fopen(pid_file, "w");
    if (!file || fprintf(file, "%d\n", getpid()) < 0 || fclose(file) != 0) err(1, "fatal: cannot write %s", pid_file);
}

static bool read_line(const char *path, char line[LINE]) {
    FILE *file = fopen(path, "r");
    if (!file) return false;
    bool found = fgets(line, LINE, file);
    fclose(file);
    if (found) line[strcspn(line, "\n")] = 0;
    return found;
}

static bool read_attribute(dev_t device, const char *name, char line[LINE]) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "/sys/dev/block/%u:%u/%s", major(device), minor(device), name);
    return read_line(path, line);
}

/* Fills the buffer, with zeros past the end of the backing. */
static void load(int backing, uint64_t offset, size_t bytes) {
    ssize_t loaded = pread(backing, buffer, bytes, offset);
    if (loaded < 0) err(1, "fatal: cannot read at byte %" PRIu64, offset);
    memset(buffer + loaded, 0, bytes - loaded);
}

static uint64_t big_endian(size_t offset, size_t bytes) {
    uint64_t value = 0;
    while (bytes--) value = value << 8 | buffer[offset++];
    return value;
}

/* Continues an FNV-1a hash over a range of the backing. */
static uint64_t hash(uint64_t sum, int backing, uint64_t from, uint64_t to) {
    for (; from < to; from += HEAD) {
        load(backing, from, HEAD);
        for (size_t i = 0; i < HEAD; i++) sum = (sum ^ buffer[i]) * 0x100000001b3;
    }
    return sum;
}

static uint32_t xfs_log_cycle(int backing, uint64_t block) {
    load(backing, block * BLOCK, BLOCK);
    return big_endian(big_endian(0, 4) == XFS_LOG_RECORD ? 4 : 0, 4);
}

/* A hash of the blocks that change whenever the file system is mounted for writing, recovered or repaired. */
static uint64_t fingerprint(int backing) {
    uint64_t sum = hash(0xcbf29ce484222325, backing, 0, HEAD);
    if (memcmp(buffer, "XFSB", 4) != 0) return sum;

    /* XFS may leave its superblock as it is, but it appends to its circular log, where the cycle number changes. */
    uint64_t block_size = big_endian(4, 4), log_start = big_endian(48, 8), group_blocks = big_endian(84, 4);
    unsigned group_bits = buffer[124] & 63;
    uint64_t log_block = (log_start >> group_bits) * group_blocks + (log_start & ((1ULL << group_bits) - 1));
    uint64_t first = (log_block * block_size + BLOCK - 1) / BLOCK;
    uint64_t low = first, high = (log_block + big_endian(96, 4)) * block_size / BLOCK;
    uint32_t cycle = xfs_log_cycle(backing, first);
    while (low + 1 < high) {
        uint64_t middle = low + (high - low) / 2;
        if (xfs_log_cycle(backing, middle) == cycle) {
            low = middle;
        } else {
            high = middle;
        }
    }
    uint64_t head = low * BLOCK;
    sum = hash(sum, backing, first * BLOCK, first * BLOCK + HEAD);
    return hash(sum, backing, head > XFS_LOG_WINDOW ? head - XFS_LOG_WINDOW : 0, head + XFS_LOG_WINDOW);
}

static uint64_t sectors_changed(dev_t device) {
    char line[LINE];
    uint64_t written = 0, discarded = 0;
    if (!read_attribute(device, "stat", line) ||
        sscanf(line, "%*s %*s %*s %*s %*s %*s %" SCNu64 " %*s %*s %*s %*s %*s %*s %" SCNu64, &written, &discarded) < 1) {
        errx(1, "fatal: cannot read the I/O counters of device %u:%u", major(device), minor(device));
    }
    return written + discarded;
}

/* Flushes the backing first, so that the stamp still matches after a power cut. */
static void stamp(const char *path, char text[LINE]) {
    int backing = open(path, O_RDONLY | O_DIRECT);
    if (backing < 0 && errno == EINVAL) backing = open(path, O_RDONLY);
    struct stat status;
    if (backing < 0 || fsync(backing) != 0 || fstat(backing, &status) != 0) err(1, "fatal: cannot flush %s", path);
    char boot[LINE], sequence[LINE] = "0";
    if (!read_line("/proc/sys/kernel/random/boot_id", boot)) err(1, "fatal: cannot read the boot ID");
    bool device = S_ISBLK(status.st_mode);
    /* A partition has the sequence number of its disk. Kernels before 5.15 have none. */
    if (device && !read_attribute(status.st_rdev, "diskseq", sequence)) {
        read_attribute(status.st_rdev, "../diskseq", sequence);
    }
    uint64_t modified = status.st_mtim.tv_sec * 1000000000ULL + status.st_mtim.tv_nsec;
    snprintf(text, LINE, "%.36s %s %ju.%.20s %jd %" PRIu64 " %016" PRIx64, boot, device ? "device" : "file",
             (uintmax_t) (device ? status.st_rdev : status.st_ino), sequence, (intmax_t) status.st_size,
             device ? sectors_changed(status.st_rdev) : modified, fingerprint(backing));
    close(backing);
}

static void hold(const char *path, const char *pid_file) {
    if (open(path, O_RDONLY | O_EXCL) < 0) err(1, "fatal: cannot open %s exclusively", path);
    announce("sfo-hold", pid_file);
    while (access(pid_file, F_OK) == 0) sleep(1);
}

struct watch {
    int events;
    pid_t writer;
    /* The last process that extended the file, which changes none of the volume's data. */
    pid_t extender;
    off_t size;
    const char *changed_file;
    /* Whether a change has yet to be stored. */
    bool pending;
};

static void on_event(struct watch *watch, const struct fanotify_event_metadata *event) {
    if (event->pid == watch->writer) return;
    struct stat status;
    if (fstat(event->fd, &status) == 0 && status.st_size > watch->size) {
        watch->size = status.st_size;
        watch->extender = event->pid;
    }
    if (event->pid != watch->extender) {
        watch->pending = true;
    } else if (event->mask & FAN_CLOSE_WRITE) {
        watch->extender = -1;
    }
}

static void read_events(struct watch *watch) {
    struct fanotify_event_metadata events[64];
    ssize_t bytes = read(watch->events, events, sizeof events);
    for (struct fanotify_event_metadata *event = events; FAN_EVENT_OK(event, bytes); event = FAN_EVENT_NEXT(event, bytes)) {
        on_event(watch, event);
        if (event->fd >= 0) close(event->fd);
    }
    if (watch->pending && (access(watch->changed_file, F_OK) == 0 ||
                           store(watch->changed_file, "Another program wrote to this volume's backing."))) {
        watch->pending = false;
    }
}

static void watch(const char *path, const char *pid_file, pid_t writer, const char *changed_file, const char *stamp_file) {
    /* A system shutdown signals every process. The stamp must follow the writer's exit. */
    signal(SIGTERM, SIG_IGN);
    signal(SIGHUP, SIG_IGN);
    struct stat before, after;
    int process = syscall(SYS_pidfd_open, writer, 0);
    if (process < 0 || stat(path, &before) != 0) err(1, "fatal: cannot watch %s and process %d", path, writer);

    /* The writes of a loop device raise no event, but closing its file does. Many tools open a disk for writing only to list it. */
    bool file = S_ISREG(before.st_mode);
    /* Events of a device are reported only by file handle. */
    int events = fanotify_init(FAN_CLASS_NOTIF | FAN_NONBLOCK | (file ? 0 : FAN_REPORT_FID), O_RDONLY | O_LARGEFILE);
    if (events < 0 || fanotify_mark(events, FAN_MARK_ADD, FAN_MODIFY | (file ? FAN_CLOSE_WRITE : 0), AT_FDCWD, path) != 0) {
        warn("fanotify is unavailable");
    }
    announce("sfo-watch", pid_file);

    struct watch watch = {events, writer, -1, before.st_size, changed_file, false};
    struct pollfd sources[] = {{process, POLLIN, 0}, {events, POLLIN, 0}};
    while (!sources[0].revents) {
        if (poll(sources, 2, watch.pending ? 1000 : -1) < 0 && errno != EINTR) err(1, "fatal: poll");
        read_events(&watch);
        poll(sources, 1, EVENT_PAUSE_MILLIS);
    }

    if (stat(path, &after) != 0 || after.st_ino != before.st_ino || after.st_dev != before.st_dev) {
        errx(1, "fatal: %s was replaced", path);
    }
    char text[LINE];
    stamp(path, text);
    read_events(&watch);
    if (watch.pending || !store(stamp_file, text)) err(1, "fatal: cannot write %s", stamp_file);
}

int main(int count, char **arguments) {
    program_invocation_short_name = "backing-guard";
    if (count == 4 && strcmp(arguments[1], "hold") == 0) {
        hold(arguments[2], arguments[3]);
    } else if (count == 7 && strcmp(arguments[1], "watch") == 0) {
        watch(arguments[2], arguments[3], atoi(arguments[4]), arguments[5], arguments[6]);
    } else if (count == 3 && strcmp(arguments[1], "stamp") == 0) {
        char text[LINE];
        stamp(arguments[2], text);
        puts(text);
    } else {
        errx(2, "fatal: expected hold, watch or stamp, and its arguments");
    }
    return 0;
}
