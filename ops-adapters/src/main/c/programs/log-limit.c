/*
 * Limits the size of log files, independently of the agent.
 *
 *   log-limit PID_FILE GLOB... -- LINE_PATTERN...
 *
 * Every second, each file above LIMIT is cut to its last KEPT bytes. Its writers must append. They are never blocked or
 * signalled, so a line that is written at the moment of the cut can be lost. For each LINE_PATTERN, see fnmatch(3), the
 * last match among the removed lines is kept too.
 *
 * The program ends when PID_FILE is removed, or when a successor has written its own ID there.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LIMIT = 1 << 20, KEPT = 512 << 10, LINE = 1024, MAX_PATTERNS = 8 };

/* Has room for what the writers add while the start of the file is read. */
static char tail[LIMIT];

static void cut(FILE *log, const char *path, off_t size, char **patterns) {
    char line[LINE], matches[MAX_PATTERNS][LINE] = {0};
    while (ftello(log) < size - KEPT && fgets(line, sizeof line, log)) {
        for (int i = 0; patterns[i]; i++) {
            if (fnmatch(patterns[i], line, 0) == 0) strcpy(matches[i], line);
        }
    }
    int file = fileno(log);
    ssize_t bytes = pread(file, tail, sizeof tail, ftello(log));
    bool done = bytes >= 0 && ftruncate(file, 0) == 0 && write(file, tail, bytes) == bytes;
    /* They go last, so that a reader that continues at its earlier offset finds them. */
    for (int i = 0; done && patterns[i]; i++) done = dprintf(file, "%s", matches[i]) >= 0;
    if (!done) warn("cannot shorten %s", path);
}

static void limit(const char *path, char **patterns) {
    struct stat status;
    if (lstat(path, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size <= LIMIT) return;
    int file = open(path, O_RDWR | O_APPEND | O_NOFOLLOW);
    FILE *log = file < 0 ? NULL : fdopen(file, "r");
    if (log) {
        cut(log, path, status.st_size, patterns);
        fclose(log);
    } else {
        warn("cannot open %s", path);
        if (file >= 0) close(file);
    }
}

/* An empty file counts as ours, because a full file system has no room for the ID. */
static bool is_in_charge(const char *pid_file) {
    FILE *file = fopen(pid_file, "r");
    if (!file) return false;
    int pid;
    bool ours = fscanf(file, "%d", &pid) != 1 || pid == getpid();
    fclose(file);
    return ours;
}

int main(int count, char **arguments) {
    program_invocation_short_name = "log-limit";
    int separator = 2;
    while (separator < count && strcmp(arguments[separator], "--") != 0) separator++;
    if (separator >= count || count - separator - 1 > MAX_PATTERNS) {
        errx(2, "expected PID_FILE GLOB... -- and at most %d patterns", MAX_PATTERNS);
    }
    const char *pid_file = arguments[1];
    if (prctl(PR_SET_NAME, "sfo-log-limit") != 0 || chdir("/") != 0) err(1, "cannot start");
    FILE *file = fopen(pid_file, "w");
    if (!file || fprintf(file, "%d\n", getpid()) < 0 || fclose(file) != 0) warn("cannot write %s", pid_file);

    for (; is_in_charge(pid_file); sleep(1)) {
        for (int i = 2; i < separator; i++) {
            glob_t found = {0};
            if (glob(arguments[i], GLOB_NOSORT, NULL, &found) == 0) {
                for (char **path = found.gl_pathv; *path; path++) limit(*path, arguments + separator + 1);
            }
            globfree(&found);
        }
    }
    return 0;
}
