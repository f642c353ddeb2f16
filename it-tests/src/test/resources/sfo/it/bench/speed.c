/*
 * Times a workload through libsmbclient, libnfs or libiscsi. Each client waits for a reply before its next request.
 *
 *   speed URL write|read|create|delete|list NAME COUNT BYTES CLIENTS
 *
 * The clients share COUNT requests or files of BYTES each. Prints the milliseconds taken, without those of connecting.
 */
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <libsmbclient.h>
#include <nfsc/libnfs.h>

#define MUST(condition) ((condition) ? (void) 0 : fail(#condition))

enum { LUN = 1, SECTOR = 512, TIMEOUT_MILLISECONDS = 300000 };

/* Both are null for SMB. */
static struct nfs_context *nfs;
static struct iscsi_context *iscsi;

static unsigned char *data;
static long bytes;

static void fail(const char *condition) {
    fprintf(stderr, "%s: %m %s\n", condition, nfs ? nfs_get_error(nfs) : iscsi ? iscsi_get_error(iscsi) : "");
    exit(1);
}

static double milliseconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

static void as_guest(const char *, const char *, char *, int, char *user, int, char *password, int) {
    *user = *password = 0;
}

static void connect_to(const char *url, int client) {
    if (strncmp(url, "smb:", 4) == 0) {
        struct stat status;
        MUST(smbc_init(as_guest, 0) == 0 && smbc_stat(url, &status) == 0);
    } else if (strncmp(url, "nfs:", 4) == 0) {
        MUST(nfs = nfs_init_context());
        nfs_set_timeout(nfs, TIMEOUT_MILLISECONDS);
        struct nfs_url *parsed = nfs_parse_url_dir(nfs, url);
        MUST(parsed && nfs_mount(nfs, parsed->server, parsed->path) == 0);
    } else {
        char initiator[64];
        snprintf(initiator, sizeof initiator, "iqn.2024-07.test:%d", client);
        MUST(iscsi = iscsi_create_context(initiator));
        struct iscsi_url *parsed = iscsi_parse_full_url(iscsi, url);
        MUST(parsed);
        iscsi_set_targetname(iscsi, parsed->target);
        iscsi_set_session_type(iscsi, ISCSI_SESSION_NORMAL);
        MUST(iscsi_full_connect_sync(iscsi, parsed->portal, LUN) == 0);
    }
}

static void transfer_blocks(bool writes, long first, long count) {
    for (long i = first; i < first + count; i++) {
        long sector = i * bytes / SECTOR;
        struct scsi_task *task = writes ? iscsi_write16_sync(iscsi, LUN, sector, data, bytes, SECTOR, 0, 0, 0, 0, 0)
                                        : iscsi_read16_sync(iscsi, LUN, sector, bytes, SECTOR, 0, 0, 0, 0, 0);
        MUST(task && task->status == SCSI_STATUS_GOOD);
        scsi_free_scsi_task(task);
    }
}

static void transfer_file(bool writes, const char *path, long count) {
    if (nfs) {
        struct nfsfh *file;
        MUST((writes ? nfs_create(nfs, path, O_WRONLY, 0666, &file) : nfs_open(nfs, path, O_RDONLY, &file)) == 0);
        for (long at = 0; at < count * bytes; at += bytes) {
            MUST((writes ? nfs_pwrite(nfs, file, at, bytes, data) : nfs_pread(nfs, file, at, bytes, data)) == bytes);
        }
        MUST(nfs_close(nfs, file) == 0);
    } else {
        int file = smbc_open(path, writes ? O_CREAT | O_WRONLY : O_RDONLY, 0666);
        MUST(file >= 0);
        for (long i = 0; i < count; i++) {
            MUST((writes ? smbc_write(file, data, bytes) : smbc_read(file, data, bytes)) == bytes);
        }
        MUST(smbc_close(file) == 0);
    }
}

static long count_entries(const char *path) {
    long entries = 0;
    if (nfs) {
        struct nfsdir *directory;
        MUST(nfs_opendir(nfs, path, &directory) == 0);
        while (nfs_readdir(nfs, directory)) entries++;
    } else {
        int directory = smbc_opendir(path);
        MUST(directory >= 0);
        while (smbc_readdir(directory)) entries++;
    }
    return entries;
}

static void work(const char *url, const char *action, const char *name, int client, long count) {
    char path[1024];
    const char *root = nfs ? "" : url;
    bool writes = strcmp(action, "write") == 0;
    if (iscsi) {
        transfer_blocks(writes, client * count, count);
    } else if (writes || strcmp(action, "read") == 0) {
        snprintf(path, sizeof path, "%s/%s-%d", root, name, client);
        transfer_file(writes, path, count);
    } else if (strcmp(action, "list") == 0) {
        snprintf(path, sizeof path, "%s/list", root);
        MUST(count_entries(path) >= count);
    } else {
        for (long i = 0; i < count; i++) {
            snprintf(path, sizeof path, "%s/%s-%d-%ld", root, name, client, i);
            if (strcmp(action, "create") == 0) transfer_file(true, path, 1);
            else MUST((nfs ? nfs_unlink(nfs, path) : smbc_unlink(path)) == 0);
        }
    }
}

int main(int argc, char **argv) {
    MUST(argc == 7);
    int clients = atoi(argv[6]);
    bytes = atol(argv[5]);
    MUST(data = malloc(bytes + 1));
    for (long i = 0; i < bytes; i++) data[i] = i % 251 + 1;

    /* Each pipe is a barrier, which opens when its last writer closes it. */
    int connected[2], started[2];
    char none;
    MUST(pipe(connected) == 0 && pipe(started) == 0);
    for (int client = 0; client < clients; client++) {
        pid_t child = fork();
        MUST(child >= 0);
        if (child > 0) continue;
        connect_to(argv[1], client);
        close(connected[1]);
        close(started[1]);
        MUST(read(started[0], &none, 1) == 0);
        work(argv[1], argv[2], argv[3], client, atol(argv[4]) / clients);
        _exit(0);
    }
    close(connected[1]);
    MUST(read(connected[0], &none, 1) == 0);
    double start = milliseconds();
    close(started[1]);
    for (int status; wait(&status) > 0;) {
        if (status != 0) return 1;
    }
    printf("%f\n", milliseconds() - start);
}
