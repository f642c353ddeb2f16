/* Identifies a file on btrfs, together with its subvolume. */
#ifndef SFO_BTRFS_HANDLE_H
#define SFO_BTRFS_HANDLE_H

#include "descriptors.h"

#include <stddef.h>
#include <stdint.h>

enum { FILEID_BTRFS_WITHOUT_PARENT = 0x4d, TOP_OF_SUBVOLUME = 256 };

/* A struct file_handle with the kernel's struct btrfs_fid, and the ID of the file's mount. */
struct btrfs_handle {
    unsigned bytes;
    int type;
    uint64_t inode, subvolume;
    uint32_t generation;
    int mount;
};

/* An empty path stands for the descriptor. A symbolic link is not followed. */
static inline bool btrfs_handle_of(int at, const char *path, struct btrfs_handle *handle) {
    handle->bytes = offsetof(struct btrfs_handle, mount) - offsetof(struct btrfs_handle, inode);
    return name_to_handle_at(at, path, (struct file_handle *) handle, &handle->mount, AT_EMPTY_PATH) == 0 &&
           handle->type == FILEID_BTRFS_WITHOUT_PARENT;
}

#endif
