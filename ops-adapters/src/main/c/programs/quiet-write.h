/*
 * Overwrites a block so that the file system has nothing left to write afterwards. Any later write to the device is then
 * somebody else's. An ordinary write changes the file's timestamps, which reach their place minutes later.
 */
#include <libgen.h>
#include <linux/magic.h>

/* XFS's interface for backup programs; see open_by_handle(3). */
struct xfs_handle_request {
    uint32_t fd;
    void *path;
    uint32_t flags;
    void *handle;
    uint32_t handle_size;
    void *new_handle;
    uint32_t *new_handle_size;
};
#define XFS_FD_TO_HANDLE _IOWR('X', 106, struct xfs_handle_request)
#define XFS_OPEN_BY_HANDLE _IOWR('X', 107, struct xfs_handle_request)

static bool is_on_xfs(int file) {
    struct statfs system;
    return fstatfs(file, &system) == 0 && system.f_type == XFS_SUPER_MAGIC;
}

/* On XFS, replaces the descriptor with one whose writes change no timestamp. Keeps it if that is not possible. */
static int without_timestamps(int file, const char *path) {
    char handle[128], parent[PATH_MAX];
    uint32_t size = 0;
    struct xfs_handle_request request = {.fd = (uint32_t)file, .new_handle = handle, .new_handle_size = &size};
    if (!is_on_xfs(file) || ioctl(file, XFS_FD_TO_HANDLE, &request) != 0) return file;
    snprintf(parent, sizeof parent, "%s", path);
    int directory = open(dirname(parent), O_RDONLY | O_DIRECTORY);
    if (directory < 0) return file;
    request = (struct xfs_handle_request){.flags = O_RDWR, .handle = handle, .handle_size = size};
    int invisible = ioctl(directory, XFS_OPEN_BY_HANDLE, &request);
    close(directory);
    if (invisible < 0) return file;
    close(file);
    return invisible;
}

/* ext4 cannot omit the timestamps, so they are written now. Returns 0 or an error number. */
static int write_back_metadata(int file) {
    return is_on_xfs(file) || syncfs(file) == 0 ? 0 : errno;
}
