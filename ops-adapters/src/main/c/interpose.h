/* Shared by the libraries that are preloaded into a group's servers. See agent/docs/adr/0010-durability.md. */
#ifndef SFO_INTERPOSE_H
#define SFO_INTERPOSE_H

#define _GNU_SOURCE
#include <dlfcn.h>

/* The C library's implementation of a function that the preloaded library replaces. */
#define REAL(name)                                                \
    ({                                                            \
        static void *cached;                                      \
        void *found = __atomic_load_n(&cached, __ATOMIC_RELAXED); \
        if (!found) {                                             \
            found = dlsym(RTLD_NEXT, #name);                      \
            __atomic_store_n(&cached, found, __ATOMIC_RELAXED);   \
        }                                                         \
        (__typeof__(name) *) found;                               \
    })

#endif
