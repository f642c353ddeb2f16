/*
 * Preloaded into ganesha.nfsd, to limit its grace period to the files that clients had locked (ADR 0014).
 *
 * It records each lock before the server grants it. The next server ends its own grace period at once unless a client
 * needs it. This library then passes reclaims on as ordinary requests, and delays other locks on the recorded files
 * and their removal.
 * It only wraps and calls exported functions, and knows none of the server's data structures.
 */
#include "../unproved.h"

#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <net/if.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "recovery.h"
#include "rpc.h"

#define EXPORTED __attribute__((visibility("default")))
#define STAMP "ganesha"
/* A malformed client record. A server without this library deletes it when it starts, and does not wait for it. */
#define STAMP_RECORD "sfo-(0:holders)"
/* The error with which a lock is delayed. fcntl itself never returns it. */
#define EGRACE EINPROGRESS
#define LAST_FRAGMENT 0x80000000u

/* A hold outlasts its lock, so that a database does not cause a flush for each transaction. */
enum { LINGER_SECONDS = 3, DRAIN_MILLISECONDS = 1000, LONGEST_DRAIN_SECONDS = 10 };
enum { TICK_MICROSECONDS = 100000, MOST_DESCRIPTORS = 1 << 20 };

/* From the server's interface for file system modules. */
enum { ERR_FSAL_IN_GRACE = 10095 };
struct fsal_status {
    int major, minor;
};
extern void nfs_wait_for_grace_enforcement(void) __attribute__((weak));

/* Guards recovery.h. The server calls in while it holds its own locks, so it must not be called with this one held. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
/* Keeps the server's grace period from ending while a reclaim that relies on it is admitted. */
static pthread_mutex_t transition = PTHREAD_MUTEX_INITIALIZER;
static atomic_bool started, stopping, grace_over, server_in_grace = true;
static atomic_int requests_in_flight, changes_in_flight, reclaims_in_flight;
/* The server's directories of current and of previous client records. */
static char records[PATH_MAX], old_records[PATH_MAX];
static bool trusted;

/* The thread that receives the end of a request also executes it. */
static __thread struct execution {
    struct request request;
    char peer[INET6_ADDRSTRLEN];
    bool counted, in_flight, translated, must_wait;
} current;
static __thread bool loading_records, ending_grace;

/* Client records. Each is a directory named ADDRESS-(LENGTH:OWNER), which continues in subdirectories if it is long. */

static const char *record_at(const char *path) {
    size_t length = strlen(records);
    bool inside = started && strncmp(path, records, length) == 0 && path[length] == '/';
    return inside && !strchr(path + length + 1, '/') ? path + length + 1 : NULL;
}

static bool is_continued(const char *record) {
    return strlen(record) == NAME_MAX;
}

static struct client *client_of_record(const char *record) {
    char owner[NAME_MAX + 1] = "";
    if (sscanf(record, "%*[^(](%*d:%255[^\n]", owner) == 1) owner[strlen(owner) - 1] = '\0';
    struct client *client = v4_client(record, owner);
    copy_address(client->address, record);
    if (is_continued(record)) client->kind = OTHER_V4;
    return client;
}

EXPORTED int mkdir(const char *path, mode_t mode) {
    if (loading_records) return 0;
    const char *record = record_at(path);
    if (record) {
        pthread_mutex_lock(&mutex);
        struct client *client = client_of_record(record);
        bool identified = current.request.action == CONFIRM_CLIENT && !is_continued(record);
        client->id = identified ? current.request.client : UINT64_MAX;
        if (!identified || client->kind == OTHER_V4) add_hold(client, ALL_FILES, NO_DESCRIPTOR);
        pthread_mutex_unlock(&mutex);
    } else if (!started) {
        if (strstr(path, "/v4recov")) snprintf(records, sizeof records, "%s", path);
        if (strstr(path, "/v4old")) snprintf(old_records, sizeof old_records, "%s", path);
    }
    return REAL(mkdir)(path, mode);
}

EXPORTED int rmdir(const char *path) {
    if (loading_records) return 0;
    int result = REAL(rmdir)(path);
    if (result == 0 && record_at(path)) {
        pthread_mutex_lock(&mutex);
        struct client *client = find_client(record_at(path));
        if (client) remove_client(client);
        pthread_mutex_unlock(&mutex);
    }
    return result;
}

/* Returns whether the stamp is among them. */
static bool read_records(const char *directory) {
    DIR *entries = opendir(directory);
    if (!entries && errno == ENOENT) return false;
    if (!entries) err(1, "cannot read %s", directory);
    bool stamped = false;
    for (struct dirent *entry; (entry = readdir(entries));) {
        char from[PATH_MAX], to[PATH_MAX];
        if (strcmp(entry->d_name, STAMP_RECORD) == 0) {
            stamped = true;
        } else if (strchr(entry->d_name, '(')) {
            client_of_record(entry->d_name)->may_reclaim = true;
            if (directory != records && rename(join_path(from, directory, entry->d_name), join_path(to, records, entry->d_name))) {
                warn("cannot move %s", from);
            }
        }
    }
    closedir(entries);
    return stamped;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *position) {
    (void) status, (void) type, (void) position;
    return remove(path);
}

/* Once their locks can go to others, absent clients must not reclaim from a later server (RFC 8881, section 8.4.3). */
static void stop_waiting(void) {
    for (struct client *client = clients, *next; client; client = next) {
        char path[PATH_MAX];
        next = client->next;
        finish_reclaim(client);
        if (client->kind == V3 || client->id) continue;
        if (nftw(join_path(path, records, client->record), remove_entry, 8, FTW_DEPTH | FTW_PHYS) != 0 || !sync_directory(records)) {
            warn("cannot remove %s", path);
        }
        remove_client(client);
    }
}

/* The server's grace period. */

/* The server has no call that ends the period. It does have one that checks whether the time has run out. */
EXPORTED int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = REAL(clock_gettime)(clock, time);
    if (ending_grace && clock == CLOCK_MONOTONIC) time->tv_sec += 3600;
    return result;
}

/* Safe to repeat, which is necessary if the server was still executing a reclaim. */
static void end_server_grace(bool at_once) {
    pthread_mutex_lock(&transition);
    if (nfs_wait_for_grace_enforcement && (at_once || reclaims_in_flight == 0)) {
        server_in_grace = false;
        ending_grace = true;
        nfs_wait_for_grace_enforcement();
        ending_grace = false;
    }
    pthread_mutex_unlock(&transition);
}

static bool is_reserved(uint64_t file, const struct client *except) {
    struct client *client = clients;
    while (client && (client == except || !is_awaited_for(client, file))) client = client->next;
    return client;
}

/* Before a planned move, the agent has changes of names held back, so that none loses its reply. See NfsDrain. */
static bool is_draining(void) {
    char path[PATH_MAX];
    return access(join_path(path, run_directory, "draining"), F_OK) == 0;
}

static void advance_drain(void) {
    static double since;
    char path[PATH_MAX];
    since = !is_draining() ? 0 : since ? since : seconds_now();
    if (!since) return;
    if (changes_in_flight == 0) close(creat(join_path(path, run_directory, "drained"), 0644));
    /* The move was given up. */
    if (seconds_now() - since > LONGEST_DRAIN_SECONDS) unlink(join_path(path, run_directory, "draining"));
}

/* Whether this library is known to see every lock of this build. If not, a server waits for all clients. */
static bool is_trusted(void) {
    return !getenv("SFO_NFS_UNKNOWN_VERSION") && !is_unproved();
}

static void tick(void) {
    advance_drain();
    pthread_mutex_lock(&mutex);
    if (!trusted && (trusted = is_trusted())) store_holds(STAMP);
    if (!grace_over && (grace_over = is_grace_over())) stop_waiting();
    maintain_holds(LINGER_SECONDS);
    for (struct client *client = clients, *next; client; client = next) {
        next = client->next;
        if (client->kind == V3 && !client->holds && !client->may_reclaim) remove_client(client);
    }
    bool needed = is_reserved(ALL_FILES, NULL);
    pthread_mutex_unlock(&mutex);
    if (!needed) end_server_grace(grace_over);
    pthread_mutex_lock(&mutex);
    report_waits(true);
    pthread_mutex_unlock(&mutex);
}

static void *keep_ticking(void *unused) {
    while (usleep(TICK_MICROSECONDS), !stopping) tick();
    return unused;
}

static void start_ticking(void) {
    /* The server expects all signals in a thread of its own. */
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_t thread;
    if (pthread_create(&thread, NULL, keep_ticking, NULL) != 0) errx(1, "cannot start a thread");
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

/* The server calls this after it has created its directories, and before it listens. */
EXPORTED int nfs_start_grace(void *event) {
    if (started) return REAL(nfs_start_grace)(event);
    char path[PATH_MAX];
    if (!records[0]) errx(1, "this version of NFS-Ganesha keeps its client records in an unknown place");
    trusted = is_trusted();
    recovery_begin();
    read_records(old_records);
    bool stamped = read_records(records);
    load_holds(stamped && trusted ? STAMP : NULL);
    store_holds(trusted ? STAMP : "incomplete");
    if (!stamped && REAL(mkdir)(join_path(path, records, STAMP_RECORD), 0700) != 0) warn("cannot create %s", path);
    /* The server would move the records, and delete them when its own period ends. They are needed until ours does. */
    loading_records = true;
    int result = REAL(nfs_start_grace)(event);
    loading_records = false;
    started = true;
    tick();
    start_ticking();
    return result;
}

/* Requests. */

/* NULL if the sender is unknown. Anyone can send a request, so this adds no client. */
static struct client *requester(void) {
    return current.request.v3 ? find_client(current.peer) : find_client_by_id(current.request.client);
}

/* For a request that has reached a file, and so has passed the export's access check. */
static struct client *admitted_requester(void) {
    if (!current.request.v3) return requester();
    struct client *client = v3_client(current.peer);
    if (current.request.state) record_state(client, current.request.state);
    return client;
}

static void end_request(void) {
    if (current.in_flight) reclaims_in_flight--;
    if (current.request.action == CHANGE_NAME) changes_in_flight--;
    if (current.counted) requests_in_flight--;
    current = (struct execution){0};
}

/* A dropped request has no reply, so it ends only with its thread's next request or exit. */
static pthread_key_t at_thread_exit;

static void end_last_request(void *unused) {
    (void) unused;
    end_request();
}

__attribute__((constructor)) static void watch_thread_exits(void) {
    if (pthread_key_create(&at_thread_exit, end_last_request) != 0) errx(1, "cannot create a thread key");
}

/* The request is counted before the check, so a drain that sees no request misses none. */
static void await_admission(const struct request *request) {
    pthread_setspecific(at_thread_exit, &current);
    for (end_request();; usleep(TICK_MICROSECONDS)) {
        current = (struct execution){.request = *request, .counted = true};
        requests_in_flight++;
        if (request->action == CHANGE_NAME) changes_in_flight++;
        if (!stopping && !(request->action == CHANGE_NAME && is_draining())) return;
        end_request();
    }
}

static void admit_open(struct client *client) {
    const struct request *request = &current.request;
    /* A new share reservation could keep a lock holder from reopening its file. */
    for (struct client *other = clients; other && request->denies && !request->reclaim; other = other->next) {
        current.must_wait |= other != client && is_awaited(other);
    }
    if (client && !request->v3 && (request->denies || client->kind == LINUX_V40)) {
        current.must_wait |= !add_hold(client, ALL_FILES, NO_DESCRIPTOR);
    }
}

/* Returns whether the server is in its grace period, which then lasts until the request ends. */
static bool pin_server_grace(void) {
    pthread_mutex_lock(&transition);
    current.in_flight = server_in_grace;
    if (current.in_flight) reclaims_in_flight++;
    pthread_mutex_unlock(&transition);
    return current.in_flight;
}

/* A handle's header ends with the length of the rest, and the rest ends with the kernel's handle. */
static bool may_name_reserved_file(const struct request *request, const struct client *client) {
    enum { HEADER = 5 };
    if (request->handle_size < HEADER) return true;
    size_t length = request->handle[HEADER - 1];
    for (size_t size = 4; size <= length && HEADER + length <= request->handle_size; size += 4) {
        if (is_reserved(hash_bytes(request->handle + HEADER + length - size, size), client)) return true;
    }
    return false;
}

/* Linux omits its state number from a reclaim. The server would take the next lock for a rebooted client's, and deny it. */
static void complete_state(uint8_t *message, const struct request *request) {
    pthread_mutex_lock(&mutex);
    struct client *client = requester();
    if (client) set_state(message, request, client->state);
    pthread_mutex_unlock(&mutex);
}

/* The sender is NULL for a connected socket. */
static void begin_request(int fd, const struct sockaddr *sender, uint8_t *message, size_t size) {
    struct request request;
    if (!started || !read_request(message, size, &request)) return;
    await_admission(&request);
    if (request.v3) {
        struct sockaddr_storage peer;
        socklen_t length = sizeof peer;
        if (!sender && getpeername(fd, (struct sockaddr *) &peer, &length) == 0) sender = (struct sockaddr *) &peer;
        char address[INET6_ADDRSTRLEN + IF_NAMESIZE];
        bool known = sender && getnameinfo(sender, length, address, sizeof address, NULL, 0, NI_NUMERICHOST) == 0;
        copy_address(current.peer, known ? address : "");
    }
    if (request.state_field && request.reclaim && !request.state) complete_state(message, &request);
    if (request.action != OPEN_FILE && request.action != COMPLETE_RECLAIM && !request.reclaim && !request.blocking) return;
    pthread_mutex_lock(&mutex);
    struct client *client = requester();
    if (request.action == OPEN_FILE) admit_open(client);
    if (request.action == COMPLETE_RECLAIM && client) finish_reclaim(client);
    /* The server queues a blocked lock without fcntl. It would conflict with later reclaims, and could be granted. */
    bool must_poll = request.blocking && !request.reclaim && !grace_over && may_name_reserved_file(&request, client);
    /* An NFSv3 client goes on using a lock that it could not reclaim, so a late reclaim is better than none. */
    bool entitled = request.v3 || (client && client->may_reclaim && client->kind == LINUX_V41);
    pthread_mutex_unlock(&mutex);
    if ((!request.reclaim && !must_poll) || pin_server_grace()) return;
    current.translated = request.reclaim && entitled;
    if (current.translated) make_ordinary(message, size, &request);
    if (must_poll) prevent_blocking(message, &request);
}

/* The RPC library waits for a fragment's header, then reads the fragment into one buffer without waiting. */
EXPORTED ssize_t recv(int fd, void *buffer, size_t size, int flags) {
    static struct fragment {
        uint8_t *start;
        uint32_t size;
        bool continues;
    } fragments[MOST_DESCRIPTORS];
    ssize_t received = REAL(recv)(fd, buffer, size, flags);
    if (received <= 0 || fd >= MOST_DESCRIPTORS) return received;
    struct fragment *fragment = &fragments[fd];
    uint32_t header;
    if (flags == MSG_WAITALL && received == sizeof header) {
        memcpy(&header, buffer, sizeof header);
        bool last = ntohl(header) & LAST_FRAGMENT;
        /* A message of several fragments is passed on unread. Linux sends none. */
        *fragment = (struct fragment){NULL, last && !fragment->continues ? ntohl(header) & ~LAST_FRAGMENT : 0, !last};
    } else if (flags == MSG_DONTWAIT && fragment->size) {
        if (size == fragment->size) fragment->start = buffer;
        if (fragment->start && (uint8_t *) buffer + received == fragment->start + fragment->size) {
            begin_request(fd, NULL, fragment->start, fragment->size);
            fragment->size = 0;
        }
    }
    return received;
}

/* NFSv3 locks over UDP. */
EXPORTED ssize_t recvmsg(int fd, struct msghdr *message, int flags) {
    ssize_t received = REAL(recvmsg)(fd, message, flags);
    const struct sockaddr *sender = message->msg_name;
    if (received > 0 && flags == 0 && message->msg_iovlen == 1 && sender && message->msg_namelen >= sizeof(struct sockaddr_in) &&
        (sender->sa_family == AF_INET || sender->sa_family == AF_INET6)) {
        begin_request(fd, sender, message->msg_iov->iov_base, received);
    }
    return received;
}

EXPORTED int svc_sendreply(void *request) {
    int status = REAL(svc_sendreply)(request);
    end_request();
    return status;
}

/*
 * Called for SIGTERM. The server's own shutdown releases locks that clients still hold, and drops the replies to requests
 * that it has executed. A client repeats those on the next server, where a removal then fails.
 */
EXPORTED void admin_halt(void) {
    stopping = true;
    for (int waited = 0; requests_in_flight > 0 && waited < DRAIN_MILLISECONDS; waited++) usleep(1000);
    _exit(0);
}

/* In a reclaim, the owner of a file may open it whatever its mode. Git writes to read-only files, for example. */
EXPORTED struct fsal_status fsal_test_access(void *file, uint32_t wanted, uint32_t *allowed, uint32_t *denied, bool skip_owner) {
    if (current.must_wait) return (struct fsal_status){ERR_FSAL_IN_GRACE, 0};
    return REAL(fsal_test_access)(file, wanted, allowed, denied, skip_owner || (current.translated && !allowed));
}

/* Locks. */

/* The kernel's handle is the same on every replica on which the clients' handles are valid. */
static uint64_t file_at(int directory, const char *name) {
    union {
        struct file_handle handle;
        char room[sizeof(struct file_handle) + MAX_HANDLE_SZ];
    } found = {.handle.handle_bytes = MAX_HANDLE_SZ};
    int mount;
    if (name_to_handle_at(directory, name, &found.handle, &mount, AT_EMPTY_PATH) != 0) return ALL_FILES;
    return hash_bytes(found.handle.f_handle, found.handle.handle_bytes);
}

/* Each lock owner has its own descriptor for a file. */
static void release_if_unlocked(int fd, uint64_t file) {
    char path[40], text[512] = "";
    snprintf(path, sizeof path, "/proc/self/fdinfo/%d", fd);
    int info = open(path, O_RDONLY | O_CLOEXEC);
    if (info < 0) return;
    bool unlocked = read(info, text, sizeof text - 1) > 0 && !strstr(text, "\nlock:");
    close(info);
    pthread_mutex_lock(&mutex);
    for (struct client *client = clients; client && unlocked; client = client->next) release_hold(client, file, fd);
    pthread_mutex_unlock(&mutex);
}

/* Returns zero or an error number. Any request that frees a range can make the server grant blocked NFSv3 locks. */
static int admit_lock(int fd, uint64_t file, bool test) {
    enum action action = current.request.action;
    bool requested = action == (test ? TEST_LOCK : LOCK_FILE);
    struct client *client = requested || (action != UNLOCK_FILE && !current.request.v3) ? admitted_requester() : NULL;
    if (requested) current.request.action = OTHER;
    if (!server_in_grace && !(requested && current.request.reclaim) && is_reserved(file, requested ? client : NULL)) {
        /* The server cannot delay an NFSv3 test, so that reports a conflict. */
        return test && current.request.v3 ? EAGAIN : EGRACE;
    }
    if (test) return 0;
    /* A session that cannot be matched with a record may be any client's. */
    for (struct client *any = clients; any && requested && !client && current.request.client; any = any->next) {
        if (any->id && !add_hold(any, ALL_FILES, NO_DESCRIPTOR)) return EGRACE;
    }
    if (client && !add_hold(client, file, fd)) return EGRACE;
    return (client && requested) || add_hold(unidentified_client(), file, fd) ? 0 : EGRACE;
}

EXPORTED int fcntl(int fd, int command, ...) {
    va_list rest;
    va_start(rest, command);
    struct flock *lock = va_arg(rest, void *);
    va_end(rest);
    if (!started || (command != F_OFD_SETLK && command != F_OFD_GETLK)) return REAL(fcntl)(fd, command, lock);
    uint64_t file = file_at(fd, "");
    bool test = command == F_OFD_GETLK, unlock = lock->l_type == F_UNLCK;
    pthread_mutex_lock(&mutex);
    int error = unlock ? 0 : admit_lock(fd, file, test);
    pthread_mutex_unlock(&mutex);
    if (!error && REAL(fcntl)(fd, command, lock) != 0) error = errno;
    if (!test && (unlock || error)) release_if_unlocked(fd, file);
    errno = error;
    return error ? -1 : 0;
}
EXPORTED __typeof__(fcntl) fcntl64 __attribute__((alias("fcntl"), copy(fcntl)));

/* Records an NFSv3 share reservation. */
EXPORTED int open_by_handle_at(int mount, struct file_handle *handle, int flags) {
    if (current.request.v3 && current.request.action == OPEN_FILE && current.request.denies) {
        pthread_mutex_lock(&mutex);
        bool recorded = add_hold(admitted_requester(), ALL_FILES, NO_DESCRIPTOR);
        pthread_mutex_unlock(&mutex);
        if (!recorded) return errno = EGRACE, -1;
    }
    return REAL(open_by_handle_at)(mount, handle, flags);
}

/* The server keeps a removed file for those who have it open. A holder that has yet to reopen it would lose it. */
static bool must_keep(int directory, const char *name) {
    if (!started || grace_over) return false;
    uint64_t file = file_at(directory, name);
    pthread_mutex_lock(&mutex);
    /* An NFSv3 client has no open files, and loses a removed one on any server. */
    struct client *client = file == ALL_FILES ? NULL : clients;
    while (client && (client->kind == V3 || !is_awaited_for(client, file))) client = client->next;
    bool reserved = client;
    pthread_mutex_unlock(&mutex);
    if (reserved) errno = EGRACE;
    return reserved;
}

EXPORTED int unlinkat(int directory, const char *name, int flags) {
    return must_keep(directory, name) ? -1 : REAL(unlinkat)(directory, name, flags);
}

EXPORTED int renameat(int from_directory, const char *from, int directory, const char *name) {
    return must_keep(directory, name) ? -1 : REAL(renameat)(from_directory, from, directory, name);
}

EXPORTED int posix2fsal_error(int error) {
    return error == EGRACE ? ERR_FSAL_IN_GRACE : REAL(posix2fsal_error)(error);
}
