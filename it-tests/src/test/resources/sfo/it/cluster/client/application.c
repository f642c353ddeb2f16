/*
 * application PROGRAM DIRECTORY PAUSE_MILLISECONDS
 *
 * Makes numbered changes in a new directory until its input ends. It prints "ok NUMBER" once a change is durable, and
 * otherwise the error. One process does so, because starting a program is slow in user-mode Linux.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The pause after an error. It is short, because it counts as waiting. */
enum { RETRY_MILLISECONDS = 250 };

/* Makes one change. Returns the error, or NULL. */
typedef const char *change(const char *number);

static const char *store(int file, const char *number) {
    /* The first line break separates the record from what a failed write has left. */
    return file < 0 || dprintf(file, "\n%s\n", number) < 0 || fsync(file) ? strerror(errno) : NULL;
}

static const char *create(const char *number) {
    int file = open(number, O_WRONLY | O_CREAT | O_EXCL, 0666);
    const char *error = store(file, number);
    return file >= 0 && close(file) && !error ? strerror(errno) : error;
}

static const char *append(const char *number) {
    static int file = -1;
    if (file < 0) file = open("records", O_WRONLY | O_CREAT | O_APPEND, 0666);
    const char *error = store(file, number);
    /* The next record would send the whole cached page again, and so restore what the server has lost. */
    if (!error && (errno = posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED))) error = strerror(errno);
    if (error && file >= 0) {
        close(file);
        file = -1;
    }
    return error;
}

static const char *sqlite(const char *number) {
    static sqlite3 *database;
    char sql[160];
    /* By default, SQLite does not flush the journal's removal, and a crash may roll back the last commit. */
    snprintf(sql, sizeof sql,
             "pragma synchronous = extra; create table if not exists records(n primary key); insert into records values(%s)", number);
    int result = database ? SQLITE_OK : sqlite3_open("records", &database);
    if (result == SQLITE_OK) result = sqlite3_exec(database, sql, NULL, NULL, NULL);
    if (result == SQLITE_OK) return NULL;
    sqlite3_close(database);
    database = NULL;
    return sqlite3_errstr(result);
}

/* The error is the first line of the script's output. */
static const char *shell(const char *script, const char *number) {
    static char error[256];
    char command[512];
    snprintf(command, sizeof command, "exec 2>&1 </dev/null; n=%s; %s", number, script);
    FILE *output = popen(command, "r");
    if (!output) return strerror(errno);
    if (!fgets(error, sizeof error, output)) strcpy(error, "failed without a message");
    error[strcspn(error, "\n")] = 0;
    while (fgetc(output) != EOF) {}
    return pclose(output) ? error : NULL;
}

static const char *git(const char *number) {
    static int sound;
    /* After an error, git asks its user to remove the lock files. */
    const char *error = sound ? NULL : shell("find . -name '*.lock' -delete && git init -q --template= && : >file && git add file", number);
    if (!error) error = shell("echo $n >file && exec git commit -qam $n", number);
    sound = !error;
    return error;
}

static const char *copy(const char *number) {
    return shell("cp /run/original $n && exec sync $n", number);
}

/* Each piece repeats its number, and has its own place in the file. */
static const char *large_copy(const char *number) {
    enum { PIECE = 256 << 10, FIELD = 16 };
    static char piece[PIECE];
    static int file = -1;
    snprintf(piece, sizeof piece, "%*s", FIELD, number);
    for (size_t filled = FIELD; filled < PIECE; filled *= 2) memcpy(piece + filled, piece, filled);
    if (file < 0) file = open("records", O_WRONLY | O_CREAT, 0666);
    if (file < 0) return strerror(errno);
    errno = 0;
    if (pwrite(file, piece, PIECE, (atol(number) - 1) * PIECE) == PIECE && !fsync(file)) return NULL;
    const char *error = errno ? strerror(errno) : "short write";
    close(file);
    file = -1;
    return error;
}

static change *find_program(const char *name) {
    static const struct { const char *name; change *make; } programs[] = {
        {"create", create}, {"append", append}, {"sqlite", sqlite}, {"git", git}, {"copy", copy}, {"large-copy", large_copy}};
    for (size_t i = 0; i < sizeof programs / sizeof *programs; i++) {
        if (!strcmp(programs[i].name, name)) return programs[i].make;
    }
    return NULL;
}

int main(int argc, char **argv) {
    change *make = argc == 4 ? find_program(argv[1]) : NULL;
    if (!make) {
        fputs("usage: application create|append|sqlite|git|copy|large-copy DIRECTORY PAUSE_MILLISECONDS\n", stderr);
        return 2;
    }
    if (mkdir(argv[2], 0777) || chdir(argv[2])) {
        perror(argv[2]);
        return 1;
    }
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    long count = 0;
    const char *error;
    do {
        char number[24];
        snprintf(number, sizeof number, "%ld", ++count);
        error = make(number);
        if (error) puts(error);
        else printf("ok %s\n", number);
        fflush(stdout);
    } while (poll(&input, 1, error ? RETRY_MILLISECONDS : atoi(argv[3])) == 0);
    return 0;
}
