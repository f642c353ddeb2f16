/*
 * Shows the subvolumes of a btrfs mount to NFS-Ganesha as one file system, as the kernel's server sees them.
 *
 * Each has a device number of its own, and Debian's builds refuse to enter a device that is not mounted. File handles name
 * the subvolume, so they stay distinct, and are the same on every member. Inode numbers repeat, so they get its ID too.
 */
#ifndef SFO_SUBVOLUMES_H
#define SFO_SUBVOLUMES_H

#include "../btrfs-handle.h"
#include "../mount-point.h"

#include <sys/sysmacros.h>
#include <time.h>

/* Zero if it is unknown. The ID of a mount can pass to another, so the answer is remembered for a second at most. */
static dev_t device_of_mount(int mount) {
    static __thread struct {
        int mount;
        time_t second;
        dev_t device;
    } known[8], *entry;
    entry = &known[mount % 8];
    time_t now = time(NULL);
    if (entry->mount != mount || entry->second != now || entry->device == 0) {
        struct stat top;
        int fd = open_mount_point(mount);
        entry->device = fd >= 0 && fstat(fd, &top) == 0 ? top.st_dev : 0;
        entry->mount = mount;
        entry->second = now;
        if (fd >= 0) close(fd);
    }
    return entry->device;
}

/* The arguments are those of btrfs_handle_of. */
static void merge_subvolume(int at, const char *path, struct stat64 *file) {
    int saved = errno;
    struct btrfs_handle handle;
    dev_t device = major(file->st_dev) == 0 && btrfs_handle_of(at, path, &handle) ? device_of_mount(handle.mount) : 0;
    if (device != 0 && device != file->st_dev) {
        file->st_dev = device;
        file->st_ino ^= handle.subvolume << 40;
    }
    errno = saved;
}

#endif
