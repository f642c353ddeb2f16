package sfo.ops.volume.drbd.commands;

import java.time.Duration;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdUsage;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.kernel.WireGuardDevice;
import sfo.ops.volume.drbd.kernel.WireGuardDevice.End;
import sfo.ops.volume.drbd.kernel.WireGuardDevice.Peer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * Keeps an encrypted volume's tunnel pointed at its peer, and diagnoses the tunnel when it fails. The agents repeat
 * their exchange of public keys for as long as DRBD is disconnected.
 */
public final class DrbdTunnel {
    /** How long a connection attempt lasts. This is long enough for WireGuard to retry a lost handshake twice. */
    private static final Duration ATTEMPT = Duration.ofSeconds(15);

    private record Attempt(String ownKey, Peer peer, long startedAt, long receivedBefore) {}

    private final Exec exec;
    private final DrbdFiles files;
    private final String group;
    private final Drbdadm drbdadm;
    private final DrbdLink link;
    private Optional<Attempt> attempt = Optional.empty();
    private Optional<Reason> fault = Optional.empty();
    private long exchangedAt = System.nanoTime();

    public DrbdTunnel(Exec exec, DrbdFiles files, String group, Drbdadm drbdadm, DrbdLink link) {
        this.exec = exec;
        this.files = files;
        this.group = group;
        this.drbdadm = drbdadm;
        this.link = link;
    }

    private WireGuardDevice device(Volume volume) {
        return new WireGuardDevice(exec, volume.port());
    }

    /** Throws if the volume is encrypted, and this appliance could not set up its tunnel. */
    public void requirePossible(Volume volume) throws HostException {
        if (volume.hasTunnel()) {
            requireInstalled(volume);
            if (!device(volume).exists() && DrbdUsage.udpPorts().contains(volume.port())) {
                throw new HostException("UDP port " + volume.port() + " is already in use");
            }
        }
    }

    private void requireInstalled(Volume volume) throws HostException {
        Optional<Reason> missing = missing(volume);
        if (missing.isPresent()) {
            throw new HostException(missing.get().text() + "; " + missing.get().mend());
        }
    }

    private Optional<Reason> missing(Volume volume) {
        String self = files.self();
        return WireGuardDevice.lacks().stream()
                .findFirst()
                .map(lack -> ReasonCode.TUNNEL_DOWN.warns(
                        self + " lacks " + lack.what() + ", which encrypts the link of volume " + volume.name(),
                        "on " + self + ": " + lack.mend()));
    }

    /** What this appliance must install before it can encrypt, and how. */
    public static Optional<String> lack() {
        return WireGuardDevice.lacks().stream()
                .map(lack -> lack.what() + " (" + lack.mend() + ")")
                .reduce((first, second) -> first + " and " + second);
    }

    public String publicKey(Volume volume, Call call) throws HostException {
        requireInstalled(volume);
        return device(volume).create(call);
    }

    /** Makes {@code member}, identified by {@code publicKey}, the tunnel's only peer. Returns the local public key. */
    String exchange(Volume volume, String member, String publicKey, Call call) throws HostException {
        forgetIfAbandoned();
        exchangedAt = System.nanoTime();

        String ownKey = publicKey(volume, call);
        if (ownKey.equals(publicKey)) {
            throw new HostException(member + " sent the tunnel key of " + files.self() + " instead of its own");
        }
        Peer peer = new Peer(publicKey, files.mirrorAddress(member), End.of(member, files.self()));
        Optional<Attempt> same = attempt.filter(
                last -> last.ownKey().equals(ownKey) && last.peer().equals(peer));
        if (same.isPresent() && exchangedAt - same.get().startedAt() < ATTEMPT.toNanos()) {
            return ownKey;
        }
        fault = same.isPresent() ? Optional.of(diagnose(volume, member, same.get(), call)) : Optional.empty();
        attempt = Optional.empty();
        link.publish(volume);
        try {
            device(volume).connect(files.mirrorAddress(files.self()), peer, call);
        } catch (HostException e) {
            String text = files.self() + " cannot open " + describe(volume) + ": " + e.getMessage();
            fault = Optional.of(ReasonCode.TUNNEL_DOWN.warns(
                    text,
                    "if another program has the port, stop it; to find it, run: ss -ulpn sport = " + volume.port()));
            throw new HostException(text, e);
        }
        attempt = Optional.of(
                new Attempt(ownKey, peer, System.nanoTime(), device(volume).receivedBytes(call)));
        return ownKey;
    }

    private Reason diagnose(Volume volume, String member, Attempt failed, Call call) throws HostException {
        WireGuardDevice device = device(volume);
        return device.receivedBytes(call) > failed.receivedBefore()
                ? ReasonCode.TUNNEL_DOWN.warns(
                        member + " answers on " + describe(volume) + ", but DRBD does not connect through it",
                        "allow traffic on the interface " + device.name()
                                + " in both members' firewalls, and see dmesg")
                : ReasonCode.TUNNEL_DOWN.warns(
                        member + " does not answer on " + describe(volume),
                        "check the network between the mirror addresses, and allow UDP port " + volume.port()
                                + " in both directions");
    }

    private static String describe(Volume volume) {
        return "the tunnel of volume " + volume.name() + " (UDP port " + volume.port() + ")";
    }

    /**
     * Ends the attempt if DRBD has connected, or the key exchanges have stopped. In that case the peer is down or mirroring is
     * disabled, and neither is a fault of the tunnel.
     */
    private void forgetIfAbandoned() {
        if (drbdadm.wasConnectedSince(exchangedAt) || System.nanoTime() - exchangedAt > ATTEMPT.toNanos()) {
            endAttempt();
        }
    }

    private void endAttempt() {
        attempt = Optional.empty();
        fault = Optional.empty();
    }

    /** Why the last attempt has failed. */
    public Optional<Reason> fault() {
        forgetIfAbandoned();
        return fault;
    }

    public Optional<Reason> finding(Volume volume) {
        if (volume.hasTunnel()) {
            return missing(volume).or(this::fault);
        }
        if (!files.isManaged(volume) || !files.encrypts()) {
            return Optional.empty();
        }
        String name = group + "/" + volume.name();
        String self = files.self();
        return Optional.of(ReasonCode.DRBD_UNENCRYPTED.warns(
                "volume " + name + " is mirrored without encryption",
                lack().map(lack -> self + " needs " + lack + "; then ").orElse("") + "allow UDP port " + volume.port()
                        + " between the members, and run: sfo volume encrypt " + name));
    }

    void remove(Volume volume, Call call) throws HostException {
        if (volume.hasTunnel()) {
            endAttempt();
            device(volume).remove(call);
        }
    }
}
