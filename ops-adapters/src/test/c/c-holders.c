/* The stored list of lock holders, and the names that clients choose for themselves. */
#include "nfs/recovery.c"

#include "fuzz.h"

TOKENS("ganesha\n", "0x", "Linux NFSv4.1 ", "::ffff:", "af63b24c8601a52e 0000000000000001 10.0.0.1 3\n", " ", "\n")

void fuzz(uint8_t *data, size_t size) {
    char *text = strndup((char *) data, size);
    v4_client("record", text)->may_reclaim = true;
    v3_client(text)->may_reclaim = true;
    FILE *in = size ? fmemopen(data, size, "r") : NULL;
    if (in) {
        read_list(in, "ganesha");
        fclose(in);
    }
    while (clients) remove_client(clients);
    free(text);
}
