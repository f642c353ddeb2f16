package sfo.it.simulate.qemu;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Job;
import sfo.protocol.model.Timings;

/** The model of a core daemon: its export, its connection, its mirror job and its bitmaps. It works without an agent. */
final class Daemon {
    private final Machine machine;
    private final Map<String, Long> bitmaps = new LinkedHashMap<>();

    /** The export for a primary; empty if there is none. */
    String export = "";

    boolean servesClients;
    boolean connected;
    Job job = Job.NONE;

    /** The peer's export to which this daemon mirrors; empty if there is none. */
    private String remote = "";

    private boolean waitsForever;

    /** What the job has yet to copy in the background. */
    private long unsent;

    /** The client's write that waits for the replica. */
    private long waiting;

    private Instant waitingSince = Instant.EPOCH;

    Daemon(Machine machine) {
        this.machine = machine;
    }

    void write(long block) {
        machine.disk |= block;
        bitmaps.replaceAll((name, dirty) -> dirty | block);
        if (job.runs() && machine.pair.setup != Setup.ASYNCHRONOUS) {
            waiting = block;
            waitingSince = machine.pair.now();
            deliver();
        } else {
            unsent |= block;
            machine.pair.ledger.onAcknowledged(block, machine);
        }
    }

    boolean isWriteWaiting() {
        return waiting != 0;
    }

    /** Completes the waiting write if possible. A job that fails or is cancelled lets it succeed without the replica. */
    private void deliver() {
        if (waiting != 0 && (!job.runs() || sendOrFail(waiting) || job == Job.FAILED)) {
            machine.pair.ledger.onAcknowledged(waiting, machine);
            waiting = 0;
        }
    }

    /** Lets time pass. */
    void work() {
        deliver();
        if (job.runs() && unsent == 0) {
            job = Job.READY;
        } else if (job.runs() && sendOrFail(unsent)) {
            unsent = 0;
            job = Job.READY;
        }
    }

    private boolean sendOrFail(long blocks) {
        if (send(blocks)) {
            return true;
        }
        boolean timedOut = !waitsForever && !machine.pair.now().isBefore(waitingSince.plus(Timings.WRITE_HOLD));
        if (connected || timedOut) {
            job = Job.FAILED;
        }
        return false;
    }

    /** Copies blocks to the replica. A broken connection is restored only when there is a request to send. */
    boolean send(long blocks) {
        Machine peer = machine.peer();
        if (!reconnect() || machine.diskFails || peer.diskFails) {
            return false;
        }
        peer.receive(blocks, machine.disk);
        return true;
    }

    private boolean reconnect() {
        Daemon other = machine.peer().daemon;
        if (!connected && machine.pair.linkWorks && other != null && !remote.isEmpty() && other.export.equals(remote)) {
            connected = true;
            other.connected = true;
        }
        return connected;
    }

    void connect(String export, boolean forever) throws Refused {
        disconnect();
        remote = export;
        waitsForever = forever;
        if (!reconnect()) {
            remote = "";
            throw new Refused("cannot connect");
        }
    }

    void disconnect() {
        remote = "";
        breakConnection();
    }

    void closeExport() {
        export = "";
        breakConnection();
    }

    void breakConnection() {
        Daemon other = machine.peer().daemon;
        if (connected && other != null) {
            connected = false;
            other.connected = false;
            waitingSince = machine.pair.now();
            other.waitingSince = waitingSince;
            machine.engine.onLinkAlive();
            machine.peer().engine.onLinkAlive();
        }
    }

    void startJob(boolean everything) {
        job = everything ? Job.COPYING : Job.READY;
        unsent = everything ? -1 : 0;
    }

    void cancelJob() {
        job = Job.NONE;
        deliver();
    }

    /** Ends the job after it has delivered and flushed every write. */
    void drainJob() throws Refused {
        boolean delivered = job.runs() && send(unsent | waiting);
        cancelJob();
        if (!delivered) {
            throw new Refused("the mirror failed before its last write was delivered");
        }
        machine.peer().flush();
    }

    Bitmaps bitmaps() {
        Map<String, Long> counts = new LinkedHashMap<>(bitmaps);
        counts.replaceAll((name, dirty) -> (long) Long.bitCount(dirty));
        return new Bitmaps(counts);
    }

    /** QEMU refuses a name that is in use, and any command on a missing bitmap. The rules must never cause either. */
    void addBitmap(String name, long dirty) {
        if (bitmaps.put(name, dirty) != null) {
            throw new AssertionError("bitmap " + name + " already exists");
        }
    }

    long bitmap(String name) {
        Long dirty = bitmaps.get(name);
        if (dirty == null) {
            throw new AssertionError("there is no bitmap " + name);
        }
        return dirty;
    }

    /** Returns the blocks that the bitmap marked. */
    long dropBitmap(String name) {
        long dirty = bitmap(name);
        bitmaps.remove(name);
        return dirty;
    }
}
