/* Finds the current path of a folder of a btrfs snapshot. A snapshot keeps the numbers and generations of its inodes. */
#ifndef SFO_MOVED_FOLDERS_H
#define SFO_MOVED_FOLDERS_H

#include "btrfs-handle.h"

static int open_folder_as_root(struct btrfs_handle *handle) {
    uid_t user = setfsuid(0);
    int mount = open(".", O_RDONLY | O_CLOEXEC);
    int folder = mount < 0 ? -1 : open_by_handle_at(mount, (struct file_handle *) handle, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (mount >= 0) close_quietly(mount);
    setfsuid(user);
    return folder;
}

/*
 * Writes to "now" where a snapshot's file would be today, judging by its nearest folder that still exists. That is "live"
 * unless the folder was renamed or moved. Returns false on an error. The working directory must be the share's root.
 *
 * "live" is the file's path when the snapshot was taken, and "survivor" the part of it that still exists.
 */
static bool follow_folder(const char *version, const char *live, const char *survivor, size_t root_length,
                          char now[static PATH_MAX]) {
    struct btrfs_handle current, old;
    char folder[PATH_MAX];
    strcpy(now, live);
    if (!btrfs_handle_of(AT_FDCWD, survivor, &current)) return true;
    size_t longer = strlen(version) - strlen(live);
    for (size_t end = strlen(live); end > root_length; end = (char *) memrchr(live, '/', end) - live) {
        *(char *) mempcpy(folder, version, end + longer) = '\0';
        if (!btrfs_handle_of(AT_FDCWD, folder, &old) || old.inode == TOP_OF_SUBVOLUME) break;
        old.subvolume = current.subvolume;
        int fd = open_folder_as_root(&old);
        if (fd < 0 && (errno == ESTALE || errno == ENOENT || errno == ENOTDIR)) continue;
        if (fd < 0) return false;
        bool named = path_of(fd, folder);
        close(fd);
        return named && snprintf(now, PATH_MAX, "%s%s", folder, live + end) < PATH_MAX;
    }
    return true;
}

#endif
