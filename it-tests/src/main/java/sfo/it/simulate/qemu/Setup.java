package sfo.it.simulate.qemu;

import java.util.Map;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;

/** The configurations in which the mirror behaves differently. */
enum Setup {
    TIMING(Mode.SYNCHRONOUS, LinkLoss.SOLO),
    VOTE(Mode.SYNCHRONOUS, LinkLoss.SOLO),
    BLOCK(Mode.SYNCHRONOUS, LinkLoss.BLOCK),
    ASYNCHRONOUS(Mode.ASYNCHRONOUS, LinkLoss.SOLO);

    private final Mode mode;
    private final LinkLoss onLinkLoss;

    Setup(Mode mode, LinkLoss onLinkLoss) {
        this.mode = mode;
        this.onLinkLoss = onLinkLoss;
    }

    Volume volume() {
        return new Volume("v1", 64L << 20, Volume.FileSystem.EXT4, mode, onLinkLoss, 7800, Map.of());
    }
}
