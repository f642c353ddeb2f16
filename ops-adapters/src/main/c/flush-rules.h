/*
 * Decides whether sync-changes.c may leave a change unflushed. FlushRules.java writes the file, with one directory on
 * each line: "-/path/" is exempt, and "+/path/" is strict, which takes precedence. In any doubt, a change is flushed.
 */
#ifndef SFO_FLUSH_RULES_H
#define SFO_FLUSH_RULES_H

#include "descriptors.h"

#include <stdlib.h>

static char rules_file[PATH_MAX];

/* smbd overwrites its environment with its process title. */
__attribute__((constructor)) static void find_rules(void) {
    const char *file = getenv("SFO_FLUSH_RULES");
    if (file) snprintf(rules_file, sizeof rules_file, "%s", file);
}

/* The file is read each time, so that a new rule applies at once in every process and thread. */
static bool rules_exempt(const char *path) {
    int fd = open_as_root(AT_FDCWD, rules_file, O_RDONLY);
    if (fd < 0) return false;
    FILE *rules = fdopen(fd, "r");
    if (!rules) {
        close(fd);
        return false;
    }
    bool exempt = false, strict = false;
    for (char line[PATH_MAX + 4]; !strict && fgets(line, sizeof line, rules);) {
        if (strncmp(path, line + 1, strcspn(line + 1, "\n")) != 0) continue;
        exempt = line[0] == '-';
        strict = !exempt;
    }
    if (ferror(rules)) exempt = false;
    fclose(rules);
    return exempt;
}

static bool is_exempt(int fd) {
    int saved = errno;
    struct stat file;
    char path[PATH_MAX + 1];
    /* Another name of the file may be in a strict share. Samba opens files by name, but NFS handles have none. */
    bool named = fstat(fd, &file) == 0 && (is_smbd() || S_ISDIR(file.st_mode) || file.st_nlink <= 1);
    named = named && path_of(fd, path) && (file.st_nlink == 0 || !strstr(path, " (deleted)"));
    bool exempt = named && !writes_through(fd) && rules_exempt(strcat(path, "/"));
    errno = saved;
    return exempt;
}

#endif
