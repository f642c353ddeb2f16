/* The replies of QEMU's NBD server. */
#define close unused_close
#include "hold-errors.c"

#include "fuzz.h"

TOKENS("NBDMAGICIHAVEOPT")

void fuzz(uint8_t *data, size_t size) {
    struct iovec parts[] = {{data, size / 3}, {data + size / 3, size - size / 3}};
    unsigned char head[HEAD_BYTES] = {0};
    copy_head(&(struct msghdr){.msg_iov = parts, .msg_iovlen = 2}, head);
    disk_error(head);
}
