/*
 * Lets the threads that write to one descriptor share a flush. smbd gives each of a client's pipelined writes to a thread.
 * One of them flushes for all that have written, and those that finish meanwhile wait for the next flush.
 */
#ifndef SFO_SHARED_FLUSH_H
#define SFO_SHARED_FLUSH_H

#include "descriptors.h"

#include <pthread.h>
#include <sys/queue.h>

struct writer {
    int fd;
    enum { WRITING, WRITTEN, FLUSHING, FLUSHED } stage;
    int error;
    LIST_ENTRY(writer) link;
};

static LIST_HEAD(, writer) writers;
static pthread_mutex_t writers_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t flush_ended = PTHREAD_COND_INITIALIZER;

static bool is_being_flushed(int fd) {
    struct writer *writer;
    LIST_FOREACH(writer, &writers, link) {
        if (writer->fd == fd && writer->stage == FLUSHING) return true;
    }
    return false;
}

/* Called with the lock, which it releases while it waits for the disk. */
static void flush_for_writers(int fd) {
    struct writer *writer;
    LIST_FOREACH(writer, &writers, link) {
        if (writer->fd == fd && writer->stage == WRITTEN) writer->stage = FLUSHING;
    }
    pthread_mutex_unlock(&writers_lock);
    int error = fdatasync(fd) == 0 || errno == EINVAL ? 0 : errno;
    pthread_mutex_lock(&writers_lock);
    LIST_FOREACH(writer, &writers, link) {
        if (writer->fd != fd || writer->stage == FLUSHED) continue;
        /* The kernel reports an error only once, and it may concern a write that began after this flush. */
        if (error) writer->error = error;
        if (writer->stage == FLUSHING) writer->stage = FLUSHED;
    }
    pthread_cond_broadcast(&flush_ended);
}

static ssize_t write_and_share_flush(int fd, const void *data, size_t size, off_t offset) {
    struct writer self = {.fd = fd, .stage = WRITING};
    pthread_mutex_lock(&writers_lock);
    LIST_INSERT_HEAD(&writers, &self, link);
    pthread_mutex_unlock(&writers_lock);

    ssize_t written = REAL(pwrite)(fd, data, size, offset);
    int write_error = errno;

    pthread_mutex_lock(&writers_lock);
    self.stage = WRITTEN;
    while (written >= 0 && self.stage != FLUSHED) {
        if (is_being_flushed(fd)) {
            pthread_cond_wait(&flush_ended, &writers_lock);
        } else {
            flush_for_writers(fd);
        }
    }
    LIST_REMOVE(&self, link);
    pthread_mutex_unlock(&writers_lock);
    errno = self.error ? self.error : write_error;
    return self.error ? -1 : written;
}

#endif
