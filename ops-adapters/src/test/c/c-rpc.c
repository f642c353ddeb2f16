/* NFS and NLM messages, and the packets of the kernel's NFS server. */
#include "nfs/queue.c"
#include "nfs/rpc.c"

#include "fuzz.h"

TOKENS("\x45", "\x60")

void fuzz(uint8_t *data, size_t size) {
    struct request request;
    if (read_request(data, size, &request)) {
        if (request.handle_size && request.handle + request.handle_size > data + size) __builtin_trap();
        if (request.state_field) set_state(data, &request, 1);
        if (request.blocking) prevent_blocking(data, &request);
        if (request.reclaim) make_ordinary(data, size, &request);
    }
    client_of_reply(data, size);
    if (size > 0) read_ip(data, size, &(struct packet){0});
}
