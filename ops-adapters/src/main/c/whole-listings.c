/*
 * Makes smbd close a client's connection instead of sending it an incomplete directory listing.
 *
 * Samba takes an error of readdir for the end of the directory, and leaves out each entry that it cannot look up. On a
 * failed disk, a program that mirrors the share would then delete its copies of those files.
 */
#include "interpose.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Zero in other programs. The children of this process serve the clients. */
static pid_t listener;

/* Samba looks up each entry before it reads the next. */
static __thread char last_entry[NAME_MAX + 1];

__attribute__((constructor)) static void install(void) {
    if (strcmp(program_invocation_short_name, "smbd") == 0) listener = getpid();
}

/* ext4, XFS and btrfs report damaged metadata as EUCLEAN or EBADMSG. */
static void disconnect_if_unreadable(void) {
    if ((errno != EIO && errno != EUCLEAN && errno != EBADMSG) || !listener || getpid() == listener) return;
    fprintf(stderr, "simple-failover: disconnecting an SMB client, because a directory cannot be listed in full: %m\n");
    _exit(1);
}

struct dirent *readdir(DIR *directory) {
    int saved = errno;
    errno = 0;
    struct dirent *entry = REAL(readdir)(directory);
    if (!entry) disconnect_if_unreadable();
    const char *name = entry ? entry->d_name : "";
    size_t length = strnlen(name, NAME_MAX);
    memcpy(last_entry, name, length);
    last_entry[length] = '\0';
    if (errno == 0) errno = saved;
    return entry;
}

static int looked_up(int result, const char *path) {
    if (result < 0 && *last_entry) {
        const char *slash = strrchr(path, '/');
        if (strcmp(slash ? slash + 1 : path, last_entry) == 0) disconnect_if_unreadable();
    }
    return result;
}

int openat(int directory, const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    return looked_up(REAL(openat)(directory, path, flags, mode), path);
}

int fstatat(int directory, const char *path, struct stat *file, int flags) {
    return looked_up(REAL(fstatat)(directory, path, file, flags), path);
}
