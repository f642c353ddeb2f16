/* Helpers for file descriptors in a server that acts as the user of a client. */
#ifndef SFO_DESCRIPTORS_H
#define SFO_DESCRIPTORS_H

#include "interpose.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

static inline bool is_smbd(void) {
    return strcmp(program_invocation_short_name, "smbd") == 0;
}

static inline void close_quietly(int fd) {
    int saved = errno;
    close(fd);
    errno = saved;
}

/* The thread acts as the client's user, who may change what it cannot read. The server never gets the descriptor. */
static inline int open_as_root(int directory, const char *path, int flags) {
    int fd = REAL(openat)(directory, path, flags | O_CLOEXEC);
    if (fd < 0 && errno == EACCES) {
        uid_t user = setfsuid(0);
        fd = REAL(openat)(directory, path, flags | O_CLOEXEC);
        setfsuid(user);
    }
    return fd;
}

static inline int open_parent(int directory, const char *path) {
    char parent[PATH_MAX];
    size_t end = strlen(path);
    while (end > 1 && path[end - 1] == '/') end--;
    while (end > 0 && path[end - 1] != '/') end--;
    snprintf(parent, sizeof parent, "%.*s.", (int) end, path);
    return open_as_root(directory, parent, O_RDONLY | O_DIRECTORY);
}

/* For some NFS file handles, the kernel knows no path and reports "/". */
static inline bool path_of(int fd, char path[static PATH_MAX]) {
    char link[32];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t size = readlink(link, path, PATH_MAX - 1);
    if (size > 0) path[size] = '\0';
    return size > 0;
}

static inline bool writes_through(int fd) {
    int flags = fcntl(fd, F_GETFL);
    return flags >= 0 && flags & O_DSYNC;
}

#endif
