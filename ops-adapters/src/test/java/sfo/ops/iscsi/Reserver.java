package sfo.ops.iscsi;

import static org.assertj.core.api.Assertions.assertThat;

import sfo.ops.api.HostException;
import sfo.ops.share.ServerHost;

/** An initiator that takes a persistent reservation, without asking for it to survive a power loss. */
record Reserver(ServerHost host, String name, String target) {
    static final int WRITE_EXCLUSIVE = 1;
    static final int EXCLUSIVE_ACCESS = 3;

    private static final int REGISTER = 0;
    private static final int RESERVE = 1;
    private static final int RELEASE = 2;
    private static final long KEY = 0xabc;

    void reserve(int type) throws HostException {
        try (Initiator session = new Initiator(host, name, target)) {
            assertThat(session.reserveOut(REGISTER, 0, 0, KEY)).isZero();
            assertThat(session.reserveOut(RESERVE, type, KEY, 0)).isZero();
        }
    }

    void release(int type) throws HostException {
        try (Initiator session = new Initiator(host, name, target)) {
            assertThat(session.reserveOut(RELEASE, type, KEY, 0)).isZero();
        }
    }
}
