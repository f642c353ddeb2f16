/*
 * Makes smbd and ganesha.nfsd flush each change to a file or directory before they acknowledge it (ADR 0010).
 *
 * A replaced function calls the C library, then fsync on what the call changed, and fails if either fails. The writes
 * of NFS-Ganesha (pwritev) are not flushed, because NFS has its own protocol for them. Nor are the changes in
 * shares with client durability.
 */
#include "commit-metadata.h"
#include "descriptors.h"
#include "flush-rules.h"
#include "shared-flush.h"
#include "unproved.h"
#include "write-behind.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/openat2.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

/*
 * One request often changes the same file several times, so a thread collects its changes here and flushes each file once.
 * The main thread of smbd, which sends all replies, does so before it next sends. A thread of NFS-Ganesha does so at the
 * end of an operation.
 */
static __thread struct {
    int fd;
    dev_t device;
    ino_t inode;
} pending[8];
static __thread unsigned pending_count;
static __thread bool in_nfs_operation;

static bool sends_smb_replies(void) {
    return is_smbd() && gettid() == getpid();
}

/* EINVAL means that the descriptor has nothing to flush, as with a pipe. */
static int flush(int fd) {
    int saved = errno;
    if (fsync(fd) != 0 && errno != EINVAL) return -1;
    errno = saved;
    return 0;
}

/* In the middle of a request, smbd may write to its log, or to its other processes through a Unix socket. */
static bool may_reach_client(int fd) {
    int saved = errno, family;
    bool known = getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &(socklen_t){sizeof family}) == 0;
    bool internal = known ? family == AF_UNIX : errno == ENOTSOCK;
    errno = saved;
    return !internal;
}

static int flush_pending(void) {
    int result = 0;
    for (unsigned i = 0; i < pending_count; i++) {
        if (result == 0) result = flush(pending[i].fd);
        close_quietly(pending[i].fd);
    }
    pending_count = 0;
    return result;
}

/* The changes have been reported as successful within smbd, so only a lost connection can withdraw them. */
static void before_sending(int destination) {
    if (pending_count == 0 || !sends_smb_replies() || !may_reach_client(destination) || flush_pending() == 0) return;
    fprintf(stderr, "simple-failover: disconnecting an SMB client, because fsync failed: %m\n");
    _exit(1);
}

/*
 * Closing a duplicate releases the process's POSIX locks on the file. Samba has such locks only on its databases, so
 * the functions with which it changes those call flush_now instead.
 */
static int queue_flush(int fd) {
    struct stat file;
    if (!(in_nfs_operation || sends_smb_replies()) || is_unproved() || fstat(fd, &file) != 0) return flush(fd);
    for (unsigned i = 0; i < pending_count; i++) {
        if (pending[i].device == file.st_dev && pending[i].inode == file.st_ino) return 0;
    }
    int copy = pending_count < sizeof pending / sizeof *pending ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
    if (copy < 0) return flush(fd);
    pending[pending_count].fd = copy;
    pending[pending_count].device = file.st_dev;
    pending[pending_count++].inode = file.st_ino;
    return 0;
}

static int flush_before_reply(int fd) {
    return is_exempt(fd) ? 0 : queue_flush(fd);
}

static int flush_now(int fd) {
    return is_exempt(fd) ? 0 : flush(fd);
}

/* Signal handlers write to pipes, and must not read the rules. */
static bool is_regular(int fd) {
    struct stat file;
    return fstat(fd, &file) != 0 || S_ISREG(file.st_mode);
}

/* Samba ignores a client's flush of a stream that it keeps in an extended attribute, so those are never exempt. */
static bool may_be_stream(const char *name) {
    return is_smbd() && strncmp(name, "user.", strlen("user.")) == 0 && strcmp(name, "user.DOSATTRIB") != 0 &&
           strcmp(name, "user.SAMBA_PAI") != 0;
}

/*
 * Whether Samba is recording the time of a write, which no client asked for. SMB counts time in units of 100 ns, so a
 * finer value is from the server's clock.
 */
static bool is_own_timestamp(int fd, const struct timespec times[2]) {
    struct stat file;
    return is_smbd() && times[1].tv_nsec < 1000000000 && times[1].tv_nsec % 100 != 0 && fstat(fd, &file) == 0 &&
           times[0].tv_sec == file.st_atim.tv_sec && times[0].tv_nsec == file.st_atim.tv_nsec;
}

/*
 * What to flush after a call that takes a path. It is opened before the call, because zfs-fuse flushes only the changes
 * that were made while a file was open. If it cannot be opened, the call is not made, and fails with that error.
 */
struct target {
    int fd;
    /* NULL if the change is exempt. */
    int (*store)(int fd);
};

static struct target parent_of(int directory, const char *path) {
    return (struct target){open_parent(directory, path), flush_before_reply};
}

static struct target find_file(int directory, const char *path, int flags, bool never_exempt) {
    int follow = flags & AT_SYMLINK_NOFOLLOW ? O_NOFOLLOW : 0;
    int handle = *path ? open_as_root(directory, path, O_PATH | follow) : fcntl(directory, F_DUPFD_CLOEXEC, 0);
    if (handle < 0 || (!never_exempt && is_exempt(handle))) return (struct target){handle, NULL};
    struct target found = {-1, queue_flush};
    struct stat file;
    if (fstat(handle, &file) == 0 && (S_ISREG(file.st_mode) || S_ISDIR(file.st_mode))) {
        char link[32];
        snprintf(link, sizeof link, "/proc/self/fd/%d", handle);
        found.fd = open_as_root(AT_FDCWD, link, O_RDONLY | O_NONBLOCK);
    }
    if (found.fd < 0) found = (struct target){open_file_system_of(handle), commit_metadata};
    close_quietly(handle);
    return found;
}

/* The arguments are those of fchownat. */
static struct target file_at(int directory, const char *path, int flags) {
    return find_file(directory, path, flags, false);
}

/* Flushes the target of a call that succeeded, and closes it. Returns the call's result, or -1. */
static int finish(int result, struct target target) {
    if (result >= 0 && target.store && target.store(target.fd) != 0) result = -1;
    close_quietly(target.fd);
    return result;
}

/* On ext4, XFS, btrfs and ZFS, flushing a new file also stores its name. */
static int opened(int fd, int flags) {
    if (fd < 0 || !(flags & (O_CREAT | O_TRUNC)) || flags & O_PATH || flush_before_reply(fd) == 0) return fd;
    close_quietly(fd);
    return -1;
}

/* Defines a function that fails if the real one fails, or if "then" is not zero. */
#define REPLACE(type, name, parameters, arguments, then) \
    type name parameters {                               \
        type result = REAL(name) arguments;              \
        return result < 0 || (then) ? -1 : result;       \
    }

/* Defines a function that flushes a target after the real one. */
#define REPLACE_ON(changed, name, parameters, arguments) \
    int name parameters {                                \
        struct target target = changed;                  \
        if (target.fd < 0) return -1;                    \
        return finish(REAL(name) arguments, target);     \
    }

/* Defines a function that flushes the directories of "from" and "to" after the real one. */
#define REPLACE_RENAME(from_at, to_at, name, parameters, arguments)       \
    int name parameters {                                                 \
        struct target source = parent_of(from_at, from);                  \
        if (source.fd < 0) return -1;                                     \
        struct target destination = parent_of(to_at, to);                 \
        if (destination.fd < 0) return finish(-1, source);                \
        return finish(finish(REAL(name) arguments, destination), source); \
    }

/* On 64-bit Linux, the large-file variant of a function is the same function. */
#define ALSO(name, as) __typeof__(name) as __attribute__((alias(#name), copy(name)));

/* NFS-Ganesha loads its file system module with RTLD_DEEPBIND, which would bypass this library. */
void *dlopen(const char *file, int flags) {
    return REAL(dlopen)(file, flags & ~RTLD_DEEPBIND);
}

/* Creation and truncation by open. The servers use the plain open only for their own files. */
int openat(int directory, const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    return opened(REAL(openat)(directory, path, flags, mode), flags);
}
ALSO(openat, openat64)

/* Called instead of openat by programs that were built with _FORTIFY_SOURCE. */
int __openat_2(int directory, const char *path, int flags) {
    return openat(directory, path, flags, 0);
}
ALSO(__openat_2, __openat64_2)

int open_by_handle_at(int mount, struct file_handle *handle, int flags) {
    return opened(REAL(open_by_handle_at)(mount, handle, flags), flags);
}

/* The C library has no function for openat2. The servers' other direct system calls change no file. */
long syscall(long number, ...) {
    va_list rest;
    va_start(rest, number);
    long word[6];
    for (unsigned i = 0; i < sizeof word / sizeof *word; i++) word[i] = va_arg(rest, long);
    va_end(rest);
    long result = REAL(syscall)(number, word[0], word[1], word[2], word[3], word[4], word[5]);
    return number == SYS_openat2 && result >= 0 ? opened((int) result, (int) ((struct open_how *) word[2])->flags) : result;
}

/* Names. */
REPLACE_ON(parent_of(at, path), mkdirat, (int at, const char *path, mode_t mode), (at, path, mode))
REPLACE_ON(parent_of(AT_FDCWD, path), mkdir, (const char *path, mode_t mode), (path, mode))
REPLACE_ON(parent_of(at, path), mknodat, (int at, const char *path, mode_t mode, dev_t kind), (at, path, mode, kind))
REPLACE_ON(parent_of(AT_FDCWD, path), mknod, (const char *path, mode_t mode, dev_t kind), (path, mode, kind))
REPLACE_ON(parent_of(AT_FDCWD, path), symlink, (const char *text, const char *path), (text, path))
REPLACE_ON(parent_of(at, path), symlinkat, (const char *text, int at, const char *path), (text, at, path))
REPLACE_ON(parent_of(at, path), linkat, (int from_at, const char *from, int at, const char *path, int flags),
           (from_at, from, at, path, flags))
REPLACE_ON(parent_of(at, path), unlinkat, (int at, const char *path, int flags), (at, path, flags))
REPLACE_ON(parent_of(AT_FDCWD, path), rmdir, (const char *path), (path))
REPLACE_RENAME(AT_FDCWD, AT_FDCWD, rename, (const char *from, const char *to), (from, to))
REPLACE_RENAME(at, to_at, renameat, (int at, const char *from, int to_at, const char *to), (at, from, to_at, to))
REPLACE_RENAME(at, to_at, renameat2, (int at, const char *from, int to_at, const char *to, unsigned flags),
               (at, from, to_at, to, flags))

/* Attributes by path. ACLs and some streams are extended attributes. */
REPLACE_ON(file_at(AT_FDCWD, path, 0), chmod, (const char *path, mode_t mode), (path, mode))
REPLACE_ON(file_at(at, path, flags), fchmodat, (int at, const char *path, mode_t mode, int flags),
           (at, path, mode, flags))
REPLACE_ON(file_at(AT_FDCWD, path, 0), chown, (const char *path, uid_t user, gid_t group), (path, user, group))
REPLACE_ON(file_at(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW), lchown, (const char *path, uid_t user, gid_t group),
           (path, user, group))
REPLACE_ON(file_at(at, path, flags), fchownat, (int at, const char *path, uid_t user, gid_t group, int flags),
           (at, path, user, group, flags))
REPLACE_ON(file_at(at, path, flags), utimensat, (int at, const char *path, const struct timespec times[2], int flags),
           (at, path, times, flags))
REPLACE_ON(find_file(AT_FDCWD, path, 0, may_be_stream(name)), setxattr,
           (const char *path, const char *name, const void *value, size_t size, int flags),
           (path, name, value, size, flags))
REPLACE_ON(file_at(AT_FDCWD, path, 0), removexattr, (const char *path, const char *name), (path, name))

/* Attributes by descriptor. */
REPLACE(int, fchmod, (int fd, mode_t mode), (fd, mode), flush_before_reply(fd))
REPLACE(int, fchown, (int fd, uid_t user, gid_t group), (fd, user, group), flush_before_reply(fd))
REPLACE(int, fsetxattr, (int fd, const char *name, const void *value, size_t size, int flags),
        (fd, name, value, size, flags), may_be_stream(name) ? queue_flush(fd) : flush_before_reply(fd))
REPLACE(int, fremovexattr, (int fd, const char *name), (fd, name), flush_before_reply(fd))

/* Samba touches its databases without giving times. */
int futimens(int fd, const struct timespec times[2]) {
    bool own = times && is_own_timestamp(fd, times);
    if (REAL(futimens)(fd, times) != 0) return -1;
    if (own) return 0;
    return times ? flush_before_reply(fd) : flush_now(fd);
}

/* Contents. */
ssize_t pwrite(int fd, const void *data, size_t size, off_t offset) {
    if (writes_through(fd)) return REAL(pwrite)(fd, data, size, offset);
    /* A main thread may be that of a new child, which has inherited a held lock. */
    if (gettid() != getpid() && !is_exempt(fd)) return write_and_share_flush(fd, data, size, offset);
    ssize_t written = REAL(pwrite)(fd, data, size, offset);
    return written < 0 || flush_now(fd) != 0 ? -1 : write_behind(fd, written);
}
ALSO(pwrite, pwrite64)

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t offset) {
    return write_behind(fd, REAL(pwritev)(fd, parts, count, offset));
}
ALSO(pwritev, pwritev64)
REPLACE(int, ftruncate, (int fd, off_t size), (fd, size), in_nfs_operation ? flush_before_reply(fd) : flush_now(fd))
ALSO(ftruncate, ftruncate64)
REPLACE(int, fallocate, (int fd, int mode, off_t offset, off_t size), (fd, mode, offset, size), flush_now(fd))
ALSO(fallocate, fallocate64)

/* Unlike the others, this function returns its error number. */
int posix_fallocate(int fd, off_t offset, off_t size) {
    int error = REAL(posix_fallocate)(fd, offset, size);
    return error || flush_now(fd) == 0 ? error : errno;
}
ALSO(posix_fallocate, posix_fallocate64)
REPLACE(ssize_t, write, (int fd, const void *data, size_t size), (fd, data, size), is_smbd() && is_regular(fd) && flush_now(fd))
REPLACE(ssize_t, copy_file_range, (int from, off_t *from_offset, int to, off_t *offset, size_t size, unsigned flags),
        (from, from_offset, to, offset, size, flags), flush_before_reply(to))

int ioctl(int fd, unsigned long request, ...) {
    va_list rest;
    va_start(rest, request);
    int result = REAL(ioctl)(fd, request, va_arg(rest, void *));
    va_end(rest);
    return result < 0 || ((request == FICLONE || request == FICLONERANGE) && flush_before_reply(fd)) ? -1 : result;
}

/* The two functions with which smbd replies. */
ssize_t sendmsg(int socket, const struct msghdr *message, int flags) {
    before_sending(socket);
    return REAL(sendmsg)(socket, message, flags);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    before_sending(fd);
    return REAL(writev)(fd, parts, count);
}

/*
 * The operations of NFS-Ganesha that make several changes. Their parameters differ between versions, but all are integers
 * or pointers, so more words are passed on than any version takes. A build that bypasses these flushes call by call.
 */
enum { ERR_FSAL_IO = 5 };
struct fsal_status {
    int major, minor;
};

#define NFS_OPERATION(name)                                                                                         \
    struct fsal_status name(long a, long b, long c, long d, long e, long f, long g, long h, long i, long j, long k, \
                            long l, long m, long n, long o, long p) {                                               \
        bool nested = in_nfs_operation;                                                                             \
        in_nfs_operation = true;                                                                                    \
        struct fsal_status status = REAL(name)(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p);                     \
        in_nfs_operation = nested;                                                                                  \
        return nested || flush_pending() == 0 ? status : (struct fsal_status){ERR_FSAL_IO, errno};                  \
    }

NFS_OPERATION(fsal_open2)
NFS_OPERATION(fsal_create)
NFS_OPERATION(fsal_setattr)
NFS_OPERATION(fsal_rename)
