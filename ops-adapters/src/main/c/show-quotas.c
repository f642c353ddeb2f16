/* Makes smbd and ganesha.nfsd report a folder's quota as the size of the disk. For btrfs, statfs(2) ignores quotas. */
#include "mount-point.h"
#include "quota-group.h"

#include <sys/param.h>
#include <sys/statvfs.h>

static void apply_quota(int file, struct statvfs *disk) {
    struct btrfs_handle handle;
    int volume = btrfs_handle_of(file, "", &handle) ? open_mount_point(handle.mount) : -1;
    if (volume < 0) return;
    struct quota quota = quota_of(file, volume);
    close(volume);
    if (quota.limit == 0) return;
    disk->f_blocks = quota.limit / disk->f_frsize;
    disk->f_bfree = (quota.limit - MIN(quota.used, quota.limit)) / disk->f_frsize;
    disk->f_bavail = MIN(disk->f_bavail, disk->f_bfree);
}

static void apply_quota_at(const char *path, struct statvfs *disk) {
    int file = open_as_root(AT_FDCWD, path, O_PATH);
    if (file < 0) return;
    apply_quota(file, disk);
    close(file);
}

/* Samba. */
int statvfs(const char *path, struct statvfs *disk) {
    int result = REAL(statvfs)(path, disk);
    if (result == 0 && is_smbd()) apply_quota_at(path, disk);
    return result;
}

/* NFS-Ganesha 6. On 64-bit Linux, the large-file variant of a structure is the same structure. */
int fstatvfs64(int file, struct statvfs64 *disk) {
    int result = REAL(fstatvfs64)(file, disk);
    if (result == 0) apply_quota(file, (struct statvfs *) disk);
    return result;
}

/* NFS-Ganesha 4 asks about the volume's root, whatever the file. It has looked the request's export up just before. */
static __thread uint16_t current_export;

void *get_gsh_export(uint16_t id) {
    current_export = id;
    return REAL(get_gsh_export)(id);
}

/* NfsConf.java writes these lines. */
static bool find_export(uint16_t wanted, char path[static PATH_MAX]) {
    const char *run = getenv("SFO_SERVER_RUN");
    if (!run) return false;
    char line[PATH_MAX + 32];
    snprintf(line, sizeof line, "%s/ganesha.conf", run);
    FILE *config = fopen(line, "re");
    if (!config) return false;
    bool found = false;
    for (unsigned id = 0; !found && fgets(line, sizeof line, config);) {
        found = sscanf(line, " Export_Id = %u", &id) != 1 && id == wanted && sscanf(line, " Path = \"%4095[^\"]", path) == 1;
    }
    fclose(config);
    return found;
}

int statvfs64(const char *path, struct statvfs64 *disk) {
    char export[PATH_MAX];
    int result = REAL(statvfs64)(path, disk);
    if (result == 0 && current_export && find_export(current_export, export)) apply_quota_at(export, (struct statvfs *) disk);
    return result;
}
