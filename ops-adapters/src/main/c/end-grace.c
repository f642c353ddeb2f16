/*
 * Makes ganesha.nfsd end its grace period as soon as all known clients have reclaimed their locks. By itself, it checks
 * for that only every 10 seconds. This library makes it check more often, and leaves the decision to it.
 */
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <unistd.h>

/* Longer than any grace period. */
enum { CHECKS_PER_SECOND = 4, SECONDS = 300 };

/* NFS-Ganesha exports this for its plugins. Its reaper thread makes the check. */
extern void reaper_wake(void) __attribute__((weak));

static void *watch(void *unused) {
    for (int i = 0; i < SECONDS * CHECKS_PER_SECOND; i++) {
        usleep(1000000 / CHECKS_PER_SECOND);
        reaper_wake();
    }
    return unused;
}

__attribute__((constructor)) static void start(void) {
    if (!reaper_wake) return;
    /* The server expects all signals in a thread of its own. */
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_t thread;
    if (pthread_create(&thread, NULL, watch, NULL) != 0) {
        fprintf(stderr, "simple-failover: cannot start a thread; the grace period may end up to 10 s late\n");
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}
