/* Finds the mount that a descriptor belongs to. */
#ifndef SFO_MOUNT_POINT_H
#define SFO_MOUNT_POINT_H

#include "descriptors.h"

#include <stdlib.h>

static inline long mount_id(int fd) {
    struct statx file;
    bool known = statx(fd, "", AT_EMPTY_PATH, STATX_MNT_ID, &file) == 0 && file.stx_mask & STATX_MNT_ID;
    return known ? (long) file.stx_mnt_id : -1;
}

/* Decodes the octal escapes of proc_pid_mountinfo(5) in place. */
static inline char *unescape(char *text) {
    char *to = text;
    for (const char *from = text; *from; to++) {
        unsigned code;
        bool escaped = strnlen(from, 4) == 4 && sscanf(from, "\\%3o", &code) == 1;
        *to = escaped ? (char) code : *from;
        from += escaped ? 4 : 1;
    }
    *to = '\0';
    return text;
}

static inline int open_mount_point(long mount) {
    FILE *mounts = fopen("/proc/self/mountinfo", "re");
    if (!mounts) return -1;
    int fd = -1;
    char *line = NULL, *point;
    for (size_t capacity = 0; fd < 0 && getline(&line, &capacity, mounts) > 0;) {
        if (atol(line) != mount || sscanf(line, "%*s %*s %*s %*s %ms", &point) != 1) continue;
        fd = open_as_root(AT_FDCWD, unescape(point), O_RDONLY | O_DIRECTORY);
        free(point);
    }
    free(line);
    fclose(mounts);
    return fd;
}

#endif
