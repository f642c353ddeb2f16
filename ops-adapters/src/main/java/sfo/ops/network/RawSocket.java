package sfo.ops.network;

import com.sun.jna.LastErrorException;
import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.NativeLong;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.libc.Libc;
import sfo.ops.network.packet.Frames;

/** A packet or raw IP socket in a network namespace. One thread at a time sends or receives. */
public final class RawSocket implements AutoCloseable {
    static final int ETH_P_IP = 0x0800;
    static final int ETH_P_ARP = Frames.ETH_P_ARP;
    static final int ETH_P_IPV6 = Frames.ETH_P_IPV6;

    /**
     * Closes sockets in the background. Closing a packet socket blocks in the kernel for tens of milliseconds, which
     * must not delay a step.
     */
    private static final ExecutorService CLOSER = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("socket-closer").factory());

    /** SKF_AD_OFF + SKF_AD_IFINDEX: where a socket filter reads the index of the device that finally receives a frame. */
    private static final int RECEIVING_DEVICE = -0x1000 + 8;

    /** A packet filter that accepts only ICMPv6 neighbour advertisements. */
    private static final int[][] ADVERTISEMENTS = {
        {0x30, 0, 0, Frames.ETHERNET + 6},
        {0x15, 0, 3, Libc.IPPROTO_ICMPV6},
        {0x30, 0, 0, Frames.ETHERNET + 40},
        {0x15, 0, 1, Frames.ADVERTISEMENT},
        {0x06, 0, 0, 65535},
        {0x06, 0, 0, 0},
    };

    private static final int MESSAGE_BYTES = 65536;

    /**
     * The size of the receive buffer. Longer packets are truncated. Only their headers matter, and every receive copies
     * the whole buffer.
     */
    private static final int PACKET_BYTES = 2048;

    private final int fd;
    private final String what;
    private final byte[] buffer;
    private boolean closed;

    private RawSocket(int fd, String what, int bufferBytes) {
        this.buffer = new byte[bufferBytes];
        this.fd = fd;
        this.what = what;
    }

    /**
     * Sends and receives Ethernet frames of one type on one device. For IPv6, it receives only neighbour
     * advertisements.
     */
    static RawSocket frames(Namespace where, String device, int type, Call call) throws HostException {
        return open(where, Libc.AF_PACKET, 0, name(type) + " frames of " + device, call, socket -> {
            if (type == ETH_P_IPV6) {
                filter(socket, ADVERTISEMENTS);
            }
            int index = Libc.if_nametoindex(device);
            Libc.bind(socket, linkLayer(index, type), 20);
            // Receive all multicast. The reply to a probe from the unspecified address goes to the all-nodes
            // group, which the NIC might otherwise filter.
            Libc.setsockopt(socket, Libc.SOL_PACKET, Libc.PACKET_ADD_MEMBERSHIP, allMulticast(index), 16);
        });
    }

    /** A send-only socket for Ethernet frames on one device. */
    static RawSocket sender(Namespace where, String device, Call call) throws HostException {
        return open(
                where,
                Libc.AF_PACKET,
                0,
                "frames of " + device,
                call,
                socket -> Libc.bind(socket, linkLayer(Libc.if_nametoindex(device), 0), 20));
    }

    /** A socket that reports incoming IPv4 or ARP frames from one IPv4 address. Each frame is truncated to one byte. */
    static RawSocket from(Namespace where, String device, int type, InetAddress sender, Call call)
            throws HostException {
        return open(where, Libc.AF_PACKET, 0, name(type) + " of " + sender.getHostAddress(), call, socket -> {
            int index = Libc.if_nametoindex(device);
            int[][] ofSender = {
                // Accept only frames delivered to the NIC itself. Frames from a local group to its host link
                // also pass the NIC, but are not from a peer.
                {0x20, 0, 0, RECEIVING_DEVICE},
                {0x15, 0, 3, index},
                {0x20, 0, 0, Frames.ETHERNET + (type == ETH_P_ARP ? 14 : 12)},
                {0x15, 0, 1, ByteBuffer.wrap(sender.getAddress()).getInt()},
                {0x06, 0, 0, 1},
                {0x06, 0, 0, 0},
            };
            filter(socket, ofSender);
            Libc.bind(socket, linkLayer(index, type), 20);
        });
    }

    /** An ICMP or ICMPv6 socket that follows the routing table. It is bound to {@code device}, if that is given. */
    static RawSocket icmp(Namespace where, boolean v6, Optional<String> device, Call call) throws HostException {
        return open(
                where,
                v6 ? Libc.AF_INET6 : Libc.AF_INET,
                v6 ? Libc.IPPROTO_ICMPV6 : Libc.IPPROTO_ICMP,
                "ICMP",
                call,
                socket -> {
                    if (device.isPresent()) {
                        byte[] name = (device.get() + "\0").getBytes(StandardCharsets.US_ASCII);
                        Libc.setsockopt(socket, Libc.SOL_SOCKET, Libc.SO_BINDTODEVICE, name, name.length);
                    }
                });
    }

    /** A socket that sends complete IP packets, following the routing table. */
    static RawSocket packets(Namespace where, boolean v6, Call call) throws HostException {
        return open(where, v6 ? Libc.AF_INET6 : Libc.AF_INET, Libc.IPPROTO_RAW, "IP packets", call, socket -> {});
    }

    /** Receives a message whenever a link is added, changed or removed (rtnetlink, RTMGRP_LINK). */
    static RawSocket linkEvents(Namespace where, Call call) throws HostException {
        return netlink(where, 0, 1, "link events", call);
    }

    /** Receives a message whenever an nftables object is added or removed (NETLINK_NETFILTER, NFNLGRP_NFTABLES). */
    public static RawSocket rulesetEvents(Namespace where, Call call) throws HostException {
        return netlink(where, 12, 1 << 6, "nftables events", call);
    }

    private static RawSocket netlink(Namespace where, int protocol, int groups, String what, Call call)
            throws HostException {
        byte[] address = ByteBuffer.allocate(12)
                .order(ByteOrder.nativeOrder())
                .putShort(0, (short) Libc.AF_NETLINK)
                .putInt(8, groups)
                .array();
        return open(where, Libc.AF_NETLINK, protocol, what, call, socket -> Libc.bind(socket, address, address.length));
    }

    private static RawSocket open(Namespace where, int family, int protocol, String what, Call call, IntConsumer setup)
            throws HostException {
        return where.call(() -> openHere(family, protocol, what, setup), call);
    }

    private static RawSocket openHere(int family, int protocol, String what, IntConsumer setup) throws HostException {
        int fd = -1;
        try {
            fd = Libc.socket(family, Libc.SOCK_RAW | Libc.SOCK_CLOEXEC, protocol);
            setup.accept(fd);
            RawSocket socket = new RawSocket(fd, what, family == Libc.AF_NETLINK ? MESSAGE_BYTES : PACKET_BYTES);
            fd = -1;
            return socket;
        } catch (LastErrorException e) {
            throw new HostException("cannot open a socket for " + what + ": " + Libc.words(e), e);
        } finally {
            if (fd >= 0) {
                Libc.close(fd);
            }
        }
    }

    /** Makes a device also receive the frames for {@code mac}, as a macvlan would, until this socket is closed. */
    void receiveFor(int index, byte[] mac) throws HostException {
        byte[] request = ByteBuffer.allocate(16)
                .order(ByteOrder.nativeOrder())
                .putInt(index)
                .putShort(Libc.PACKET_MR_UNICAST)
                .putShort((short) mac.length)
                .put(mac)
                .array();
        try {
            Libc.setsockopt(fd, Libc.SOL_PACKET, Libc.PACKET_ADD_MEMBERSHIP, request, request.length);
        } catch (LastErrorException e) {
            throw new HostException("cannot receive " + what + " for a second MAC address: " + Libc.words(e), e);
        }
    }

    /** Sends a frame on the device that this socket is bound to. */
    void send(byte[] frame) throws HostException {
        send(frame, new byte[0]);
    }

    /** Like {@link #send(byte[])}, but treats a full queue or an expired lease as ordinary packet loss. */
    void trySend(byte[] frame) throws HostException {
        var _ = passes(frame, new byte[0]);
    }

    /** Sends to an IP address, by the kernel's routes. */
    void send(byte[] packet, InetAddress to) throws HostException {
        byte[] octets = to.getAddress();
        ByteBuffer address = ByteBuffer.allocate(octets.length == 4 ? 16 : 28).order(ByteOrder.nativeOrder());
        address.putShort((short) (octets.length == 4 ? Libc.AF_INET : Libc.AF_INET6))
                .position(octets.length == 4 ? 4 : 8);
        address.put(octets);
        send(packet, address.array());
    }

    private void send(byte[] data, byte[] to) throws HostException {
        if (!passes(data, to)) {
            throw new HostException("cannot send " + what + ": this host is dropping outgoing packets");
        }
    }

    private synchronized boolean passes(byte[] data, byte[] to) throws HostException {
        if (closed) {
            throw new HostException("cannot send " + what + ": the socket is closed");
        }
        try {
            if (to.length == 0) {
                Libc.send(fd, data, new NativeLong(data.length), Libc.MSG_DONTWAIT);
            } else {
                Libc.sendto(fd, data, new NativeLong(data.length), Libc.MSG_DONTWAIT, to, to.length);
            }
            return true;
        } catch (LastErrorException e) {
            if (e.getErrorCode() == Libc.ENOBUFS) {
                return false;
            }
            throw new HostException("cannot send " + what + ": " + Libc.words(e), e);
        }
    }

    /** The next packet, if any. Does not block. */
    public Optional<byte[]> receive() throws HostException {
        try {
            int length = Libc.recv(fd, buffer, new NativeLong(buffer.length), Libc.MSG_DONTWAIT)
                    .intValue();
            return Optional.of(java.util.Arrays.copyOf(buffer, length));
        } catch (LastErrorException e) {
            if (e.getErrorCode() == Libc.EAGAIN || e.getErrorCode() == Libc.EINTR) {
                return Optional.empty();
            }
            throw new HostException("cannot receive " + what + ": " + Libc.words(e), e);
        }
    }

    /** Waits until a socket is readable or the timeout expires. */
    public static void await(List<RawSocket> sockets, long millis) throws HostException {
        ByteBuffer fds = ByteBuffer.allocate(8 * sockets.size()).order(ByteOrder.nativeOrder());
        for (RawSocket socket : sockets) {
            fds.putInt(socket.fd).putShort(Libc.POLLIN).putShort((short) 0);
        }
        try {
            Libc.poll(fds.array(), new NativeLong(sockets.size()), (int) Math.max(0, millis));
        } catch (LastErrorException e) {
            if (e.getErrorCode() != Libc.EINTR) {
                throw new HostException("cannot wait for packets: " + Libc.words(e), e);
            }
        }
    }

    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            CLOSER.execute(() -> Libc.close(fd));
        }
    }

    private static String name(int type) {
        return switch (type) {
            case ETH_P_IP -> "IPv4";
            case ETH_P_ARP -> "ARP";
            case ETH_P_IPV6 -> "IPv6";
            default -> "Ethernet";
        };
    }

    private static byte[] linkLayer(int index, int type) {
        ByteBuffer address = ByteBuffer.allocate(20).order(ByteOrder.nativeOrder());
        address.putShort((short) Libc.AF_PACKET)
                .put((byte) (type >> 8))
                .put((byte) type)
                .putInt(index);
        return address.array();
    }

    private static byte[] allMulticast(int index) {
        return ByteBuffer.allocate(16)
                .order(ByteOrder.nativeOrder())
                .putInt(index)
                .putShort((short) 2)
                .array();
    }

    /** Attaches a classic BPF filter, so that unrelated traffic does not wake the reader. */
    private static void filter(int socket, int[][] program) {
        Memory code = new Memory(8L * program.length);
        for (int i = 0; i < program.length; i++) {
            code.setShort(8L * i, (short) program[i][0]);
            code.setByte(8L * i + 2, (byte) program[i][1]);
            code.setByte(8L * i + 3, (byte) program[i][2]);
            code.setInt(8L * i + 4, program[i][3]);
        }
        Memory header = new Memory(2L * Native.POINTER_SIZE);
        header.clear();
        header.setShort(0, (short) program.length);
        header.setPointer(Native.POINTER_SIZE, code);
        Libc.setsockopt(socket, Libc.SOL_SOCKET, Libc.SO_ATTACH_FILTER, header, 2 * Native.POINTER_SIZE);
        code.close();
        header.close();
    }
}
