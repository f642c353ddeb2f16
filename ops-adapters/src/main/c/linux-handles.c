/*
 * Keeps Linux clients from leaving handles behind when they reconnect.
 *
 * Linux ends every open with a request for the file's ID (QFid), and Samba 4.25 answers a reclaim (DH2C) that has such
 * a context with "not found". The client would open the file again, while its old handle blocks the file and its locks.
 * It does not need the ID, so this library hides that context.
 *
 * An ordinary durable handle (DHnQ) cannot be reclaimed either. Samba 4.17 then keeps its lease under the file's old
 * name, and refuses to open the file after a rename. This library hides Linux's request for such a handle.
 *
 * Requests may be signed or encrypted, so the replaced function is Samba's parser and not recvmsg. It works on the wire
 * format (MS-SMB2 2.2.13.2), and on none of Samba's data structures.
 */
#include "interpose.h"

#include <endian.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

struct bytes {
    uint8_t *data;
    size_t length;
};

/* The beginning of a context whose name follows its header. */
struct __attribute__((packed)) context {
    uint32_t next;
    uint16_t name_offset, name_length, reserved, data_offset;
    uint32_t data_length;
    char name[4];
};

static bool is_named(const struct context *context, const char *name) {
    return le16toh(context->name_length) == sizeof context->name && memcmp(context->name, name, sizeof context->name) == 0;
}

/* The last context but one, if the last is QFid. Linux puts its durable context there. */
static struct context *find_durable(struct bytes contexts) {
    struct context *previous = NULL;
    for (uint64_t at = 0; at + sizeof(struct context) <= contexts.length; at += le32toh(previous->next)) {
        struct context *context = (struct context *) (contexts.data + at);
        if (context->next == 0) return is_named(context, "QFid") ? previous : NULL;
        previous = context;
    }
    return NULL;
}

uint32_t smb2_create_blob_parse(void *memory, struct bytes contexts, void *parsed) {
    struct context *durable = find_durable(contexts);
    if (!durable) return REAL(smb2_create_blob_parse)(memory, contexts, parsed);
    struct context original = *durable;
    if (is_named(durable, "DH2C")) durable->next = 0;
    /* Samba ignores a context that it does not know. */
    if (is_named(durable, "DHnQ")) memcpy(durable->name, "none", sizeof durable->name);
    uint32_t status = REAL(smb2_create_blob_parse)(memory, contexts, parsed);
    /* Samba may verify the request's signature again. */
    *durable = original;
    return status;
}
