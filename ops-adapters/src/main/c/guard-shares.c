/*
 * Keeps the clients of smbd from what no setting of Samba closes:
 *
 * - The agent's own files in a volume's root. "veto files" would hide these names at every depth, and a symbolic link
 *   leads past it.
 * - A previous version whose current file or folder is closed to the client. Samba checks only the snapshot's permissions.
 * - For guests, the names of users and groups. "restrict anonymous" would also hide the guest shares, and permits lookups.
 *
 * Files are judged by the kernel's path of what Samba has opened, so the client's spelling and symbolic links do not
 * matter. Samba's data structures stay opaque, because they differ between versions.
 */
#include "moved-folders.h"
#include "own-files.h"

#include <stdarg.h>
#include <stdint.h>

struct connection;
struct file;
struct name;
struct session;

/* Samba's functions that this library only calls. */
int fsp_get_pathref_fd(const struct file *file);
const char *fsp_str_dbg(const struct file *file);
void fsp_set_fd(struct file *file, int fd);
struct name *synthetic_smb_fname(void *memory, const char *path, const char *stream, const void *stat, uint64_t time,
                                 uint32_t flags);
uint32_t create_internal_fsp(struct connection *connection, const struct name *name, struct file **file);
uint32_t create_internal_dirfsp(struct connection *connection, const struct name *name, struct file **file);
uint32_t vfs_stat_fsp(struct file *file);
void file_free(void *request, struct file *file);
int _talloc_free(void *memory, const char *caller);
int security_session_user_level(struct session *session, const void *domain);

uint32_t smbd_check_access_rights_fsp(struct file *parent, struct file *file, bool privileged, uint32_t rights);

int sys_setgroups(gid_t primary, int count, gid_t *groups);

#define ACCESS_DENIED 0xC0000022
enum { SECURITY_USER = 10 };
/* MS-SMB2 2.2.13.1. For a directory, READ_DATA is the right to list it. */
enum { READ_DATA = 0x1, READ_ATTRIBUTES = 0x80, READ_CONTROL = 0x20000, SYNCHRONIZE = 0x100000 };

/* The share of the current request. Its root is empty in a process that serves no client. */
static struct connection *share;
static char root[PATH_MAX];

/* Samba calls this before each request. */
bool chdir_current_service(struct connection *connection) {
    share = connection;
    return REAL(chdir_current_service)(connection) && getcwd(root, sizeof root);
}

/* The group of .snapshots, as in SnapshotVolume.java. No account has it, so only Samba's sessions can enter that directory. */
enum { SNAPSHOT_GROUP = 69998 };

/* Samba calls this whenever it assumes a user's identity. */
int sys_setgroups(gid_t primary, int count, gid_t *groups) {
    gid_t all[count + 1];
    for (int i = 0; i < count; i++) all[i] = groups[i];
    all[count] = SNAPSHOT_GROUP;
    return REAL(sys_setgroups)(primary, count + 1, all);
}

/*
 * Whether the client asked for a previous version of an ordinary path. Samba describes such a file as
 * "PATH {@GMT-2026.11.22-03.00.00}". A share without Previous Versions ignores the token, so PATH itself must not lead
 * into the snapshot.
 */
static bool is_asked_for_by_time(const struct file *file, const char *version) {
    char path[PATH_MAX], live[PATH_MAX];
    const char *description = REAL(fsp_str_dbg)(file);
    const char *token = description ? strrchr(description, ' ') : NULL;
    return token && strncmp(token, " {@GMT-", strlen(" {@GMT-")) == 0 &&
           snprintf(path, sizeof path, "%s/%.*s", root, (int) (token - description), description) < PATH_MAX &&
           place_of(path, root, live) == ORDINARY && !(realpath(path, live) && strcmp(live, version) == 0);
}

/* The kernel checks the mode and the POSIX ACL, and Samba a Windows ACL. */
static bool may_read(const char *path, bool is_directory) {
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0) return false;
    struct name *name = REAL(synthetic_smb_fname)(NULL, path, NULL, NULL, 0, 0);
    struct file *file;
    bool allowed = name && (is_directory ? REAL(create_internal_dirfsp) : REAL(create_internal_fsp))(share, name, &file) == 0;
    if (allowed) {
        REAL(fsp_set_fd)(file, fd);
        /* The parent matters only for the right to delete. */
        allowed = REAL(vfs_stat_fsp)(file) == 0 && REAL(smbd_check_access_rights_fsp)(file, file, false, READ_DATA) == 0;
        REAL(fsp_set_fd)(file, -1);
        REAL(file_free)(NULL, file);
    }
    if (name) REAL(_talloc_free)(name, __func__);
    close(fd);
    return allowed;
}

/*
 * Whether the client may reach the path today, and read it if "reads" is set. If the file is gone, the client must be able
 * to list its nearest surviving folder. Writes the file or that folder to "survivor".
 */
static bool is_open(const char *path, bool reads, char survivor[static PATH_MAX]) {
    strcpy(survivor, path);
    for (bool gone = false; is_within(survivor, root, strlen(root)); gone = true) {
        struct stat file;
        if (stat(survivor, &file) != 0) {
            if (errno != ENOENT && errno != ENOTDIR) return false;
        } else if (S_ISDIR(file.st_mode) || (S_ISREG(file.st_mode) && !gone)) {
            return !(reads || gone) || may_read(survivor, S_ISDIR(file.st_mode));
        }
        *strrchr(survivor, '/') = '\0';
    }
    return false;
}

/* Both must be open: what has the version's path today, and the place to which its folder has been moved. */
static bool is_still_open(const char *version, const char *live, uint32_t rights) {
    bool reads = rights & ~(READ_ATTRIBUTES | READ_CONTROL | SYNCHRONIZE);
    char survivor[PATH_MAX], now[PATH_MAX];
    if (!is_open(live, reads, survivor) || !follow_folder(version, live, survivor, strlen(root), now)) return false;
    /* A restore moves the folders that it replaces to .sfo. */
    return strcmp(now, live) == 0 || place_of(now, root, survivor) == OWN || is_open(now, reads, survivor);
}

/* A file without a descriptor has no contents that Samba could serve. One whose path is unknown counts as the agent's. */
static enum place place_of_file(const struct file *file, char path[static PATH_MAX], char live[static PATH_MAX]) {
    int fd = REAL(fsp_get_pathref_fd)(file);
    if (fd < 0) return ORDINARY;
    enum place place = path_of(fd, path) ? place_of(path, root, live) : OWN;
    return place == VERSION && !is_asked_for_by_time(file, path) ? OWN : place;
}

/* Samba calls this whenever a client opens an existing file, stream or directory, also as root. */
uint32_t smbd_check_access_rights_fsp(struct file *parent, struct file *file, bool privileged, uint32_t rights) {
    char path[PATH_MAX], live[PATH_MAX];
    enum place place = place_of_file(file, path, live);
    /* The module shadow_copy2 asks for exactly this right. A client that does so finds no entry visible. */
    if (place == VERSIONS && rights == READ_DATA) return 0;
    bool allowed = place == ORDINARY || (place == VERSION && is_still_open(path, live, rights));
    return allowed ? REAL(smbd_check_access_rights_fsp)(parent, file, privileged, rights) : ACCESS_DENIED;
}

/* Samba calls this for each entry of a listing. */
bool is_visible_fsp(struct file *file) {
    char path[PATH_MAX], live[PATH_MAX];
    if (!REAL(is_visible_fsp)(file)) return false;
    enum place place = file ? place_of_file(file, path, live) : ORDINARY;
    return place == ORDINARY || place == VERSION;
}

/* Sets errno if the name must not be created, replaced or removed. Samba changes its own files with other functions. */
static bool is_protected(int directory, const char *name) {
    if (!*root) return false;
    int saved = errno;
    char parent[PATH_MAX], path[PATH_MAX], live[PATH_MAX];
    const char *slash = strrchr(name, '/'), *last = slash ? slash + 1 : name;
    snprintf(parent, sizeof parent, "%.*s.", (int) (last - name), name);
    int fd = REAL(openat)(directory, parent, O_PATH | O_CLOEXEC);
    if (fd < 0) return true;
    bool named = path_of(fd, parent) && snprintf(path, sizeof path, "%s/%s", parent, last) < PATH_MAX;
    close(fd);
    bool ordinary = named && place_of(path, root, live) == ORDINARY;
    errno = ordinary ? saved : EACCES;
    return !ordinary;
}

int openat(int directory, const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    bool creates = flags & O_CREAT && !(flags & O_PATH);
    return creates && is_protected(directory, path) ? -1 : REAL(openat)(directory, path, flags, mode);
}

#define PROTECT(name, parameters, arguments) \
    int name parameters { return is_protected(at, path) ? -1 : REAL(name) arguments; }

PROTECT(mkdirat, (int at, const char *path, mode_t mode), (at, path, mode))
PROTECT(unlinkat, (int at, const char *path, int flags), (at, path, flags))
PROTECT(linkat, (int from_at, const char *from, int at, const char *path, int flags), (from_at, from, at, path, flags))
PROTECT(renameat, (int from_at, const char *from, int at, const char *path), (from_at, from, at, path))
PROTECT(renameat2, (int from_at, const char *from, int at, const char *path, unsigned flags), (from_at, from, at, path, flags))

/* A guest gets only the pipes with which clients list the shares. Samba 4.25 has one parameter less after the session. */
uint32_t np_open(void *memory, const char *pipe, void *client, void *server, struct session *session, void *a, void *b,
                 void *c, void *d) {
    bool allowed = strcasecmp(pipe, "srvsvc") == 0 || strcasecmp(pipe, "wkssvc") == 0 ||
                   REAL(security_session_user_level)(session, NULL) >= SECURITY_USER;
    return allowed ? REAL(np_open)(memory, pipe, client, server, session, a, b, c, d) : ACCESS_DENIED;
}
