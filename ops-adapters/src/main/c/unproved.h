/*
 * Tells a library that the agent's self-test has not proved its hooks on this build of the server. The library then
 * postpones nothing to a later hook, which the server might never call. Preload.java writes the file.
 */
#ifndef SFO_UNPROVED_H
#define SFO_UNPROVED_H

#include "interpose.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/fsuid.h>
#include <sys/stat.h>

static char unproved_file[PATH_MAX];

/* smbd overwrites its environment with its process title. */
__attribute__((constructor)) static void find_unproved_file(void) {
    const char *directory = getenv("SFO_SERVER_RUN");
    if (directory) snprintf(unproved_file, sizeof unproved_file, "%s/unproved", directory);
}

/* The agent empties the file when the self-test passes. The thread may be acting as a client's user. */
static bool is_unproved(void) {
    int saved = errno;
    struct stat file;
    bool known = stat(unproved_file, &file) == 0;
    if (!known && errno == EACCES) {
        uid_t user = setfsuid(0);
        known = stat(unproved_file, &file) == 0;
        setfsuid(user);
    }
    errno = saved;
    return !known || file.st_size > 0;
}

#endif
