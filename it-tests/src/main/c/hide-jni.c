/* For LD_AUDIT: the dynamic linker refuses the libraries of leveldbjni and JNA, as on a platform that they lack. */
#define _GNU_SOURCE
#include <link.h>
#include <string.h>

unsigned la_version(unsigned version) {
    return version;
}

char *la_objsearch(const char *path, uintptr_t *cookie, unsigned flag) {
    (void) cookie, (void) flag;
    const char *name = basename(path);
    return strstr(name, "leveldbjni") || strstr(name, "jnidispatch") || strstr(name, "jna") == name ? NULL : (char *) path;
}
