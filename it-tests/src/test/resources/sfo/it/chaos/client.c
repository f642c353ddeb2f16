/*
 * One connection of a chaos client: client smb|nfs3|iscsi ADDRESS NAME, or client arp ADDRESS NIC.
 *
 * Reads one request per line and prints "ok", a result, or "busy". It exits on any error, and when a request takes too
 * long. It never reconnects or caches, so each answer comes from one server. The files are in the share's directory
 * "smb" or "nfs".
 *
 *   create SLOTS        makes the files "data", "lock" and "name.0"
 *   write SLOT VALUE    fills a 4 KiB block with a number, and returns when the server has acknowledged it
 *   read SLOT           prints that number, or "torn"
 *   rename FROM TO      renames "name.FROM" to "name.TO"
 *   list                prints the numbers of all files "name.*"
 *   lock, unlock        an SMB open that denies all sharing
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/time.h>
#include <unistd.h>

#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <libsmbclient.h>
#include <nfsc/libnfs.h>

enum { BLOCK = 4096, SECTOR = 512, WORDS = BLOCK / 8, LUN = 1, PATIENCE_SECONDS = 5 };

static const char *address, *name;
static struct nfs_context *nfs;
static struct iscsi_context *iscsi;
static SMBCCTX *smb;
static struct nfsfh *nfs_file;
static int smb_file = -1;
static uint64_t block[WORDS];

static void need(bool succeeded, const char *what) {
    if (succeeded) return;
    const char *reason = nfs ? nfs_get_error(nfs) : iscsi ? iscsi_get_error(iscsi) : strerror(errno);
    printf("error %s: %s\n", what, reason ? reason : "unknown");
    fflush(stdout);
    _exit(1);
}

/* The result is valid until the second call after this one. */
static const char *path(const char *file) {
    static char paths[2][256];
    static int next;
    char *result = paths[next ^= 1];
    if (smb) {
        snprintf(result, sizeof paths[0], "smb://%s/%s/smb/%s", address, name, file);
    } else {
        snprintf(result, sizeof paths[0], "/nfs/%s", file);
    }
    return result;
}

/* An unknown user becomes the guest. An anonymous session could not open its own files for writing. */
static void guest(const char *server, const char *share, char *group, int group_size, char *user, int user_size,
                  char *password, int password_size) {
    (void)server, (void)share, (void)group, (void)group_size;
    snprintf(user, user_size, "chaos");
    snprintf(password, password_size, "unknown");
}

static void connect_to(const char *protocol) {
    if (strcmp(protocol, "smb") == 0) {
        need((smb = smbc_new_context()) != NULL, "context");
        smbc_setFunctionAuthData(smb, guest);
        smbc_setPort(smb, 445);
        need(smbc_init_context(smb) != NULL, "context");
        smbc_set_context(smb);
    } else if (strcmp(protocol, "iscsi") == 0) {
        need((iscsi = iscsi_create_context("iqn.2024-07.internal.example:chaos")) != NULL, "context");
        iscsi_set_noautoreconnect(iscsi, 1);
        iscsi_set_targetname(iscsi, name);
        iscsi_set_session_type(iscsi, ISCSI_SESSION_NORMAL);
        need(iscsi_full_connect_sync(iscsi, address, LUN) == 0, "login");
    } else {
        need((nfs = nfs_init_context()) != NULL, "context");
        nfs_set_autoreconnect(nfs, 0);
        nfs_set_dircache(nfs, 0);
        need(nfs_mount(nfs, address, name) == 0, "mount");
    }
}

static void open_file(const char *file) {
    if (smb && smb_file < 0) need((smb_file = smbc_open(path(file), O_RDWR, 0)) >= 0, "open");
    if (nfs && !nfs_file) need(nfs_open(nfs, path(file), O_RDWR | O_SYNC, &nfs_file) == 0, "open");
}

static void create(const char *file, off_t size) {
    if (smb) {
        int made = smbc_creat(path(file), 0666);
        need(made >= 0 && smbc_ftruncate(made, size) == 0 && smbc_close(made) == 0, "create");
    } else if (nfs) {
        struct nfsfh *made;
        need(nfs_creat(nfs, path(file), 0666, &made) == 0 && nfs_ftruncate(nfs, made, size) == 0, "create");
        need(nfs_close(nfs, made) == 0, "close");
    }
}

static void write_slot(uint64_t slot, uint64_t value) {
    for (int i = 0; i < WORDS; i++) block[i] = value;
    open_file("data");
    if (smb) {
        need(smbc_lseek(smb_file, slot * BLOCK, SEEK_SET) >= 0 && smbc_write(smb_file, block, BLOCK) == BLOCK, "write");
    } else if (nfs) {
        need(nfs_pwrite(nfs, nfs_file, slot * BLOCK, BLOCK, block) == BLOCK, "write");
    } else {
        struct scsi_task *task = iscsi_write10_sync(
            iscsi, LUN, slot * (BLOCK / SECTOR), (unsigned char *)block, BLOCK, SECTOR, 0, 0, 0, 0, 0);
        need(task && task->status == SCSI_STATUS_GOOD, "write");
        scsi_free_scsi_task(task);
    }
}

static void read_slot(uint64_t slot) {
    open_file("data");
    if (smb) {
        need(smbc_lseek(smb_file, slot * BLOCK, SEEK_SET) >= 0 && smbc_read(smb_file, block, BLOCK) == BLOCK, "read");
    } else if (nfs) {
        need(nfs_pread(nfs, nfs_file, slot * BLOCK, BLOCK, block) == BLOCK, "read");
    } else {
        struct scsi_task *task = iscsi_read10_sync(iscsi, LUN, slot * (BLOCK / SECTOR), BLOCK, SECTOR, 0, 0, 0, 0, 0);
        need(task && task->status == SCSI_STATUS_GOOD && task->datain.size == BLOCK, "read");
        memcpy(block, task->datain.data, BLOCK);
        scsi_free_scsi_task(task);
    }
    if (memcmp(block, block + 1, BLOCK - 8) == 0) {
        printf("ok %" PRIu64 "\n", block[0]);
    } else {
        puts("ok torn");
    }
}

static void rename_file(uint64_t from, uint64_t to) {
    char before[32], after[32];
    snprintf(before, sizeof before, "name.%" PRIu64, from);
    snprintf(after, sizeof after, "name.%" PRIu64, to);
    need((smb ? smbc_rename(path(before), path(after)) : nfs_rename(nfs, path(before), path(after))) == 0, "rename");
}

static void note_name(char *found, size_t size, const char *entry) {
    size_t used = strlen(found);
    if (strncmp(entry, "name.", 5) == 0) snprintf(found + used, size - used, "%s%s", used ? "," : "", entry + 5);
}

static void list(void) {
    char found[256] = "";
    if (smb) {
        int directory = smbc_opendir(path(""));
        need(directory >= 0, "list");
        for (struct smbc_dirent *entry; (entry = smbc_readdir(directory));) note_name(found, sizeof found, entry->name);
        smbc_closedir(directory);
    } else {
        struct nfsdir *directory;
        need(nfs_opendir(nfs, "/nfs", &directory) == 0, "list");
        for (struct nfsdirent *entry; (entry = nfs_readdir(nfs, directory));) note_name(found, sizeof found, entry->name);
        nfs_closedir(nfs, directory);
    }
    printf("ok %s\n", *found ? found : "none");
}

static bool lock(void) {
    smbc_setOptionOpenShareMode(smb, SMBC_SHAREMODE_DENY_ALL);
    smb_file = smbc_open(path("lock"), O_RDWR, 0);
    need(smb_file >= 0 || errno == EBUSY, "lock");
    return smb_file >= 0;
}

/* Closing the file releases its lock, and fails if the server has forgotten it. */
static void unlock(void) {
    need(smbc_close(smb_file) == 0, "unlock");
}

/* Broadcasts an ARP request ten times a second, which every appliance that has the address answers. */
static void ask_for_address(const char *nic) {
    int raw = socket(AF_PACKET, SOCK_DGRAM, 0), udp = socket(AF_INET, SOCK_DGRAM, 0);
    unsigned char request[28] = {0, 1, 8, 0, 6, 4, 0, 1};
    struct ifreq interface = {0};
    snprintf(interface.ifr_name, IFNAMSIZ, "%s", nic);
    need(raw >= 0 && ioctl(udp, SIOCGIFHWADDR, &interface) == 0, "MAC address");
    memcpy(request + 8, interface.ifr_hwaddr.sa_data, 6);
    need(ioctl(udp, SIOCGIFADDR, &interface) == 0, "IP address");
    memcpy(request + 14, &((struct sockaddr_in *)&interface.ifr_addr)->sin_addr, 4);
    need(inet_pton(AF_INET, address, request + 24) == 1, "failover address");
    struct sockaddr_ll all = {
        .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP), .sll_ifindex = if_nametoindex(nic), .sll_halen = 6};
    memset(all.sll_addr, 0xff, 6);
    for (;; usleep(100000)) {
        /* ENOBUFS: the switch dropped the frame. */
        need(sendto(raw, request, sizeof request, 0, (struct sockaddr *)&all, sizeof all) > 0 || errno == ENOBUFS, "send");
    }
}

int main(int argc, char **argv) {
    need(argc == 4, "arguments");
    address = argv[2];
    name = argv[3];
    if (strcmp(argv[1], "arp") == 0) ask_for_address(name);
    for (char line[128], verb[16]; fgets(line, sizeof line, stdin); fflush(stdout), alarm(0)) {
        uint64_t first = 0, second = 0;
        need(sscanf(line, "%15s %" SCNu64 " %" SCNu64, verb, &first, &second) >= 1, "request");
        alarm(PATIENCE_SECONDS);
        if (!smb && !nfs && !iscsi) connect_to(argv[1]);
        if (strcmp(verb, "read") == 0) {
            read_slot(first);
        } else if (strcmp(verb, "list") == 0) {
            list();
        } else if (strcmp(verb, "lock") == 0) {
            puts(lock() ? "ok" : "busy");
        } else {
            if (strcmp(verb, "write") == 0) {
                write_slot(first, second);
            } else if (strcmp(verb, "rename") == 0) {
                rename_file(first, second);
            } else if (strcmp(verb, "unlock") == 0) {
                unlock();
            } else {
                need(strcmp(verb, "create") == 0, verb);
                create("data", first * BLOCK);
                create("lock", 1);
                create("name.0", 0);
            }
            puts("ok");
        }
    }
    _exit(0);
}
