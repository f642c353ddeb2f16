/* Reads the few fields of NFSv4 (RFC 7530, RFC 8881) and NLM messages that matter for recovery. Input is untrusted. */
#ifndef SFO_RPC_H
#define SFO_RPC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum action {
    /* Also a request that could not be read. */
    OTHER,
    CONFIRM_CLIENT,
    OPEN_FILE,
    LOCK_FILE,
    TEST_LOCK,
    UNLOCK_FILE,
    COMPLETE_RECLAIM,
    /* A removal, a rename or the like, which fails if it is executed twice. */
    CHANGE_NAME,
};

struct request {
    enum action action;
    bool v3;
    /* The NFSv4 client ID, or zero. */
    uint64_t client;
    /* Whether it asks for a share reservation. */
    bool denies;
    /* The offset of the field that makes it a reclaim, or zero. */
    size_t reclaim;
    /* For a blocking lock, the offset of the field that prevent_blocking changes. Otherwise zero. */
    size_t blocking;
    /* For an NFSv3 lock, the offset of the client's state number, which changes when it reboots. Otherwise zero. */
    size_t state_field;
    uint32_t state;
    /* The file handle, within the message. Its size is zero if the request selects the file in another way. */
    const uint8_t *handle;
    size_t handle_size;
};

/* Returns false if the message is not an RPC call. */
bool read_request(const uint8_t *message, size_t size, struct request *request);

/* Turns a reclaim into the ordinary request for the same open or lock. An open must be of NFSv4.1 or later. */
void make_ordinary(uint8_t *message, size_t size, const struct request *request);

/*
 * Makes the client poll for a lock. An NFSv3 request becomes a reclaim, which a server outside its grace period answers
 * with "in grace".
 */
void prevent_blocking(uint8_t *message, const struct request *request);

void set_state(uint8_t *message, const struct request *request, uint32_t state);

/* The client of the session in a reply, or zero. */
uint64_t client_of_reply(const uint8_t *message, size_t size);

#endif
