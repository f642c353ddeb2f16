/*
 * locker FILE
 *
 * Answers the requests "lock" and "unlock" as client.c does, for a file on a kernel's NFSv4 mount. The kernel reclaims
 * the lock after a failover.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A hard mount would wait for ever for a group that does not recover. */
enum { PATIENCE_SECONDS = 120 };

static void need(bool succeeded, const char *what) {
    if (succeeded) return;
    printf("error %s: %s\n", what, strerror(errno));
    exit(1);
}

int main(int argc, char **argv) {
    need(argc == 2, "arguments");
    int file = -1;
    for (char line[16]; fgets(line, sizeof line, stdin); fflush(stdout), alarm(0)) {
        alarm(PATIENCE_SECONDS);
        if (file < 0) need((file = open(argv[1], O_RDWR | O_SYNC)) >= 0, "open");
        if (strcmp(line, "lock\n") == 0) {
            bool granted = lockf(file, F_TLOCK, 0) == 0;
            need(granted || errno == EAGAIN, "lock");
            puts(granted ? "ok" : "busy");
        } else {
            /* A write fails if the lock has been lost. An unlock does not. */
            need(pwrite(file, "x", 1, 0) == 1 && close(file) == 0, "unlock");
            file = -1;
            puts("ok");
        }
    }
    return 0;
}
