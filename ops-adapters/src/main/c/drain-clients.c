/*
 * On SIGURG, makes smbd close its connections at a moment when no application gets an error from that.
 * See agent/docs/development/smb-clients.md.
 *
 * The Linux client fails most requests that are in flight when a connection ends, and a busy client always has some.
 * It does repeat reads, writes and lookups, and ignores a failed close. A draining process therefore withholds the
 * replies to those, until every application waits for one or is idle, and then closes. Samba executes all requests.
 *
 * The main process stops answering new connections for a while, and passes the signal to all others.
 * Only the main thread of each process uses the state in this file. The offsets are from MS-SMB2, section 2.2.
 */
#include "interpose.h"

#include <dirent.h>
#include <errno.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* In milliseconds. */
enum {
    POLL = 10,
    /* An application that has not followed up on a reply by then counts as idle. */
    QUIET = 200,
    /* The same after an encrypted reply that may be an interim one. */
    QUIET_IF_UNSURE = 1000,
    /* Until then only writes are stopped. They make the client reopen the file, which an fsync needs. */
    WRITES_ONLY = 400,
    /* Reads are the last resort, because Linux 6.12 repeats only those that go through its cache. */
    READS_PASS = 1400,
    /* SmbClients waits a little longer than this. */
    LIMIT = 2000,
    /* New connections are answered again after this time, in case the agent has died. */
    LISTENER_PAUSE = 4000,
};

enum { CREATE = 5, CLOSE = 6, READ = 8, WRITE = 9, CHANGE_NOTIFY = 15, QUERY_INFO = 16 };
enum { AT_STATUS = 8, AT_COMMAND = 12, AT_FLAGS = 16, AT_NEXT = 20, AT_CREATE_ACTION = 68, AT_OUTPUT_LENGTH = 68 };
enum { AT_MESSAGE_ID = 24, AT_WRITTEN_FILE = 80, AT_ATTRIBUTES = 120, AT_OPENED_FILE = 128, READ_ONLY = 1 };
enum { PLAIN = 0x424d53fe, ENCRYPTED = 0x424d53fd, STATUS_PENDING = 0x103, FILE_CREATED = 2 };
enum { FLAG_ASYNC = 2, FLAG_RELATED = 4 };
enum { FRAME_HEADER = 4, ENCRYPTION_HEADER = 52, ERROR_SIZE = 73, WRITE_SIZE = 80, CLOSE_SIZE = 124, FILE_ALL_SIZE = 100 };
enum { SMB_PORT = 445, LOOPBACK_INDEX = 1 };

static bool is_smbd;
/* Process IDs instead of flags, because a child inherits them. */
static volatile sig_atomic_t signalled;
static pid_t draining;
static bool is_listener;
static int64_t began, busy_until, last_creation;
/* The requests that have had an interim reply, and that the client would not repeat. */
static unsigned unfinished;

/* The latest IDs of some kind, by their lower 32 bits. */
struct recent {
    uint32_t ids[256];
    uint8_t next;
};

/* A file that was created read-only, as git's objects are, cannot be reopened for writing. Its writes must finish. */
static struct recent read_only_files, unrepeatable_writes;

static void remember(struct recent *recent, uint32_t id) {
    recent->ids[recent->next++] = id;
}

static bool contains(const struct recent *recent, uint32_t id) {
    for (size_t i = 0; i < sizeof recent->ids / sizeof *recent->ids; i++) {
        if (recent->ids[i] == id) return true;
    }
    return false;
}

static uint32_t number_at(const void *bytes, size_t offset) {
    uint32_t value;
    memcpy(&value, (const char *) bytes + offset, sizeof value);
    return le32toh(value);
}

static int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000LL + time.tv_nsec / 1000000;
}

static void on_signal(int number) {
    (void) number;
    signalled = getpid();
}

__attribute__((constructor)) static void install(void) {
    is_smbd = strcmp(program_invocation_short_name, "smbd") == 0;
    if (is_smbd) sigaction(SIGURG, &(struct sigaction){.sa_handler = on_signal, .sa_flags = SA_RESTART}, NULL);
}

/* The size of the SMB reply that the message contains in full; 0 for any other message. */
static size_t reply_size(const struct msghdr *message) {
    if (message->msg_iovlen < 2 || message->msg_iov[0].iov_len != FRAME_HEADER) return 0;
    uint32_t declared;
    memcpy(&declared, message->msg_iov[0].iov_base, sizeof declared);
    size_t size = 0;
    for (size_t i = 1; i < message->msg_iovlen; i++) size += message->msg_iov[i].iov_len;
    return ntohl(declared) == size ? size : 0;
}

/* The 32 bits at an offset in a reply; 0 beyond its end. */
static uint32_t field(const struct msghdr *reply, size_t offset) {
    for (size_t i = 1; i < reply->msg_iovlen; offset -= reply->msg_iov[i++].iov_len) {
        const struct iovec *part = &reply->msg_iov[i];
        if (offset < part->iov_len) return offset + sizeof(uint32_t) <= part->iov_len ? number_at(part->iov_base, offset) : 0;
    }
    return 0;
}

/* A lookup opens a file, queries it and closes it. So does the last step of mkdir, which is not repeated. */
static bool is_lookup(const struct msghdr *reply) {
    size_t query = field(reply, AT_NEXT);
    if ((uint16_t) field(reply, query + AT_COMMAND) != QUERY_INFO || !field(reply, query + AT_NEXT)) return false;
    return field(reply, AT_STATUS) != 0 ||
           (field(reply, query + AT_OUTPUT_LENGTH) >= FILE_ALL_SIZE && now() > last_creation + QUIET);
}

static bool has_drained_for(int64_t time) {
    return draining && draining == getpid() && now() >= began + time;
}

/* Returns whether to send the reply, and records what it says about the client's applications. */
static bool passes_plain(const struct msghdr *reply) {
    uint16_t command = field(reply, AT_COMMAND);
    bool interim = field(reply, AT_STATUS) == STATUS_PENDING;
    bool alone = !field(reply, AT_NEXT);
    if (command == CHANGE_NOTIFY) return true;
    if (command == READ || (command == WRITE && !contains(&unrepeatable_writes, field(reply, AT_MESSAGE_ID)))) {
        /* An interim reply carries credits, which the client's other requests need. */
        if (interim) return true;
        if (alone && has_drained_for(command == READ ? READS_PASS : 0)) return false;
    } else if (interim) {
        unfinished++;
    } else {
        if (field(reply, AT_FLAGS) & FLAG_ASYNC && unfinished > 0) unfinished--;
        if (command == CREATE && field(reply, AT_CREATE_ACTION) == FILE_CREATED) {
            last_creation = now();
            if (field(reply, AT_ATTRIBUTES) & READ_ONLY) remember(&read_only_files, field(reply, AT_OPENED_FILE));
        }
        bool whole_close = command == CLOSE && alone && !(field(reply, AT_FLAGS) & FLAG_RELATED);
        if (has_drained_for(WRITES_ONLY) && (whole_close || (command == CREATE && is_lookup(reply)))) return false;
    }
    busy_until = now() + QUIET;
    return true;
}

/* The same for a reply of which only the size is known. */
static bool passes_encrypted(size_t size) {
    if ((size == WRITE_SIZE && has_drained_for(0)) || (size == CLOSE_SIZE && has_drained_for(WRITES_ONLY))) return false;
    busy_until = now() + (size == ERROR_SIZE ? QUIET_IF_UNSURE : QUIET);
    return true;
}

ssize_t sendmsg(int socket, const struct msghdr *message, int flags) {
    size_t size = is_smbd ? reply_size(message) : 0;
    uint32_t kind = size ? field(message, 0) : 0;
    if ((kind == PLAIN && !passes_plain(message)) || (kind == ENCRYPTED && !passes_encrypted(size - ENCRYPTION_HEADER))) {
        return FRAME_HEADER + size;
    }
    /* sync-changes.so may flush for a long time first, which must not count as the client's silence. */
    int64_t before = size ? now() : 0;
    ssize_t sent = REAL(sendmsg)(socket, message, flags);
    if (size) busy_until += now() - before;
    return sent;
}

/* The reply to a write does not name its file. Samba reads each request into a new buffer, without the frame header. */
ssize_t recvmsg(int socket, struct msghdr *message, int flags) {
    ssize_t received = REAL(recvmsg)(socket, message, flags);
    const size_t needed = AT_WRITTEN_FILE + sizeof(uint32_t);
    if (is_smbd && received >= (ssize_t) needed && message->msg_iovlen > 0 && message->msg_iov[0].iov_len >= needed) {
        const void *request = message->msg_iov[0].iov_base;
        if (number_at(request, 0) == PLAIN && (uint16_t) number_at(request, AT_COMMAND) == WRITE &&
            contains(&read_only_files, number_at(request, AT_WRITTEN_FILE))) {
            remember(&unrepeatable_writes, number_at(request, AT_MESSAGE_ID));
        }
    }
    return received;
}

/* Applies the action to this process's listening or connected SMB sockets. Returns whether it has any. */
static bool for_each_socket(bool listening, int action(int)) {
    bool found = false;
    DIR *descriptors = opendir("/proc/self/fd");
    if (!descriptors) {
        fprintf(stderr, "simple-failover: cannot list the sockets to drain: %m\n");
        return false;
    }
    for (struct dirent *entry; (entry = readdir(descriptors));) {
        int fd = atoi(entry->d_name), accepts;
        /* An IPv4 address has its port in the same place. */
        struct sockaddr_in6 local;
        if (getsockname(fd, (struct sockaddr *) &local, &(socklen_t){sizeof local}) == 0 &&
            (local.sin6_family == AF_INET || local.sin6_family == AF_INET6) && ntohs(local.sin6_port) == SMB_PORT &&
            getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &accepts, &(socklen_t){sizeof accepts}) == 0 &&
            (accepts != 0) == listening) {
            found = true;
            if (action(fd) != 0) fprintf(stderr, "simple-failover: cannot drain an SMB socket: %m\n");
        }
    }
    closedir(descriptors);
    return found;
}

/* A client repeats an unanswered SYN after one second, and a refused one after three. The agent's probes still pass. */
static int pause_listener(int fd) {
    struct sock_filter only_loopback[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, SKF_AD_OFF + SKF_AD_IFINDEX),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, LOOPBACK_INDEX, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    struct sock_fprog program = {sizeof only_loopback / sizeof *only_loopback, only_loopback};
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

static int resume_listener(int fd) {
    return setsockopt(fd, SOL_SOCKET, SO_DETACH_FILTER, &(int){0}, sizeof(int));
}

/* Samba sees a lost connection, so it keeps durable and persistent handles. */
static int disconnect(int fd) {
    return shutdown(fd, SHUT_RDWR);
}

static void begin(void) {
    draining = getpid();
    began = now();
    is_listener = for_each_socket(true, pause_listener);
    /* The server has its own process group, and other programs ignore this signal. */
    if (is_listener) kill(0, SIGURG);
}

static void end_if_due(bool idle) {
    bool quiet = idle && unfinished == 0 && now() >= busy_until;
    if (is_listener ? has_drained_for(LISTENER_PAUSE) : quiet || has_drained_for(LIMIT)) {
        for_each_socket(is_listener, is_listener ? resume_listener : disconnect);
        signalled = draining = 0;
    }
}

/* Samba's event loop waits here, and tolerates an early return. */
int epoll_wait(int epoll, struct epoll_event *events, int capacity, int timeout) {
    if (!signalled || signalled != gettid()) return REAL(epoll_wait)(epoll, events, capacity, timeout);
    if (draining != signalled) begin();
    int ready = REAL(epoll_wait)(epoll, events, capacity, timeout < 0 || timeout > POLL ? POLL : timeout);
    int saved = errno;
    end_if_due(ready == 0 && (timeout < 0 || timeout >= POLL));
    errno = saved;
    return ready;
}
