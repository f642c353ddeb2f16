/*
 * Holds back the errors of a primary's disk in qemu-storage-daemon, so that the group can be handed over before its
 * file system or a client sees one (ADR 0012). QEMU can stop a guest at an error, but not an NBD export.
 *
 * QEMU reads each NBD request header with one recvmsg, and starts each reply with one sendmsg. While a reply is held,
 * sendmsg reports a full socket. QEMU then tries again, queues the connection's other replies, and keeps its monitor
 * and its mirror running. ErrorHold.java describes the files and sets the environment.
 */
#include "interpose.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* See NBD's doc/proto.md. */
enum { REQUEST = 0x25609513, EXTENDED_REQUEST = 0x21e41c71 };
enum { SIMPLE_REPLY = 0x67446698, CHUNK = 0x668e33ef, EXTENDED_CHUNK = 0x6e8a278c, ERROR_CHUNK = 0x8000 };
enum { READ = 0, WRITE = 1, FLUSH = 3, WRITE_ZEROES = 6 };
enum { NBD_EPERM = 1, NBD_EIO = 5, NBD_EINVAL = 22, NBD_ENOSPC = 28 };
enum { COOKIE_AT = 8, COOKIE_BYTES = 8, HEAD_BYTES = 36 };

enum { DESCRIPTORS = 1024, REMEMBERED = 4096, RETRY_MICROSECONDS = 2000 };

static const char *armed, *held, *passed, *export;
static uint64_t limit_seconds, volume_bytes;
static int device = -1;

/* The NBD server runs in the main thread, so its state needs no lock. */
static __thread bool main_thread;

static struct connection {
    bool negotiating;
    bool front_end;
    bool within_reply;
    time_t held_until;
} connections[DESCRIPTORS];

static struct request {
    unsigned char cookie[COOKIE_BYTES];
    uint16_t command;
} requests[REMEMBERED];
static size_t request_count;

__attribute__((constructor)) static void configure(void) {
    armed = getenv("SFO_ERRORS_ARMED");
    held = getenv("SFO_ERRORS_HELD");
    passed = getenv("SFO_ERRORS_PASSED");
    export = getenv("SFO_EXPORT");
    const char *limit = getenv("SFO_ERRORS_SECONDS"), *disk = getenv("SFO_DISK"), *bytes = getenv("SFO_BYTES");
    if (!armed || !held || !passed || !export || !limit || !disk || !bytes) return;
    limit_seconds = strtoull(limit, NULL, 10);
    volume_bytes = strtoull(bytes, NULL, 10);
    struct stat status;
    if (stat(disk, &status) == 0 && S_ISBLK(status.st_mode)) device = open(disk, O_RDONLY | O_CLOEXEC);
    main_thread = true;
}

static struct connection *connection_of(int fd) {
    return main_thread && fd >= 0 && fd < DESCRIPTORS ? &connections[fd] : NULL;
}

static uint32_t number(const unsigned char *at) {
    uint32_t value;
    memcpy(&value, at, sizeof value);
    return be32toh(value);
}

/* Copies the start of a message, and returns the size of all of it. */
static size_t copy_head(const struct msghdr *message, unsigned char *head) {
    size_t size = 0;
    for (size_t i = 0; i < message->msg_iovlen; i++) {
        size_t part = message->msg_iov[i].iov_len, room = size < HEAD_BYTES ? HEAD_BYTES - size : 0;
        if (part && room) memcpy(head + size, message->msg_iov[i].iov_base, part < room ? part : room);
        size += part;
    }
    return size;
}

static uint16_t command_of(const unsigned char *reply) {
    for (size_t age = 1; age <= REMEMBERED && age <= request_count; age++) {
        const struct request *request = &requests[(request_count - age) % REMEMBERED];
        if (memcmp(request->cookie, reply + COOKIE_AT, COOKIE_BYTES) == 0) return request->command;
    }
    return WRITE;
}

static uint32_t error_of(const unsigned char *reply) {
    uint32_t magic = number(reply);
    if (magic == SIMPLE_REPLY) return number(reply + 4);
    if ((magic != CHUNK && magic != EXTENDED_CHUNK) || !(number(reply + 4) & ERROR_CHUNK)) return 0;
    return number(reply + (magic == CHUNK ? 20 : 32));
}

/* A disk that was removed has no size, and QEMU reads zeros from it without an error. */
static bool has_vanished(void) {
    uint64_t bytes;
    return device >= 0 && ioctl(device, BLKGETSIZE64, &bytes) == 0 && bytes < volume_bytes;
}

/* The disk's error in a reply, or 0. An unsupported request or a failed discard says nothing about the disk. */
static uint32_t disk_error(const unsigned char *reply) {
    uint32_t error = has_vanished() ? NBD_EIO : error_of(reply);
    if (error != NBD_EPERM && error != NBD_EIO && error != NBD_EINVAL && error != NBD_ENOSPC) return 0;
    uint16_t command = command_of(reply);
    return command == READ || command == WRITE || command == FLUSH || command == WRITE_ZEROES ? error : 0;
}

static bool must_hold(struct connection *connection, const unsigned char *reply) {
    uint32_t error = disk_error(reply);
    if (!error || (access(armed, F_OK) != 0 && access(held, F_OK) != 0)) return false;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    if (!connection->held_until) {
        connection->held_until = now.tv_sec + (time_t) limit_seconds;
        fprintf(stderr, "simple-failover: holding error %u of a %s\n", error, command_of(reply) == READ ? "read" : "write");
        rename(armed, held);
    }
    if (now.tv_sec < connection->held_until) return true;
    rename(held, passed);
    return false;
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags) {
    struct connection *connection = connection_of(fd);
    if (!connection) return REAL(sendmsg)(fd, message, flags);
    unsigned char head[HEAD_BYTES] = {0};
    size_t size = copy_head(message, head);
    if (!connection->within_reply && memcmp(head, "NBDMAGICIHAVEOPT", 16) == 0) {
        connection->negotiating = true;
    } else if (!connection->within_reply && connection->front_end && must_hold(connection, head)) {
        usleep(RETRY_MICROSECONDS);
        errno = EAGAIN;
        return -1;
    }
    connection->held_until = 0;
    ssize_t sent = REAL(sendmsg)(fd, message, flags);
    if (sent > 0) connection->within_reply = (size_t) sent < size;
    return sent;
}

ssize_t recvmsg(int fd, struct msghdr *message, int flags) {
    ssize_t size = REAL(recvmsg)(fd, message, flags);
    struct connection *connection = connection_of(fd);
    if (!connection || size <= 0 || (size_t) size > message->msg_iov[0].iov_len) return size;
    const unsigned char *data = message->msg_iov[0].iov_base;
    if ((size == 28 && number(data) == REQUEST) || (size == 32 && number(data) == EXTENDED_REQUEST)) {
        connection->negotiating = false;
        if (connection->front_end) {
            struct request *request = &requests[request_count++ % REMEMBERED];
            memcpy(request->cookie, data + COOKIE_AT, COOKIE_BYTES);
            request->command = (uint16_t) number(data + 4);
        }
    } else if (connection->negotiating && (size_t) size == strlen(export)) {
        /* Snapshots are read through the same socket, from an export whose errors are not the disk's. */
        connection->front_end |= memcmp(data, export, (size_t) size) == 0;
    }
    return size;
}

int close(int fd) {
    struct connection *connection = connection_of(fd);
    if (connection) *connection = (struct connection) {0};
    return REAL(close)(fd);
}
