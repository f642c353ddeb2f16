/*
 * Preloaded into every ganesha.nfsd. It makes the server obey POSIX ACLs, and hides the agent's directories on a volume.
 * It also lets the server enter btrfs subvolumes.
 *
 * The server opens files as root, and decides by their mode bits. For a file with an ACL, this library asks the kernel
 * what the client may do, and puts the answer into the mode that the server reads for its decision. The server must
 * therefore cache no attributes; see nfs-server.sh.
 */
#include "subvolumes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

/* From the server's interface for file system modules. A request's credentials begin with the user, after squashing. */
struct fsal_status {
    int major, minor;
};
struct request_context {
    void *outer;
    uid_t credentials;
};
extern __thread struct request_context *op_ctx __attribute__((weak));
extern void fsal_set_credentials(const void *credentials) __attribute__((weak));
extern void fsal_restore_ganesha_credentials(void) __attribute__((weak));

/* ACLs. */

static __thread bool deciding;
/* False for a build that calls its own function directly, as one that is linked with -Bsymbolic-functions does. */
static atomic_bool sees_decisions;

struct fsal_status fsal_test_access(void *file, uint32_t wanted, uint32_t *allowed, uint32_t *denied, bool skip_owner) {
    if (!sees_decisions) sees_decisions = true;
    deciding = true;
    struct fsal_status status = REAL(fsal_test_access)(file, wanted, allowed, denied, skip_owner);
    deciding = false;
    return status;
}

/* The server never decides by a descriptor that was opened with O_PATH, for which the call fails with EBADF. */
static bool may_have_acl(int fd) {
    return fgetxattr(fd, "system.posix_acl_access", NULL, 0) >= 0 || (errno != ENODATA && errno != ENOTSUP && errno != EBADF);
}

/* What the kernel grants the client, as the mode bits of both the group and the others. */
static mode_t rights_of_client(int fd) {
    bool as_root = geteuid() == 0;
    if (as_root) fsal_set_credentials(&op_ctx->credentials);
    mode_t rights = 0;
    for (int right = X_OK; right <= R_OK; right <<= 1) {
        if (faccessat(fd, "", right, AT_EMPTY_PATH | AT_EACCESS) == 0) rights |= right << 3 | right;
    }
    if (as_root) fsal_restore_ganesha_credentials();
    return rights;
}

/* If decisions cannot be told from other reads of a mode, clients see the result too, so it only takes rights away. */
static void apply_acl(int fd, struct stat64 *file) {
    if ((!deciding && sees_decisions) || !fsal_set_credentials || !op_ctx) return;
    if (op_ctx->credentials == 0 || op_ctx->credentials == file->st_uid || !may_have_acl(fd)) return;
    mode_t rights = rights_of_client(fd);
    file->st_mode = (file->st_mode & ~(S_IRWXG | S_IRWXO)) | (deciding ? rights : rights & file->st_mode);
}

/* Hidden directories. Share.VOLUMES_OWN has the same names. */

static bool is_volume_root(int directory) {
    struct stat own, other;
    if (fstatat(directory, ".sfo", &other, AT_SYMLINK_NOFOLLOW) != 0) return errno != ENOENT && errno != ENOTDIR;
    return fstat(directory, &own) != 0 || fstatat(directory, "..", &other, 0) != 0 || own.st_dev != other.st_dev;
}

/* The agent marks a name that leads to the mount path of another export. */
static bool is_shown(const char *name) {
    char marker[PATH_MAX];
    const char *run = getenv("SFO_SERVER_RUN");
    return run && snprintf(marker, sizeof marker, "%s/shown/%s", run, name) > 0 && access(marker, F_OK) == 0;
}

/* A ZFS dataset may ignore case. */
static bool is_same(int directory, const char *name, const char *other_name) {
    struct stat one, other;
    return strcmp(name, other_name) == 0 ||
           (fstatat(directory, name, &one, AT_SYMLINK_NOFOLLOW) == 0 && fstatat(directory, other_name, &other, AT_SYMLINK_NOFOLLOW) == 0 &&
            one.st_dev == other.st_dev && one.st_ino == other.st_ino);
}

static bool is_hidden(int directory, const char *name) {
    static const char *const names[] = {".sfo", "luns", ".snapshots", ".zfs", "lost+found", NULL};
    const char *const *known = names;
    while (*known && strcasecmp(*known, name) != 0) known++;
    return *known && is_same(directory, name, *known) && is_volume_root(directory) && !is_shown(*known);
}

static __thread int listed_directory = -1;

int vfs_readents(int fd, char *entries, unsigned size, off_t *position) {
    listed_directory = fd;
    return REAL(vfs_readents)(fd, entries, size, position);
}

/* The server skips an entry if this returns false. */
bool to_vfs_dirent(char *entries, int offset, void *parsed, off_t position) {
    return REAL(to_vfs_dirent)(entries, offset, parsed, position) &&
           !is_hidden(listed_directory, ((struct dirent64 *) (entries + offset))->d_name);
}

/* The calls with which the server looks a name up and reads a mode. */

int fstat64(int fd, struct stat64 *file) {
    int result = REAL(fstat64)(fd, file);
    if (result == 0) merge_subvolume(fd, "", file);
    if (result == 0) apply_acl(fd, file);
    return result;
}

int fstatat64(int directory, const char *name, struct stat64 *file, int flags) {
    if (is_hidden(directory, name)) return errno = EACCES, -1;
    int result = REAL(fstatat64)(directory, name, file, flags);
    if (result == 0) merge_subvolume(directory, name, file);
    if (result == 0 && !name[0]) apply_acl(directory, file);
    return result;
}

int stat64(const char *path, struct stat64 *file) {
    int result = REAL(stat64)(path, file);
    if (result == 0) merge_subvolume(AT_FDCWD, path, file);
    return result;
}

/* NFS-Ganesha loads its file system module with RTLD_DEEPBIND, which would bypass the preloaded libraries. */
void *dlopen(const char *file, int flags) {
    return REAL(dlopen)(file, flags & ~RTLD_DEEPBIND);
}
