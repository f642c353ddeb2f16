/* The netfilter queue in which kernel-nfs.sh holds back the replies of the kernel's NFS server. */
#ifndef SFO_QUEUE_H
#define SFO_QUEUE_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

struct packet {
    uint32_t id;
    /* The destination. */
    char address[INET6_ADDRSTRLEN];
    uint16_t port;
    /* The client ID, if the packet begins with a reply in an NFSv4 session. */
    uint64_t client;
};

enum verdict {
    DROP,
    SEND,
    /* The connection then bypasses the queue for a second. */
    SEND_AND_BYPASS,
};

/* Returns false if the kernel has no such queues. */
bool open_queue(void);
/* Returns false if no packet arrives in time, which is always so if the queue is not open. */
bool next_packet(struct packet *packet, int milliseconds);
void give_verdict(const struct packet *packet, enum verdict verdict);

#endif
