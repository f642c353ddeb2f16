#include "rpc.h"

#include <arpa/inet.h>
#include <endian.h>
#include <string.h>

enum { CALL, REPLY };
enum { NFS_PROGRAM = 100003, NLM_PROGRAM = 100021, COMPOUND = 1 };
enum { NLM_TEST = 1, NLM_LOCK = 2, NLM_TEST_MSG = 6, NLM_LOCK_MSG = 7, NLM_SHARE = 20, NLM_NM_LOCK = 22 };
enum {
    ACCESS = 3, CLOSE = 4, GETATTR = 9, GETFH = 10, LOCK = 12, LOCKT = 13, LOCKU = 14, LOOKUP = 15, OPEN = 18, PUTFH = 22,
    PUTROOTFH = 24, RESTOREFH = 31, SAVEFH = 32, SETCLIENTID_CONFIRM = 36, CREATE_SESSION = 43, SEQUENCE = 53,
    RECLAIM_COMPLETE = 58,
};
enum { CREATE = 6, LINK = 11, REMOVE = 28, RENAME = 29 };
/* SYMLINK, MKNOD, REMOVE, RMDIR and RENAME lie between these. */
enum { NFS3_MKDIR = 9, NFS3_LINK = 15 };
enum { NO_CREATE = 0, CLAIM_PREVIOUS = 1, CLAIM_FH = 4, NO_DELEGATION = 0 };
enum { READ_LT = 1, READW_LT = 3 };
enum { WORD = 4 };

/* Reading past the end gives zeros and sets "truncated". */
struct reader {
    const uint8_t *bytes;
    size_t size, offset;
    bool truncated;
};

static bool skip(struct reader *in, uint64_t words) {
    if (words > (in->size - in->offset) / WORD) in->truncated = true;
    if (!in->truncated) in->offset += words * WORD;
    return !in->truncated;
}

static uint32_t number(struct reader *in) {
    uint32_t value = 0;
    if (skip(in, 1)) memcpy(&value, in->bytes + in->offset - sizeof value, sizeof value);
    return ntohl(value);
}

/* Both servers begin a session ID with the client ID, in their own byte order. */
static uint64_t client_of_session(struct reader *in) {
    uint64_t value = 0;
    if (skip(in, 2)) memcpy(&value, in->bytes + in->offset - sizeof value, sizeof value);
    return value;
}

static uint64_t client_id(struct reader *in) {
    return be64toh(client_of_session(in));
}

static void skip_opaque(struct reader *in) {
    skip(in, ((uint64_t) number(in) + WORD - 1) / WORD);
}

static void skip_authentication(struct reader *in) {
    skip(in, 1);
    skip_opaque(in);
}

static size_t offset_if_set(struct reader *in) {
    return number(in) ? in->offset - WORD : 0;
}

static void read_handle(struct reader *in, struct request *request) {
    request->handle_size = number(in);
    request->handle = in->bytes + in->offset;
    skip(in, (request->handle_size + WORD - 1) / WORD);
}

static void read_open(struct reader *in, struct request *request) {
    skip(in, 2); /* seqid, share_access */
    request->denies = number(in) != 0;
    uint64_t owner = client_id(in);
    if (!request->client) request->client = owner;
    skip_opaque(in);
    if (number(in) == NO_CREATE && number(in) == CLAIM_PREVIOUS && number(in) == NO_DELEGATION) {
        request->reclaim = in->offset - 2 * WORD;
    }
}

/* Reads up to the first operation that does more than select a file. */
static enum action read_compound(struct reader *in, struct request *request) {
    skip_opaque(in); /* tag */
    skip(in, 1);     /* minorversion */
    for (uint32_t left = number(in); left > 0; left--) {
        switch (number(in)) {
        case SEQUENCE:
            request->client = client_of_session(in);
            skip(in, 6);
            break;
        case PUTFH: read_handle(in, request); break;
        case LOOKUP:
            request->handle_size = 0;
            skip_opaque(in);
            break;
        case GETATTR: skip(in, number(in)); break;
        case ACCESS: skip(in, 1); break;
        case PUTROOTFH:
        case GETFH:
        case SAVEFH:
        case RESTOREFH: break;
        case CREATE_SESSION:
        case SETCLIENTID_CONFIRM: request->client = client_id(in); return CONFIRM_CLIENT;
        case OPEN: read_open(in, request); return OPEN_FILE;
        case LOCK:
            if (number(in) >= READW_LT) request->blocking = in->offset - WORD;
            request->reclaim = offset_if_set(in);
            return LOCK_FILE;
        case LOCKT: return TEST_LOCK;
        case LOCKU:
        case CLOSE: return UNLOCK_FILE;
        case CREATE:
        case LINK:
        case REMOVE:
        case RENAME: return CHANGE_NAME;
        case RECLAIM_COMPLETE: return number(in) /* rca_one_fs */ ? OTHER : COMPLETE_RECLAIM;
        default: return OTHER;
        }
    }
    return OTHER;
}

static enum action read_nlm(struct reader *in, uint32_t procedure, struct request *request) {
    request->v3 = true;
    skip_opaque(in); /* cookie */
    switch (procedure) {
    case NLM_TEST:
    case NLM_TEST_MSG: return TEST_LOCK;
    case NLM_LOCK:
    case NLM_LOCK_MSG:
    case NLM_NM_LOCK: {
        bool blocks = number(in);
        skip(in, 1);     /* exclusive */
        skip_opaque(in); /* caller_name */
        read_handle(in, request);
        skip_opaque(in); /* oh */
        skip(in, 5);     /* svid, l_offset, l_len */
        request->blocking = blocks ? in->offset : 0;
        request->reclaim = offset_if_set(in);
        request->state_field = in->offset;
        request->state = number(in);
        return LOCK_FILE;
    }
    case NLM_SHARE:
        for (int i = 0; i < 3; i++) skip_opaque(in); /* caller_name, fh, oh */
        request->denies = number(in) != 0;
        skip(in, 1); /* access */
        request->reclaim = offset_if_set(in);
        return OPEN_FILE;
    default: return OTHER;
    }
}

bool read_request(const uint8_t *message, size_t size, struct request *request) {
    struct reader in = {.bytes = message, .size = size};
    skip(&in, 1); /* xid */
    if (number(&in) != CALL || number(&in) != 2) return false;
    uint32_t program = number(&in), version = number(&in), procedure = number(&in);
    skip_authentication(&in);
    skip_authentication(&in);
    *request = (struct request){0};
    if (program == NFS_PROGRAM && version == 4 && procedure == COMPOUND) request->action = read_compound(&in, request);
    if (program == NFS_PROGRAM && version == 3 && procedure >= NFS3_MKDIR && procedure <= NFS3_LINK) request->action = CHANGE_NAME;
    if (program == NLM_PROGRAM && version == 4) request->action = read_nlm(&in, procedure, request);
    if (in.truncated) *request = (struct request){0};
    return true;
}

void make_ordinary(uint8_t *message, size_t size, const struct request *request) {
    uint8_t *field = message + request->reclaim;
    bool is_claim = request->action == OPEN_FILE && !request->v3;
    uint32_t value = htonl(is_claim ? CLAIM_FH : false);
    memcpy(field, &value, WORD);
    /* CLAIM_FH has no argument. The server ignores the word that is left over after the last operation. */
    if (is_claim) memmove(field + WORD, field + 2 * WORD, size - request->reclaim - 2 * WORD);
}

void prevent_blocking(uint8_t *message, const struct request *request) {
    uint8_t *lowest = message + request->blocking + WORD - 1;
    *lowest = request->v3 ? true : *lowest - (READW_LT - READ_LT);
}

void set_state(uint8_t *message, const struct request *request, uint32_t state) {
    memcpy(message + request->state_field, &(uint32_t){htonl(state)}, WORD);
}

uint64_t client_of_reply(const uint8_t *message, size_t size) {
    struct reader in = {.bytes = message, .size = size};
    skip(&in, 1); /* xid */
    if (number(&in) != REPLY || number(&in) != 0) return 0;
    skip_authentication(&in);
    skip(&in, 2);     /* accept_stat, status */
    skip_opaque(&in); /* tag */
    return number(&in) > 0 && number(&in) == SEQUENCE && number(&in) == 0 ? client_of_session(&in) : 0;
}
