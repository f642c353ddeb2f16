#define _GNU_SOURCE
#include "recovery.h"

#include <dirent.h>
#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* The stamp, then a line for each hold: the hashes of the client's record and of the file, then its address and state number. */
#define LIST "nfs-holders"
#define UNIDENTIFIED "?"
enum { RETRY_SECONDS = 10 };

struct client *clients;
const char *state_directory, *run_directory;

static int grace_seconds;
static double grace_ends_at;

static struct {
    char stamp[40];
    /* Negative while no valid list is stored. */
    int fd;
    struct stat written;
    bool outdated;
    double retry_at;
} list = {.fd = -1};

double seconds_now(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

/* FNV-1a. The results are stored. */
uint64_t hash_bytes(const void *bytes, size_t size) {
    uint64_t hash = 0xcbf29ce484222325;
    for (size_t i = 0; i < size; i++) hash = (hash ^ ((const uint8_t *) bytes)[i]) * 0x100000001b3;
    return hash;
}

static uint64_t hash_text(const char *text) {
    return hash_bytes(text, strlen(text));
}

static void *allocated(void *memory) {
    if (!memory) errx(1, "out of memory");
    return memory;
}

void *allocate(size_t size) {
    return allocated(calloc(1, size));
}

char *join_path(char path[PATH_MAX], const char *directory, const char *name) {
    if (snprintf(path, PATH_MAX, "%s/%s", directory, name) >= PATH_MAX) errx(1, "path too long: %s", directory);
    return path;
}

bool sync_directory(const char *path) {
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool synced = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0) close(fd);
    return synced;
}

static bool starts_with(const char *text, const char *prefix) {
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

void copy_address(char to[INET6_ADDRSTRLEN], const char *from) {
    if (starts_with(from, "::ffff:")) from += strlen("::ffff:");
    if (sscanf(from, "%45[0-9a-f.:]", to) != 1) strcpy(to, UNIDENTIFIED);
}

static const char *required(const char *variable) {
    const char *value = getenv(variable);
    if (!value) errx(1, "%s is not set", variable);
    return value;
}

void recovery_begin(void) {
    state_directory = required("SFO_NFS_STATE");
    run_directory = required("SFO_NFS_RUN");
    grace_seconds = atoi(required("SFO_NFS_GRACE"));
    grace_ends_at = seconds_now() + grace_seconds;
}

struct client *find_client(const char *record) {
    struct client *client = clients;
    while (client && strcmp(client->record, record) != 0) client = client->next;
    return client;
}

struct client *find_client_by_id(uint64_t id) {
    struct client *client = id ? clients : NULL;
    while (client && client->id != id) client = client->next;
    return client;
}

static struct client *find_or_add(const char *record) {
    struct client *client = find_client(record);
    if (client) return client;
    client = allocate(sizeof *client);
    *client = (struct client){.next = clients, .record = allocated(strdup(record)), .address = UNIDENTIFIED};
    return clients = client;
}

struct client *v4_client(const char *record, const char *owner) {
    struct client *client = find_or_add(record);
    bool hexadecimal = starts_with(owner, "0x");
    for (size_t i = 0; i < sizeof client->name - 1; i++) {
        unsigned char next = 0;
        if (hexadecimal ? strlen(owner) < 4 + 2 * i || sscanf(owner + 2 + 2 * i, "%2hhx", &next) != 1 : !(next = owner[i])) break;
        client->name[i] = next >= ' ' && next <= '~' ? next : '?';
    }
    client->kind = starts_with(client->name, "Linux NFSv4.0 ") ? LINUX_V40
                   : starts_with(client->name, "Linux NFSv4.") ? LINUX_V41
                                                               : OTHER_V4;
    return client;
}

struct client *v3_client(const char *address) {
    char plain[INET6_ADDRSTRLEN];
    copy_address(plain, address);
    struct client *client = find_or_add(plain);
    client->kind = V3;
    strcpy(client->address, plain);
    strcpy(client->name, "NFSv3");
    return client;
}

struct client *unidentified_client(void) {
    return v3_client(UNIDENTIFIED);
}

static void drop_hold(struct hold **link) {
    struct hold *hold = *link;
    *link = hold->next;
    free(hold);
    list.outdated = true;
}

void remove_client(struct client *client) {
    struct client **link = &clients;
    while (*link != client) link = &(*link)->next;
    *link = client->next;
    while (client->holds) drop_hold(&client->holds);
    free(client->record);
    free(client);
}

static struct hold *find_hold(const struct client *client, uint64_t file, int descriptor) {
    struct hold *hold = client->holds;
    while (hold && (hold->file != file || hold->descriptor != descriptor)) hold = hold->next;
    return hold;
}

static void print_hold(FILE *out, const struct client *client, uint64_t file) {
    fprintf(out, "%016" PRIx64 " %016" PRIx64 " %s %" PRIu32 "\n", hash_text(client->record), file, client->address, client->state);
}

/* A full volume must still be served. An empty list has no stamp, so the next server waits for every client. */
static bool invalidate_list(void) {
    warn("cannot write %s/" LIST "; a failover will wait for all NFS clients", state_directory);
    list.retry_at = seconds_now() + RETRY_SECONDS;
    list.outdated = true;
    if (list.fd < 0) return true;
    if (ftruncate(list.fd, 0) != 0 || fsync(list.fd) != 0) return false;
    close(list.fd);
    list.fd = -1;
    return true;
}

static bool write_synced(int fd, const char *text, size_t size) {
    return write(fd, text, size) == (ssize_t) size && fsync(fd) == 0;
}

static bool append_to_list(const struct client *client, uint64_t file) {
    char line[100];
    FILE *out = allocated(fmemopen(line, sizeof line, "w"));
    print_hold(out, client, file);
    fclose(out);
    return (write_synced(list.fd, line, strlen(line)) && fstat(list.fd, &list.written) == 0) || invalidate_list();
}

static void rewrite_list(void) {
    char *text, path[PATH_MAX], draft[PATH_MAX];
    size_t size;
    FILE *out = allocated(open_memstream(&text, &size));
    fprintf(out, "%s\n", list.stamp);
    for (struct client *client = clients; client; client = client->next) {
        for (struct hold *hold = client->holds; hold; hold = hold->next) print_hold(out, client, hold->file);
    }
    fclose(out);
    int fd = open(join_path(draft, state_directory, LIST ".new"), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
    bool stored = fd >= 0 && write_synced(fd, text, size) && rename(draft, join_path(path, state_directory, LIST)) == 0;
    free(text);
    int unused = stored ? list.fd : fd;
    if (unused >= 0) close(unused);
    if (stored) list.fd = fd;
    list.outdated = false;
    if (!stored || !sync_directory(state_directory) || fstat(fd, &list.written) != 0) invalidate_list();
}

/* As when files are restored from a backup. */
static bool was_list_replaced(void) {
    char path[PATH_MAX];
    struct stat now;
    if (stat(join_path(path, state_directory, LIST), &now) != 0) {
        /* A missing list is safe, and a new one would make a removal of its directory fail. */
        list.retry_at = seconds_now() + 1;
        list.outdated = true;
        return false;
    }
    return now.st_ino != list.written.st_ino || now.st_size != list.written.st_size || now.st_mtime != list.written.st_mtime;
}

bool add_hold(struct client *client, uint64_t file, int descriptor) {
    struct hold *hold = find_hold(client, file, descriptor);
    if (!hold) {
        struct hold *stored = client->holds;
        while (stored && stored->file != file) stored = stored->next;
        /* The next server waits for such a client in any case, so the list need not be flushed for it. */
        if (!stored && client->kind != OTHER_V4 && list.fd >= 0 && !append_to_list(client, file)) return false;
        hold = allocate(sizeof *hold);
        *hold = (struct hold){.next = client->holds, .file = file, .descriptor = descriptor};
        client->holds = hold;
    }
    hold->released_at = 0;
    return true;
}

void release_hold(struct client *client, uint64_t file, int descriptor) {
    struct hold *hold = find_hold(client, file, descriptor);
    if (hold && !hold->released_at) hold->released_at = seconds_now();
}

void finish_reclaim(struct client *client) {
    client->may_reclaim = false;
    for (struct hold **link = &client->holds; *link;) {
        if ((*link)->descriptor == UNRECLAIMED) drop_hold(link);
        else link = &(*link)->next;
    }
}

void record_state(struct client *client, uint32_t state) {
    list.outdated |= client->holds && client->state != state;
    client->state = state;
}

/* status-monitor.sh removes a client's record when it has had time to reclaim. */
static void find_notified_clients(void) {
    char path[PATH_MAX];
    DIR *records = opendir(join_path(path, state_directory, "statd/previous"));
    if (!records) return;
    for (struct client *client = clients; client; client = client->next) {
        if (client->kind == V3) client->may_reclaim = false;
    }
    for (struct dirent *entry; (entry = readdir(records));) {
        if (entry->d_name[0] != '.') v3_client(entry->d_name)->may_reclaim = true;
    }
    closedir(records);
    for (struct client *client = clients; client; client = client->next) {
        if (client->kind == V3 && !client->may_reclaim) finish_reclaim(client);
    }
}

static bool read_list(FILE *in, const char *stamp) {
    char line[128], address[INET6_ADDRSTRLEN];
    if (!fgets(line, sizeof line, in) || !starts_with(line, stamp) || line[strlen(stamp)] != '\n') return false;
    while (fgets(line, sizeof line, in)) {
        uint64_t holder, file;
        uint32_t state = 0;
        if (sscanf(line, "%16" SCNx64 " %16" SCNx64 " %45s %" SCNu32, &holder, &file, address, &state) < 3) return false;
        for (struct client *client = clients; client; client = client->next) {
            bool same = holder == hash_text(client->record);
            if (same) copy_address(client->address, address);
            if (same) client->state = state;
            if (same || (client->kind == V3 && holder == hash_text(UNIDENTIFIED))) add_hold(client, file, UNRECLAIMED);
        }
    }
    return !ferror(in);
}

void load_holds(const char *stamp) {
    char path[PATH_MAX];
    if (getenv("SFO_NFS_MONITOR")) find_notified_clients();
    FILE *in = fopen(join_path(path, state_directory, LIST), "re");
    bool complete = in && stamp && read_list(in, stamp);
    if (in) fclose(in);
    for (struct client *client = clients; client; client = client->next) {
        if (!complete || client->kind == OTHER_V4) add_hold(client, ALL_FILES, UNRECLAIMED);
    }
}

void store_holds(const char *stamp) {
    char path[PATH_MAX];
    snprintf(list.stamp, sizeof list.stamp, "%s", stamp);
    /* If the previous list cannot be replaced, it must be invalidated. */
    if (list.fd < 0) list.fd = open(join_path(path, state_directory, LIST), O_WRONLY | O_APPEND | O_CLOEXEC);
    rewrite_list();
}

bool is_awaited(const struct client *client) {
    struct hold *hold = client->may_reclaim ? client->holds : NULL;
    while (hold && hold->descriptor != UNRECLAIMED) hold = hold->next;
    return hold;
}

bool is_awaited_for(const struct client *client, uint64_t file) {
    return client->may_reclaim && find_hold(client, file, UNRECLAIMED);
}

bool is_grace_ended_by_operator(void) {
    char path[PATH_MAX];
    return access(join_path(path, run_directory, "end-grace"), F_OK) == 0;
}

bool is_grace_over(void) {
    return seconds_now() >= grace_ends_at || is_grace_ended_by_operator();
}

void maintain_holds(double linger) {
    double now = seconds_now();
    bool awaits_v3 = false;
    for (struct client *client = clients; client; client = client->next) {
        awaits_v3 |= client->kind == V3 && is_awaited(client);
        for (struct hold **link = &client->holds; *link;) {
            if ((*link)->released_at && now - (*link)->released_at >= linger) drop_hold(link);
            else link = &(*link)->next;
        }
    }
    if (awaits_v3) find_notified_clients();
    if (list.stamp[0] && now >= list.retry_at && (list.outdated || was_list_replaced())) rewrite_list();
}

static void print_wait(FILE *out, const struct client *client, bool current, bool v3_delays_opens) {
    const char *scope = NULL;
    for (struct hold *hold = client->holds; hold; hold = hold->next) {
        if (hold->released_at || (current && hold->descriptor != UNRECLAIMED)) continue;
        if (hold->file == ALL_FILES) scope = client->kind != V3 || v3_delays_opens ? "OPENS" : "LOCKS";
        else if (!scope) scope = "FILES";
    }
    double left = grace_ends_at - seconds_now();
    int seconds = !current || left >= grace_seconds ? grace_seconds : left > 0 ? (int) left + 1 : 0;
    if (scope) fprintf(out, "%s %s %d %s %s\n", current ? "now" : "next", scope, seconds, client->address, client->name);
}

void report_waits(bool v3_delays_opens) {
    static uint64_t reported;
    char *text, path[PATH_MAX], draft[PATH_MAX];
    size_t size;
    FILE *out = allocated(open_memstream(&text, &size));
    for (struct client *client = clients; client; client = client->next) {
        print_wait(out, client, true, v3_delays_opens);
        print_wait(out, client, false, v3_delays_opens);
    }
    fclose(out);
    if (hash_text(text) != reported) {
        int fd = open(join_path(draft, run_directory, "waits.new"), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
        /* After a failure, the next call tries again. */
        if (fd >= 0 && write(fd, text, size) == (ssize_t) size && rename(draft, join_path(path, run_directory, "waits")) == 0) {
            reported = hash_text(text);
        }
        if (fd >= 0) close(fd);
    }
    free(text);
}
