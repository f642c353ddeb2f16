/* Feeds mutated RPC and SMB messages to the product's C parsers, under sanitizers. Every run uses the same inputs. */
#include "drain-clients.c"
#include "linux-handles.c"
#include "nfs/rpc.h"

#include <assert.h>

enum { ROUNDS = 50000, WORDS = 48 };

/* Each parser returns whether it recognized the message. */
typedef bool parser(uint8_t *message, size_t size);

static bool rpc_call(uint8_t *message, size_t size) {
    struct request request;
    if (!read_request(message, size, &request)) return false;
    assert(!request.handle_size || request.handle + request.handle_size <= message + size);
    if (request.state_field) set_state(message, &request, 1);
    if (request.blocking) prevent_blocking(message, &request);
    if (request.reclaim) make_ordinary(message, size, &request);
    return request.reclaim;
}

static bool rpc_reply(uint8_t *message, size_t size) {
    return client_of_reply(message, size);
}

static bool smb_contexts(uint8_t *message, size_t size) {
    struct context *durable = find_durable((struct bytes){message, size});
    return durable && is_named(durable, "DH2C");
}

static bool smb_reply(uint8_t *message, size_t size) {
    size_t first = size < 64 ? size : 64;
    struct iovec parts[] = {{&(uint32_t){htonl(size)}, FRAME_HEADER}, {message, first}, {message + first, size - first}};
    struct msghdr reply = {.msg_iov = parts, .msg_iovlen = 3};
    return reply_size(&reply) && passes_plain(&reply) && is_lookup(&reply);
}

/* The buffer has exactly the message's size, so that the sanitizer sees any access beyond it. */
static bool feed(parser *parse, const uint32_t words[WORDS], size_t size) {
    uint32_t wire[WORDS];
    for (int i = 0; i < WORDS; i++) wire[i] = parse == rpc_call || parse == rpc_reply ? htobe32(words[i]) : htole32(words[i]);
    uint8_t *message = memcpy(malloc(size), wire, size);
    bool recognized = parse(message, size);
    free(message);
    return recognized;
}

static void mutate(parser *parse, const uint32_t seed[WORDS]) {
    uint32_t words[WORDS];
    assert(feed(parse, seed, sizeof words));
    for (int round = 0; round < ROUNDS; round++) {
        memcpy(words, seed, sizeof words);
        for (int changes = rand() % 5; changes > 0; changes--) {
            uint32_t small = rand() % 64, values[] = {0, small, -small, 4 * small, 1u << small % 32};
            uint32_t value = values[rand() % 5];
            words[rand() % WORDS] = value;
        }
        feed(parse, words, rand() % (sizeof words + 1));
    }
}

#define SEED(...) (uint32_t[WORDS]){__VA_ARGS__}
#define CALL(program, procedure) 7, 0, 2, program, 4, procedure, 0, 0, 0, 0
#define SEQUENCE_AND_PUTFH CALL(100003, 1), 0, 1, 3, 53, 1, 2, 3, 4, 1, 0, 0, 0, 22, 8, 5, 6

int main(void) {
    srand(1);
    /* Reclaims: OPEN, LOCK, NLM_LOCK and NLM_SHARE. */
    mutate(rpc_call, SEED(SEQUENCE_AND_PUTFH, 18, 0, 3, 0, 1, 2, 4, 9, 0, 1, 0));
    mutate(rpc_call, SEED(SEQUENCE_AND_PUTFH, 12, 4, 1));
    mutate(rpc_call, SEED(CALL(100021, 2), 4, 9, 1, 1, 4, 9, 8, 5, 6, 4, 9, 1, 0, 0, 0, 100, 1, 3));
    mutate(rpc_call, SEED(CALL(100021, 20), 4, 9, 4, 9, 8, 5, 6, 4, 9, 1, 3, 1));
    /* The reply to SEQUENCE. */
    mutate(rpc_reply, SEED(7, 1, 0, 0, 0, 0, 0, 0, 1, 53, 0, 1, 2));
    /* DH2C, then QFid. */
    mutate(smb_contexts, SEED(64, 0x40010, 0x180000, 36, 0x43324844, [17] = 0x40010, 0, 0, 0x64694651));
    /* The lookup of a missing file. */
    mutate(smb_reply, SEED(PLAIN, 64, 0xc0000034, CREATE, 1, 80, [20] = PLAIN, 64, 0xc0000034, QUERY_INFO, 5, 80));
}
