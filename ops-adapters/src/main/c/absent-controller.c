/*
 * Lets guests and local users log in to a domain member whose controllers are down.
 *
 * smbd asks a controller about every name that might belong to a trusted domain, such as LAPTOP\visitor. It tries its own
 * users, and then guest access, only after the controller has disclaimed the name. If no controller answers promptly, this
 * library disclaims the name in its place. Accounts of the joined domain always wait for a controller.
 */
#include "interpose.h"

#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <time.h>

/* From wbclient.h, which is a stable interface. The login has further fields. */
struct login {
    const char *account, *domain;
};
struct refusal {
    uint32_t status;
    const char *status_name;
    int32_t pam_error;
    const char *text;
    uint8_t authoritative;
};
enum { WBC_SUCCESS = 0, WBC_AUTH_ERROR = 10 };

int wbcAuthenticateUserEx(const struct login *login, void *user, struct refusal **refusal);
void wbcFreeMemory(void *memory);
void *wbcCtxCreate(void);
void wbcCtxFree(void *context);
int wbcCtxPingDc(void *context, const char *domain, struct refusal **refusal);
const char *lp_workgroup(void);
const char *lp_realm(void);

enum { PATIENCE_SECONDS = 3 };

static struct refusal disclaimer = {0xC0000064, "NT_STATUS_NO_SUCH_USER", 0, "no domain controller answers", 0};

static bool names_our_domain(const char *name) {
    return name && (strcasecmp(name, REAL(lp_workgroup)()) == 0 || strcasecmp(name, REAL(lp_realm)()) == 0);
}

static void *ping(void *answered) {
    void *context = REAL(wbcCtxCreate)();
    int result = REAL(wbcCtxPingDc)(context, NULL, NULL);
    REAL(wbcCtxFree)(context);
    return result == WBC_SUCCESS ? answered : NULL;
}

/* The request has no time limit, so it runs in a thread that can be left behind. That thread takes none of smbd's signals. */
static bool is_controller_absent(void) {
    sigset_t all, before;
    sigfillset(&all);
    pthread_t thread;
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int failed = pthread_create(&thread, NULL, ping, "answered");
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (failed) return false;
    struct timespec deadline;
    clock_gettime(CLOCK_MONOTONIC, &deadline);
    deadline.tv_sec += PATIENCE_SECONDS;
    void *answered = NULL;
    if (pthread_clockjoin_np(thread, &answered, CLOCK_MONOTONIC, &deadline) != 0) pthread_detach(thread);
    return !answered;
}

int wbcAuthenticateUserEx(const struct login *login, void *user, struct refusal **refusal) {
    const char *at = login->account ? strrchr(login->account, '@') : NULL;
    if (!refusal || names_our_domain(login->domain) || (at && names_our_domain(at + 1)) || !is_controller_absent()) {
        return REAL(wbcAuthenticateUserEx)(login, user, refusal);
    }
    *refusal = &disclaimer;
    return WBC_AUTH_ERROR;
}

void wbcFreeMemory(void *memory) {
    if (memory != &disclaimer) REAL(wbcFreeMemory)(memory);
}
