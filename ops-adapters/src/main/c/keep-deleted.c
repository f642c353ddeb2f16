/*
 * Keeps Samba's recycle module from deleting a file for good because it cannot move it to the bin. The client's request
 * fails instead. A quota that is used up is no such obstacle: the file stays within it, so the limit is raised for the move.
 *
 * The parameters of Samba's functions differ between versions, but all are integers or pointers, so more words are passed
 * on than any version takes.
 */
#include "quota-group.h"

#include <linux/capability.h>
#include <sys/file.h>
#include <sys/syscall.h>

typedef int operation(long a, long b, long c, long d, long e, long f, long g);
operation smb_vfs_call_mkdirat, smb_vfs_call_renameat, smb_vfs_call_unlinkat;

/* More than btrfs reserves for a new directory or a rename. */
enum { ROOM = 1 << 20 };

/* Why the file that is being deleted cannot be kept, or zero. */
static int obstacle;

static bool is_recycle_module(void *caller) {
    int saved = errno;
    Dl_info object;
    bool found = dladdr(caller, &object) && strcmp(basename(object.dli_fname), "recycle.so") == 0;
    errno = saved;
    return found;
}

/* smbd acts as the client's user, but has kept root's capabilities in its permitted set. */
static bool set_limit(int share, uint64_t bytes) {
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct own[_LINUX_CAPABILITY_U32S_3], raised[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &header, own) != 0) return false;
    memcpy(raised, own, sizeof own);
    raised[CAP_TO_INDEX(CAP_SYS_ADMIN)].effective |= CAP_TO_MASK(CAP_SYS_ADMIN);
    struct btrfs_ioctl_qgroup_limit_args limit = {.lim = {.flags = BTRFS_QGROUP_LIMIT_MAX_RFER, .max_rfer = bytes}};
    bool done = syscall(SYS_capset, &header, raised) == 0 && ioctl(share, BTRFS_IOC_QGROUP_LIMIT, &limit) == 0;
    if (syscall(SYS_capset, &header, own) != 0) abort();
    return done;
}

/*
 * Repeats an operation with a higher limit on the share's root, which is the working directory. user-folder.sh does the
 * same, under the same lock. If the limit is not put back, the agent does that within seconds.
 */
static int make_room(operation *real, long a, long b, long c, long d, long e, long f, long g) {
    int result = -1, error = EDQUOT;
    int lock = open_as_root(AT_FDCWD, "/run/user-folder.lock", O_RDONLY);
    int share = open_as_root(AT_FDCWD, ".", O_RDONLY);
    struct quota quota = lock >= 0 && flock(lock, LOCK_EX) == 0 ? quota_of(share, share) : (struct quota){0};
    uint64_t raised = (quota.used > quota.limit ? quota.used : quota.limit) + ROOM;
    if (quota.limit && set_limit(share, raised)) {
        result = real(a, b, c, d, e, f, g);
        error = errno;
        /* An administrator may have changed the quota meanwhile. */
        if (quota_of(share, share).limit == raised) set_limit(share, quota.limit);
    }
    if (share >= 0) close(share);
    if (lock >= 0) close(lock);
    errno = error;
    return result;
}

#define TOWARDS_THE_BIN(name)                                                          \
    int name(long a, long b, long c, long d, long e, long f, long g) {                 \
        int result = REAL(name)(a, b, c, d, e, f, g);                                  \
        if (result == 0 || !is_recycle_module(__builtin_return_address(0))) return result; \
        if (errno == EDQUOT) result = make_room(REAL(name), a, b, c, d, e, f, g);      \
        if (result != 0) obstacle = errno;                                             \
        return result;                                                                 \
    }

TOWARDS_THE_BIN(smb_vfs_call_mkdirat)
TOWARDS_THE_BIN(smb_vfs_call_renameat)

/* Samba calls this for the client's request, and the module calls it again if it gives up. */
int smb_vfs_call_unlinkat(long a, long b, long c, long d, long e, long f, long g) {
    int error = obstacle;
    obstacle = 0;
    if (!error || !is_recycle_module(__builtin_return_address(0))) return REAL(smb_vfs_call_unlinkat)(a, b, c, d, e, f, g);
    /* The fruit module deletes each file's resource fork first, and expects this error if there is none. */
    if (error == ENOENT) {
        errno = ENOENT;
        return -1;
    }
    fprintf(stderr, "simple-failover: refusing to delete a file that cannot be moved to the recycle bin: %s\n", strerror(error));
    errno = error == ENOSPC || error == EDQUOT ? error : EACCES;
    return -1;
}
