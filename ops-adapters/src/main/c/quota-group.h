/* Reads the btrfs quota group of a subvolume. VolumeLimits.java sets its limit. */
#ifndef SFO_QUOTA_GROUP_H
#define SFO_QUOTA_GROUP_H

#include "btrfs-handle.h"

#include <linux/btrfs.h>
#include <stdlib.h>
#include <sys/ioctl.h>

struct quota {
    uint64_t limit, used;
};

/* Zero if quotas are disabled. */
static uint64_t quota_number(const char *group, const char *name) {
    char path[PATH_MAX], text[32] = {0};
    snprintf(path, sizeof path, "%s/%s", group, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return 0;
    bool known = read(fd, text, sizeof text - 1) > 0;
    close(fd);
    return known ? strtoull(text, NULL, 10) : 0;
}

/*
 * The limit is zero if the subvolume has none, or the file is not on btrfs.
 *
 * "file" may have been opened with O_PATH, but not "volume", which is any file of the same file system.
 */
static struct quota quota_of(int file, int volume) {
    struct btrfs_handle handle;
    struct btrfs_ioctl_fs_info_args system = {0};
    if (!btrfs_handle_of(file, "", &handle) || ioctl(volume, BTRFS_IOC_FS_INFO, &system) != 0) return (struct quota){0};
    char group[128] = "/sys/fs/btrfs/", *end = strchr(group, '\0');
    for (int i = 0; i < BTRFS_FSID_SIZE; i++) end += sprintf(end, i >= 4 && i <= 10 && i % 2 == 0 ? "-%02x" : "%02x", system.fsid[i]);
    sprintf(end, "/qgroups/0_%llu", (unsigned long long) handle.subvolume);
    /* Data that was written since the last commit is only reserved. */
    return (struct quota){quota_number(group, "max_referenced"), quota_number(group, "referenced") + quota_number(group, "rsv_data")};
}

#endif
