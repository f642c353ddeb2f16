/*
 * Records what each NFS client would have to reclaim, and tracks what the clients of the previous server have yet to
 * reclaim. Both NFS servers use it. Not thread-safe. See agent/docs/adr/0014-nfs-grace.md.
 */
#ifndef SFO_RECOVERY_H
#define SFO_RECOVERY_H

#include <limits.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* In place of a file: state that only the server's own grace period protects. */
#define ALL_FILES 0
/* In place of a descriptor. */
enum { NO_DESCRIPTOR = -1, UNRECLAIMED = -2 };

struct hold {
    struct hold *next;
    uint64_t file;
    int descriptor;
    /* Zero while it is held. */
    double released_at;
};

/* Linux reopens its files without a grace period. With NFSv4.0, it does so by name, which can fail. */
enum kind { LINUX_V41, LINUX_V40, OTHER_V4, V3 };

struct client {
    struct client *next;
    enum kind kind;
    /* The name under which the server or rpc.statd stores this client. */
    char *record;
    char address[INET6_ADDRSTRLEN];
    char name[80];
    /* The NFSv4 client ID that this server gave out, or zero. */
    uint64_t id;
    /* The state number in an NFSv3 client's latest lock, or zero. */
    uint32_t state;
    bool may_reclaim;
    struct hold *holds;
};

extern struct client *clients;
/* The group's state directory on the volume, and the server's runtime directory. */
extern const char *state_directory, *run_directory;

double seconds_now(void);
uint64_t hash_bytes(const void *bytes, size_t size);
void *allocate(size_t size);
char *join_path(char path[PATH_MAX], const char *directory, const char *name);
bool sync_directory(const char *path);
/* Removes the prefix of an IPv4-mapped address, and any scope. */
void copy_address(char to[INET6_ADDRSTRLEN], const char *from);

/* Reads the environment and starts the clock of the grace period. */
void recovery_begin(void);

struct client *find_client(const char *record);
struct client *find_client_by_id(uint64_t id);
/* These find or add a client. The owner is the name that it gave itself, as text or as "0x" and hexadecimal digits. */
struct client *v4_client(const char *record, const char *owner);
struct client *v3_client(const char *address);
/* Stands for an NFSv3 client whose blocked lock was granted during another client's request. */
struct client *unidentified_client(void);
void remove_client(struct client *client);

/*
 * Loads what the clients with may_reclaim and the monitored NFSv3 clients held. Unless the stored list has this stamp,
 * which may be NULL, they may have held anything.
 */
void load_holds(const char *stamp);
/* Keeps the stored list current from now on, under this stamp. */
void store_holds(const char *stamp);
/* Call this before a grant. If it fails, the next server would not protect the grant. */
bool add_hold(struct client *client, uint64_t file, int descriptor);
void release_hold(struct client *client, uint64_t file, int descriptor);
void finish_reclaim(struct client *client);
void record_state(struct client *client, uint32_t state);

bool is_awaited(const struct client *client);
bool is_awaited_for(const struct client *client, uint64_t file);
bool is_grace_ended_by_operator(void);
/* Whether the time has run out, or an operator has ended the grace period. */
bool is_grace_over(void);

/* Call this several times a second. It forgets the holds that were released at least this many seconds ago. */
void maintain_holds(double linger);
/* Writes the file that NfsGrace reads. */
void report_waits(bool v3_delays_opens);

#endif
