/* Stores a change to a file that cannot be opened for fsync, such as a symbolic link, without other files' data. */
#ifndef SFO_COMMIT_METADATA_H
#define SFO_COMMIT_METADATA_H

#include "mount-point.h"

#include <linux/btrfs.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

static int keep_if_on(long mount, int fd) {
    if (fd >= 0 && mount >= 0 && mount_id(fd) == mount) return fd;
    if (fd >= 0) close(fd);
    errno = EIO;
    return -1;
}

/* Opens a directory for commit_metadata. The root is preferred, because clients cache a directory by its ctime. */
static int open_file_system_of(int handle) {
    char path[PATH_MAX];
    long mount = mount_id(handle);
    int root = keep_if_on(mount, open_mount_point(mount));
    return root < 0 && path_of(handle, path) ? keep_if_on(mount, open_parent(AT_FDCWD, path)) : root;
}

/* An adopted ext4 file system may have no journal. */
static bool has_ext4_journal(int directory) {
    struct stat file;
    char path[PATH_MAX], device[PATH_MAX] = {0}, task;
    if (fstat(directory, &file) != 0) return false;
    snprintf(path, sizeof path, "/sys/dev/block/%u:%u", major(file.st_dev), minor(file.st_dev));
    if (readlink(path, device, sizeof device - 1) <= 0) return false;
    snprintf(path, sizeof path, "/sys/fs/ext4/%s/journal_task", basename(device));
    int fd = open_as_root(AT_FDCWD, path, O_RDONLY);
    if (fd < 0) return false;
    bool found = read(fd, &task, 1) == 1 && task >= '0' && task <= '9';
    close(fd);
    return found;
}

static int commit_metadata(int directory) {
    struct statfs system;
    if (fstatfs(directory, &system) != 0) return -1;
    if (system.f_type == BTRFS_SUPER_MAGIC) {
        __u64 transaction;
        if (REAL(ioctl)(directory, BTRFS_IOC_START_SYNC, &transaction) != 0) return -1;
        if (REAL(ioctl)(directory, BTRFS_IOC_WAIT_SYNC, &transaction) != 0 || fstatfs(directory, &system) != 0) return -1;
        /* Not every kernel reports a failed commit here, but each makes the file system read-only. */
        if (!(system.f_flags & ST_RDONLY)) return 0;
        errno = EIO;
        return -1;
    }
    /* These journals commit in order, so it is enough to flush a later change. This one sets only the ctime. */
    bool ordered = (system.f_type == EXT4_SUPER_MAGIC && has_ext4_journal(directory)) || system.f_type == XFS_SUPER_MAGIC;
    if (ordered && REAL(fchown)(directory, -1, -1) == 0) return fsync(directory);
    /* ZFS commits its log either for one open file or for the whole dataset. */
    return syncfs(directory);
}

#endif
