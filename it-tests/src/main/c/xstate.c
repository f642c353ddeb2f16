/*
 * Preloaded into user-mode Linux 6.1 on processors with AMX. It restores a process's registers from a buffer of a fixed
 * size, but the host accepts only the whole extended state. This pads the buffer; the guest does not use AMX.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <stdarg.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/types.h>
#include <sys/uio.h>

static long (*real)(enum __ptrace_request, ...);
static char state[16384];
static size_t size;

__attribute__((constructor)) static void find(void) { real = dlsym(RTLD_NEXT, "ptrace"); }

long ptrace(enum __ptrace_request request, ...) {
    va_list arguments;
    va_start(arguments, request);
    pid_t pid = va_arg(arguments, pid_t);
    void *address = va_arg(arguments, void *);
    struct iovec *data = va_arg(arguments, void *);
    va_end(arguments);
    if (request != PTRACE_SETREGSET || (long) address != NT_X86_XSTATE) return real(request, pid, address, data);
    struct iovec whole = {state, size ? size : sizeof state};
    if (!size) {
        if (real(PTRACE_GETREGSET, pid, address, &whole) < 0) return -1;
        size = whole.iov_len;
    }
    memcpy(state, data->iov_base, data->iov_len < size ? data->iov_len : size);
    return real(request, pid, address, &whole);
}
