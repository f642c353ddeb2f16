#include "queue.h"

#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink_queue.h>
#include <linux/netlink.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "rpc.h"

/* kernel-nfs.sh has the same number and mark. */
enum { QUEUE = 2049, BYPASS_MARK = 2049, COPIED_BYTES = 256, BUFFER_BYTES = 4 << 20 };

struct message {
    struct nlmsghdr header;
    struct nfgenmsg queue;
    uint8_t attributes[4096];
};

static int queue = -1;

static struct message message_of(int type, int flags) {
    return (struct message){
        .header = {.nlmsg_len = offsetof(struct message, attributes),
                   .nlmsg_type = NFNL_SUBSYS_QUEUE << 8 | type,
                   .nlmsg_flags = NLM_F_REQUEST | flags},
        .queue = {.res_id = htons(QUEUE)},
    };
}

static void put(struct message *message, int type, const void *value, size_t size) {
    uint8_t *end = (uint8_t *) message + message->header.nlmsg_len;
    memcpy(end, &(struct nlattr){NLA_HDRLEN + size, type}, NLA_HDRLEN);
    memcpy(end + NLA_HDRLEN, value, size);
    message->header.nlmsg_len += NLA_HDRLEN + NLA_ALIGN(size);
}

bool open_queue(void) {
    struct nfqnl_msg_config_cmd command = {.command = NFQNL_CFG_CMD_BIND};
    struct nfqnl_msg_config_params copy = {htonl(COPIED_BYTES), NFQNL_COPY_PACKET};
    uint32_t unsegmented = htonl(NFQA_CFG_F_GSO);
    struct message message = message_of(NFQNL_MSG_CONFIG, NLM_F_ACK);
    put(&message, NFQA_CFG_CMD, &command, sizeof command);
    put(&message, NFQA_CFG_PARAMS, &copy, sizeof copy);
    put(&message, NFQA_CFG_FLAGS, &unsegmented, sizeof unsegmented);
    put(&message, NFQA_CFG_MASK, &unsegmented, sizeof unsegmented);
    struct {
        struct nlmsghdr header;
        struct nlmsgerr result;
    } reply;
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
    if (fd < 0) return false;
    if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &(int){BUFFER_BYTES}, sizeof(int)) == 0 &&
        send(fd, &message, message.header.nlmsg_len, 0) > 0 && recv(fd, &reply, sizeof reply, 0) == sizeof reply &&
        reply.header.nlmsg_type == NLMSG_ERROR && reply.result.error == 0) {
        queue = fd;
    } else {
        close(fd);
    }
    return queue >= 0;
}

/* The server's own TCP packets have no IPv6 extension headers. */
static void read_ip(const uint8_t *ip, size_t size, struct packet *packet) {
    enum { IPV4_DESTINATION = 16, IPV6_DESTINATION = 24, IPV6_HEADER = 40, TCP_HEADER = 20, RECORD_MARK = 4 };
    bool v6 = ip[0] >> 4 == 6;
    size_t tcp = v6 ? IPV6_HEADER : (ip[0] & 15) * 4;
    if (size < tcp + TCP_HEADER) return;
    inet_ntop(v6 ? AF_INET6 : AF_INET, ip + (v6 ? IPV6_DESTINATION : IPV4_DESTINATION), packet->address, sizeof packet->address);
    packet->port = ip[tcp + 2] << 8 | ip[tcp + 3];
    size_t reply = tcp + (ip[tcp + 12] >> 4) * 4 + RECORD_MARK;
    if (size > reply) packet->client = client_of_reply(ip + reply, size - reply);
}

bool next_packet(struct packet *packet, int milliseconds) {
    if (poll(&(struct pollfd){.fd = queue, .events = POLLIN}, 1, milliseconds) <= 0) return false;
    struct message message;
    ssize_t size = recv(queue, &message, sizeof message, 0);
    /* TCP resends the packets that did not fit into the buffer. */
    if (size < 0 && errno != ENOBUFS) err(1, "cannot read the netfilter queue");
    if (size < 0 || message.header.nlmsg_type != (NFNL_SUBSYS_QUEUE << 8 | NFQNL_MSG_PACKET)) return false;
    *packet = (struct packet){0};
    struct nlattr attribute;
    for (uint8_t *at = message.attributes; at + NLA_HDRLEN <= (uint8_t *) &message + size; at += NLA_ALIGN(attribute.nla_len)) {
        memcpy(&attribute, at, sizeof attribute);
        if (attribute.nla_type == NFQA_PACKET_HDR) memcpy(&packet->id, at + NLA_HDRLEN, sizeof packet->id);
        if (attribute.nla_type == NFQA_PAYLOAD) read_ip(at + NLA_HDRLEN, attribute.nla_len - NLA_HDRLEN, packet);
    }
    return true;
}

void give_verdict(const struct packet *packet, enum verdict verdict) {
    struct nfqnl_msg_verdict_hdr header = {htonl(verdict == DROP ? NF_DROP : NF_ACCEPT), packet->id};
    struct message message = message_of(NFQNL_MSG_VERDICT, 0);
    put(&message, NFQA_VERDICT_HDR, &header, sizeof header);
    if (verdict == SEND_AND_BYPASS) put(&message, NFQA_MARK, &(uint32_t){htonl(BYPASS_MARK)}, sizeof(uint32_t));
    if (send(queue, &message, message.header.nlmsg_len, 0) < 0) err(1, "cannot write to the netfilter queue");
}
