/* Samba's replies during a drain. The first byte of the input says where a reply is split into two parts. */
#include "drain-clients.c"

#include "fuzz.h"

TOKENS("\xfeSMB", "\xfdSMB")

void fuzz(uint8_t *data, size_t size) {
    if (size == 0) return;
    size_t first = data[0] % size;
    uint32_t frame = htonl(size - 1);
    struct iovec parts[] = {{&frame, sizeof frame}, {data + 1, first}, {data + 1 + first, size - 1 - first}};
    struct msghdr reply = {.msg_iov = parts, .msg_iovlen = 3};
    draining = getpid();
    if (reply_size(&reply)) passes_plain(&reply);
}
