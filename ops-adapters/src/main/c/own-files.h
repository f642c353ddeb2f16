/*
 * Tells guard-shares.c which paths are the agent's own, and which are in a snapshot. GuardedShares.java has the same names,
 * and writes the file with the volumes' mount points, one on each line.
 */
#ifndef SFO_OWN_FILES_H
#define SFO_OWN_FILES_H

#include "descriptors.h"

#include <stdlib.h>
#include <sys/param.h>

enum place {
    ORDINARY,
    /* A file of a snapshot, or its top directory. */
    VERSION,
    /* The directory that holds the snapshots. */
    VERSIONS,
    OWN,
};

static char volumes_file[PATH_MAX];

/* smbd overwrites its environment with its process title. */
__attribute__((constructor)) static void find_volumes_file(void) {
    const char *directory = getenv("SFO_SERVER_RUN");
    if (directory) snprintf(volumes_file, sizeof volumes_file, "%s/volumes", directory);
}

static bool is_within(const char *path, const char *directory, size_t length) {
    return strncmp(path, directory, length) == 0 && (path[length] == '/' || path[length] == '\0');
}

/* The file is read each time, because a running server can gain volumes. In doubt, every directory is one. */
static bool is_volume(const char *directory, bool or_below) {
    int fd = open_as_root(AT_FDCWD, volumes_file, O_RDONLY);
    FILE *volumes = fd < 0 ? NULL : fdopen(fd, "r");
    if (!volumes) {
        if (fd >= 0) close(fd);
        return true;
    }
    bool found = false;
    for (char line[PATH_MAX + 1]; !found && fgets(line, sizeof line, volumes);) {
        line[strcspn(line, "\n")] = '\0';
        found = or_below ? is_within(directory, line, strlen(line)) : strcmp(line, directory) == 0;
    }
    found |= ferror(volumes) != 0;
    fclose(volumes);
    return found;
}

static bool stat_in(const char *directory, const char *name, struct stat *file) {
    char path[PATH_MAX + NAME_MAX + 2];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    return lstat(path, file) == 0;
}

/* Whether the directory is the top of a dataset or a subvolume. In doubt, it is. */
static bool begins_file_system(const char *directory) {
    struct stat self, parent;
    return !stat_in(directory, ".", &self) || !stat_in(directory, "..", &parent) || self.st_dev != parent.st_dev;
}

/* A dataset may ignore case. Elsewhere, a user's existing "LUNs" is another directory than "luns". */
static bool is_other_file(const char *directory, const char *name, const char *own_name) {
    struct stat file, own;
    return strcmp(name, own_name) != 0 && stat_in(directory, name, &file) &&
           (stat_in(directory, own_name, &own) ? own.st_ino != file.st_ino || own.st_dev != file.st_dev : errno == ENOENT);
}

/* The agent's spelling of an entry that is its own, or NULL. "live" is the directory's path outside any snapshot. */
static const char *own_name(const char *directory, const char *live, const char *name) {
    static const struct {
        const char *name;
        bool in_nested_file_systems;
    } names[] = {{".sfo", true},        {".zfs", true},         {".snapshots", false},  {"luns", false},
                 {"lost+found", false}, {"aquota.user", false}, {"aquota.group", false}};
    for (unsigned i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcasecmp(name, names[i].name) != 0) continue;
        bool top = is_volume(live, false) ||
                   (names[i].in_nested_file_systems && is_volume(live, true) && begins_file_system(directory));
        return top && !is_other_file(directory, name, names[i].name) ? names[i].name : NULL;
    }
    return NULL;
}

/*
 * Classifies an absolute path without symbolic links, and writes to "live" the path that the file had when its snapshot
 * was taken. The directories that contain the share's root are ordinary, except for .sfo.
 */
static enum place place_of(const char *path, const char *root, char live[static PATH_MAX]) {
    enum place place = ORDINARY;
    char directory[PATH_MAX], name[NAME_MAX + 1];
    size_t kept = 0;
    live[0] = '\0';
    for (const char *at = path, *end; *at == '/'; at = end) {
        end = strchrnul(at + 1, '/');
        *(char *) mempcpy(directory, path, at - path) = '\0';
        *(char *) mempcpy(name, at + 1, strnlen(at + 1, MIN(end - at - 1, NAME_MAX))) = '\0';
        const char *own = own_name(directory, live, name);
        bool is_zfs = own && strcmp(own, ".zfs") == 0;
        bool shared = is_within(root, path, end - path);
        if (is_zfs || (own && strcmp(own, ".snapshots") == 0)) {
            if (place == VERSION) return OWN;
            if (is_zfs && !is_within(end, "/snapshot", strlen("/snapshot"))) return shared ? place : OWN;
            if (is_zfs) end += strlen("/snapshot");
            if (*end == '\0') return shared ? place : VERSIONS;
            end = strchrnul(end + 1, '/');
            if (!shared) place = VERSION;
            continue;
        }
        kept = (char *) mempcpy(live + kept, at, end - at) - live;
        live[kept] = '\0';
        if (own && (strcmp(own, ".sfo") == 0 || !(shared || is_within(root, live, kept)))) return OWN;
    }
    return place;
}

#endif
