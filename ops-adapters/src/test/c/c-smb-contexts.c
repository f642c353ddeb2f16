/* The contexts of an SMB client's create request. */
#include "linux-handles.c"

#include "fuzz.h"

TOKENS("QFid", "DH2C", "DHnQ")

void fuzz(uint8_t *data, size_t size) {
    struct context *durable = find_durable((struct bytes){data, size});
    if (durable && is_named(durable, "DH2C")) durable->next = 0;
}
