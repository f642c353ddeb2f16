/*
 * nfsd-recovery starts the kernel's NFS server, and ends its grace period when the clients that held something have
 * reclaimed it (ADR 0014).
 *
 * The server reports its clients' state only on request. Each reply therefore waits in a queue until this program has
 * recorded what the client holds. A busy connection bypasses the queue, and its client counts as a holder meanwhile.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "queue.h"
#include "recovery.h"

#define CLIENTS "/proc/fs/nfsd/clients"
/* Longer than the timeout in kernel-nfs.sh. */
#define BYPASS_SECONDS 1.2
/* A connection that sends right after a bypass is still busy. */
#define RENEWAL_SECONDS 1.02
/* So is one that costs this much in a second, as with thousands of open files. */
#define BUSY_PROCESSOR_SECONDS 0.05
enum { BUSY_PACKETS_PER_SECOND = 100, TICK_MILLISECONDS = 50, LINGER_SECONDS = 1, LONGEST_OWNER = 1024 };

/* An entry of CLIENTS. A client has two for a moment after it reboots. Its holds use the number as their descriptor. */
static struct instance {
    struct instance *next;
    int number, minor_version;
    uint64_t id;
    struct client *client;
    double busy_until;
    bool listed, holding;
} *instances;

static struct connection {
    struct connection *next;
    struct packet last;
    double counted_since, spent, bypassed_until;
    int packets;
} *connections;

/* The database of nfsdcld has a table of clients for each epoch. A start of the server begins the next epoch. */

typedef int row_reader(void *context, int columns, char **values, char **names);

static bool query(const char *sql, row_reader *reader, void *context) {
    static void *database;
    static int (*execute)(void *, const char *, row_reader *, void *, char **);
    if (!database) {
        char path[PATH_MAX];
        /* nfsdcld needs this library too. */
        void *library = dlopen("libsqlite3.so.0", RTLD_NOW);
        if (!library) errx(1, "%s", dlerror());
        int (*open_database)(const char *, void **) = dlsym(library, "sqlite3_open");
        execute = dlsym(library, "sqlite3_exec");
        if (open_database(join_path(path, state_directory, "nfsdcld/main.sqlite"), &database) != 0) errx(1, "cannot open %s", path);
        execute(database, "PRAGMA busy_timeout = 10000", NULL, NULL, NULL);
    }
    return execute(database, sql, reader, context, NULL) == 0;
}

static int read_number(void *number, int columns, char **values, char **names) {
    (void) columns, (void) names;
    *(uint64_t *) number = values[0] ? strtoull(values[0], NULL, 10) : 0;
    return 0;
}

static uint64_t query_number(const char *sql) {
    uint64_t number = 0;
    if (!query(sql, read_number, &number)) errx(1, "cannot read the database of nfsdcld: %s", sql);
    return number;
}

static int read_client(void *action, int columns, char **values, char **names) {
    (void) columns, (void) names;
    ((void (*)(struct client *)) action)(v4_client(values[0], values[0]));
    return 0;
}

static void for_clients_of(uint64_t epoch, void (*action)(struct client *)) {
    char sql[80];
    snprintf(sql, sizeof sql, "SELECT '0x' || hex(id) FROM \"rec-%016" PRIx64 "\"", epoch);
    if (!query(sql, read_client, action)) errx(1, "cannot read the database of nfsdcld: %s", sql);
}

/* A server changes one of these two numbers before it grants anything new. The second is zero outside a grace period. */
static const char *read_stamp(void) {
    static char stamp[40];
    snprintf(stamp, sizeof stamp, "nfsd %u %u", (unsigned) query_number("SELECT current FROM grace"),
             (unsigned) query_number("SELECT recovery FROM grace"));
    return stamp;
}

static void restamp_after_grace(void) {
    static bool done;
    if (!done && (done = query_number("SELECT recovery FROM grace") == 0)) store_holds(read_stamp());
}

/* The server's current clients. */

static FILE *open_client_file(int number, const char *name) {
    char path[80];
    snprintf(path, sizeof path, CLIENTS "/%d/%s", number, name);
    return fopen(path, "re");
}

/* Converts the text after an opening quote to the form that the query above gives. */
static struct client *client_named(const char *quoted) {
    char record[2 * LONGEST_OWNER + 3] = "0x";
    for (char *end = record + 2; *quoted && *quoted != '"' && end + 2 < record + sizeof record; end += 2) {
        unsigned char next = *quoted++;
        if (next == '\\' && strlen(quoted) > 2 && sscanf(quoted, "x%2hhx", &next) == 1) quoted += 3;
        else if (next == '\\' && *quoted) next = *quoted++;
        sprintf(end, "%02X", next);
    }
    return v4_client(record, record);
}

static void add_instance(int number) {
    char line[4 * LONGEST_OWNER + 16], address[INET6_ADDRSTRLEN] = "";
    struct instance found = {.next = instances, .number = number, .listed = true};
    FILE *info = open_client_file(number, "info");
    if (!info) return; /* It is still being created, or has gone. */
    while (fgets(line, sizeof line, info)) {
        sscanf(line, "clientid: %" SCNx64, &found.id);
        sscanf(line, "minor version: %d", &found.minor_version);
        if (sscanf(line, "address: \"[%45[^]]", address) != 1) sscanf(line, "address: \"%45[^:]", address);
        if (strncmp(line, "name: \"", 7) == 0) found.client = client_named(line + 7);
    }
    fclose(info);
    if (!found.client) return;
    copy_address(found.client->address, address);
    instances = memcpy(allocate(sizeof found), &found, sizeof found);
}

static void list_instances(void) {
    DIR *entries = opendir(CLIENTS);
    if (!entries) err(1, "cannot read " CLIENTS);
    for (struct dirent *entry; (entry = readdir(entries));) {
        if (entry->d_name[0] == '.') continue;
        int number = atoi(entry->d_name);
        struct instance *instance = instances;
        while (instance && instance->number != number) instance = instance->next;
        if (instance) instance->listed = true;
        else add_instance(number);
    }
    closedir(entries);
    for (struct instance **link = &instances, *instance; (instance = *link);) {
        if (instance->listed) {
            instance->listed = false;
            link = &instance->next;
        } else {
            release_hold(instance->client, ALL_FILES, instance->number);
            *link = instance->next;
            free(instance);
        }
    }
}

/* Anything counts but an open that denies nothing, of a client that can reopen it. */
static bool holds_state(const struct instance *instance) {
    if (instance->client->kind == OTHER_V4) return true;
    FILE *states = open_client_file(instance->number, "states");
    if (!states) return true;
    char *line = NULL;
    size_t size;
    bool found = false;
    while (!found && getline(&line, &size, states) > 0) {
        int plain_open = 0;
        sscanf(line, "- %*s { type: open, access: %*s deny: --%n", &plain_open);
        found = !plain_open || instance->client->kind != LINUX_V41;
    }
    found |= ferror(states);
    free(line);
    fclose(states);
    return found;
}

static bool record(struct instance *instance) {
    instance->holding = seconds_now() < instance->busy_until || holds_state(instance);
    if (instance->holding) return add_hold(instance->client, ALL_FILES, instance->number);
    release_hold(instance->client, ALL_FILES, instance->number);
    return true;
}

/* For the forecast only. The next server reads the records of rpc.statd itself. */
static void list_monitored_clients(void) {
    char path[PATH_MAX];
    DIR *entries = getenv("SFO_NFS_MONITOR") ? opendir(join_path(path, state_directory, "statd/current/sm")) : NULL;
    if (!entries) return;
    for (struct client *client = clients; client; client = client->next) release_hold(client, ALL_FILES, NO_DESCRIPTOR);
    for (struct dirent *entry; (entry = readdir(entries));) {
        if (entry->d_name[0] != '.' && !strstr(entry->d_name, ".new")) add_hold(v3_client(entry->d_name), ALL_FILES, NO_DESCRIPTOR);
    }
    closedir(entries);
}

static void forget_departed_clients(void) {
    for (struct client *client = clients, *next; client; client = next) {
        next = client->next;
        struct instance *instance = instances;
        while (instance && instance->client != client) instance = instance->next;
        if (!instance && !client->holds) remove_client(client);
    }
}

static void scan(bool everyone) {
    list_instances();
    for (struct instance *instance = instances; instance; instance = instance->next) {
        if (everyone || instance->holding) record(instance);
    }
    list_monitored_clients();
    forget_departed_clients();
}

/* Replies. */

static struct connection *connection_of(const struct packet *packet, double now) {
    enum { FORGET_SECONDS = 600 };
    struct connection **link = &connections, *connection;
    while ((connection = *link)) {
        if (connection->last.port == packet->port && strcmp(connection->last.address, packet->address) == 0) return connection;
        if (now - connection->counted_since > FORGET_SECONDS) {
            *link = connection->next;
            free(connection);
        } else {
            link = &connection->next;
        }
    }
    *link = allocate(sizeof **link);
    (*link)->last = *packet;
    return *link;
}

/* NFSv4.0 has no sessions. */
static bool may_use(const struct instance *instance, const struct connection *connection) {
    return instance->minor_version > 0 ? instance->id == connection->last.client
                                       : strcmp(instance->client->address, connection->last.address) == 0;
}

static enum verdict judge(const struct packet *packet) {
    double now = seconds_now();
    struct connection *connection = connection_of(packet, now);
    if (packet->client) connection->last = *packet;
    if (now - connection->counted_since > 1) {
        connection->counted_since = now;
        connection->packets = 0;
        connection->spent = 0;
    }
    bool busy = ++connection->packets > BUSY_PACKETS_PER_SECOND || connection->spent > BUSY_PROCESSOR_SECONDS ||
                now < connection->bypassed_until;
    clock_t began = clock();
    list_instances();
    for (struct instance *instance = instances; instance; instance = instance->next) {
        bool own = may_use(instance, connection);
        if (own && busy) instance->busy_until = seconds_now() + BYPASS_SECONDS;
        if (!own && strcmp(instance->client->address, packet->address) != 0) continue;
        if (!(instance->holding ? add_hold(instance->client, ALL_FILES, instance->number) : record(instance))) return DROP;
    }
    connection->spent += (double) (clock() - began) / CLOCKS_PER_SEC;
    return busy ? SEND_AND_BYPASS : SEND;
}

static void send_reply(const struct packet *packet) {
    enum verdict verdict = judge(packet);
    give_verdict(packet, verdict);
    if (verdict != SEND_AND_BYPASS) return;
    /* The bypass has begun only now, perhaps after a slow flush. */
    double now = seconds_now();
    struct connection *connection = connection_of(packet, now);
    connection->bypassed_until = now + RENEWAL_SECONDS;
    for (struct instance *instance = instances; instance; instance = instance->next) {
        if (may_use(instance, connection)) instance->busy_until = now + BYPASS_SECONDS;
    }
}

/* The grace periods. That of nfsd delays opens and locks, and that of lockd only locks. */

static void allow_reclaim(struct client *client) {
    client->may_reclaim = true;
}

/* The server stores a client when it has completed its reclaims, but an NFSv4.0 client may be stored earlier. */
static void note_stored(struct client *client) {
    for (struct instance *instance = instances; instance && is_awaited(client); instance = instance->next) {
        if (instance->client == client && instance->minor_version > 0 && record(instance)) finish_reclaim(client);
    }
}

static bool has_ended(const char *control) {
    char answer = 'N';
    int fd = open(control, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || read(fd, &answer, 1) != 1) err(1, "cannot read %s", control);
    close(fd);
    return answer == 'Y';
}

/* Returns whether the period has ended. */
static bool end_when_reclaimed(const char *control, bool v3) {
    bool awaited = false;
    for (struct client *client = clients; client; client = client->next) awaited |= (client->kind == V3) == v3 && is_awaited(client);
    if (!awaited || is_grace_ended_by_operator()) {
        int fd = open(control, O_WRONLY | O_CLOEXEC);
        if (fd < 0 || (write(fd, "Y\n", 2) < 0 && errno != EBUSY)) err(1, "cannot write to %s", control);
        close(fd);
    }
    if (!has_ended(control)) return false;
    scan(true);
    for (struct client *client = clients; client; client = client->next) {
        if ((client->kind == V3) == v3) finish_reclaim(client);
    }
    return true;
}

/* Returns whether the server is ready, which is not the case while a period that nobody needs is still ending. */
static bool advance_grace(uint64_t epoch) {
    static bool v4_ended, v3_ended;
    if (!v4_ended) {
        list_instances();
        for_clients_of(epoch, note_stored);
        v4_ended = end_when_reclaimed("/proc/fs/nfsd/v4_end_grace", false);
    }
    if (!v3_ended) v3_ended = end_when_reclaimed("/proc/fs/lockd/nlm_end_grace", true);
    struct client *awaited = clients;
    while (awaited && (awaited->kind == V3 || !is_awaited(awaited))) awaited = awaited->next;
    return v4_ended || awaited;
}

static void load_previous_clients(void) {
    /* nfsdcld creates its database in the background. */
    for (double end = seconds_now() + 10; !query("SELECT * FROM grace", NULL, NULL) && seconds_now() < end;) usleep(10000);
    uint64_t epoch = query_number("SELECT current FROM grace"), interrupted = query_number("SELECT recovery FROM grace");
    for_clients_of(interrupted ? interrupted : epoch, allow_reclaim);
    load_holds(read_stamp());
    for (struct client *client = clients; client; client = client->next) {
        if (client->kind == V3) add_hold(client, ALL_FILES, UNRECLAIMED);
    }
}

static void serve(uint64_t epoch, bool queued) {
    char path[PATH_MAX];
    bool ready = false;
    for (unsigned tick = 0; access(join_path(path, run_directory, "stopping"), F_OK) != 0; tick++) {
        bool settled = advance_grace(epoch);
        if (queued) restamp_after_grace();
        if (tick % 10 == 0) scan(!queued);
        maintain_holds(LINGER_SECONDS);
        report_waits(false);
        if (settled && !ready) {
            if (close(creat(join_path(path, run_directory, "ready"), 0644)) != 0) err(1, "cannot create %s", path);
            ready = true;
        }
        struct packet packet;
        double next_tick = seconds_now() + TICK_MILLISECONDS / 1000.0;
        while (seconds_now() < next_tick && next_packet(&packet, TICK_MILLISECONDS)) send_reply(&packet);
    }
}

int main(void) {
    recovery_begin();
    load_previous_clients();
    bool queued = open_queue() && system("/bin/sh \"$SFO_NFS_RUN/kernel-nfs.sh\" queue") == 0;
    if (!queued) warnx("this kernel cannot queue packets with nftables; after a crash, the next server waits for all clients");
    if (system("rpc.nfsd") != 0) errx(1, "rpc.nfsd failed");
    uint64_t epoch = query_number("SELECT current FROM grace");
    store_holds(queued ? read_stamp() : "incomplete");
    serve(epoch, queued);

    /* No reply leaves a server that is stopping, so this list is exact. */
    for (struct instance *instance = instances; instance; instance = instance->next) instance->busy_until = 0;
    scan(true);
    maintain_holds(0);
    if (queued) restamp_after_grace();
    else store_holds(read_stamp());
    return 0;
}
