package sfo.ops.volume.drbd.kernel;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import sfo.config.load.Settings;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.kernel.WireGuardDevice.End;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.state.StateFiles;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/**
 * The files of managed DRBD resources. The resource file is in a directory that a reboot empties, and DRBD's
 * configuration directory has only a stub that includes the file. So drbdadm knows the resource while the agent runs,
 * but nothing can start it at boot.
 *
 * @param addresses the mirror address of each appliance, including those that have joined since the start
 * @param resyncLimit in bytes per second; 0 for no limit
 * @param encrypts whether resources should be encrypted
 * @param data holds the secrets
 * @param etc DRBD's configuration directory
 * @param run holds the resource files
 * @param driver the file in which the kernel module states its version
 */
public record DrbdFiles(
        String self,
        Supplier<Map<String, String>> addresses,
        long resyncLimit,
        boolean encrypts,
        Path data,
        Path etc,
        Path run,
        Path driver) {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final String SECRET = "[0-9a-f]{48}";
    /** The largest rate that DRBD accepts, in KiB/s. */
    private static final long MAX_RATE = 4 << 20;

    private static final Pattern PEER = Pattern.compile("(?m)^# Peer: (\\S+)$");

    /**
     * What a resource file says besides the volume's definition.
     *
     * @param peer the member to connect to; if empty, the peer in the existing file, or else the first other member
     * @param layer the device that DRBD uses instead of the disk
     * @param holds whether a primary freezes when it loses its replica
     * @param nodeId empty on DRBD 8.4
     */
    public record Local(Optional<String> peer, Optional<Path> layer, boolean holds, Optional<Integer> nodeId) {}

    public static DrbdFiles of(Settings settings) {
        return new DrbdFiles(
                settings.appliance(),
                () -> {
                    Map<String, String> addresses = new HashMap<>();
                    settings.peers().forEach(peer -> addresses.put(peer.appliance(), peer.mirrorAddress()));
                    addresses.put(settings.appliance(), settings.mirrorAddress());
                    return addresses;
                },
                settings.resyncLimit(),
                settings.encryptDrbd(),
                settings.data().resolve("drbd"),
                Path.of("/etc/drbd.d"),
                settings.run().resolve("drbd").toAbsolutePath(),
                Path.of("/proc/drbd"));
    }

    public Path stub(Volume volume) {
        return etc.resolve(Drbdadm.resource(volume) + ".res");
    }

    private Path resourceFile(Volume volume) {
        return run.resolve(Drbdadm.resource(volume) + ".res");
    }

    /** The script that the kernel runs when the disk fails. */
    public Path handlerFile(Volume volume) {
        return run.resolve(Drbdadm.resource(volume) + ".on-io-error");
    }

    /** Names the connection on which both disks were last seen up to date. */
    public Path linkFile(Volume volume) {
        return run.resolve(Drbdadm.resource(volume) + ".link");
    }

    private Path secretFile(String group, Volume volume) {
        return data.resolve(group)
                .resolve(
                        volume.name() + "." + volume.managedDrbd().orElseThrow().id() + ".secret");
    }

    /** Includes the resource file by a glob pattern, because drbdadm fails if a literal file name does not exist. */
    private String stubText(Volume volume) {
        return "# Written by simple-failover. The agent creates the included file after each boot.\ninclude \""
                + run.resolve(Drbdadm.resource(volume)) + ".re[s]\";\n";
    }

    public boolean owns(Volume volume) throws HostException {
        return StateFiles.read(stub(volume)).equals(Optional.of(stubText(volume)));
    }

    public void requireNotForeign(Volume volume) throws HostException {
        if (Files.exists(stub(volume), LinkOption.NOFOLLOW_LINKS) && !owns(volume)) {
            throw new HostException(
                    stub(volume) + " was not written by this agent; move it away or choose another volume name");
        }
    }

    public ManagedDrbd.Secret secret(String group, Volume volume) throws HostException {
        return StateFiles.read(secretFile(group, volume))
                .filter(text -> text.matches(SECRET))
                .map(ManagedDrbd.Secret::new)
                .orElseThrow(() -> new HostException("the DRBD secret " + secretFile(group, volume)
                        + " is missing or damaged; copy the file from the other member"));
    }

    public void generateSecret(String group, Volume volume) throws HostException {
        if (!Files.exists(secretFile(group, volume))) {
            byte[] bytes = new byte[24];
            RANDOM.nextBytes(bytes);
            storeSecret(group, volume, new ManagedDrbd.Secret(HexFormat.of().formatHex(bytes)));
        }
    }

    public void storeSecret(String group, Volume volume, ManagedDrbd.Secret secret) throws HostException {
        if (!secret.value().matches(SECRET)) {
            throw new HostException("the DRBD secret of volume " + volume.name() + " is malformed");
        }
        StateFiles.write(secretFile(group, volume), secret.value());
    }

    /** Writes the files that are missing or outdated. Does nothing for a volume that is not managed on this appliance. */
    public void publish(String group, Volume volume, Local local) throws HostException {
        if (isManaged(volume)) {
            requireNotForeign(volume);
            String host = StateFiles.read(Path.of("/proc/sys/kernel/hostname"))
                    .orElse(self)
                    .strip();
            StateFiles.write(resourceFile(volume), text(volume, host, secret(group, volume), local));
            StateFiles.write(stub(volume), stubText(volume));
        }
    }

    /** Whether the volume is managed, and has a disk on this appliance. */
    public boolean isManaged(Volume volume) {
        return volume.managedDrbd().filter(it -> it.devices().containsKey(self)).isPresent();
    }

    public boolean isPeer(Volume volume, String member) {
        return peers(volume).contains(member);
    }

    /** The member that has this mirror address. */
    public String memberAt(Volume volume, String address) throws HostException {
        List<String> peers = peers(volume);
        return peers.stream()
                .filter(member ->
                        peers.size() == 1 || address.equals(addresses.get().get(member)))
                .findFirst()
                .orElseThrow(() ->
                        new HostException("no member has the mirror address " + address + " in sfo.peers on " + self));
    }

    private List<String> peers(Volume volume) {
        return volume.managedDrbd().orElseThrow().devices().keySet().stream()
                .filter(member -> !member.equals(self))
                .sorted()
                .toList();
    }

    /** The peer that the resource file names. */
    public Optional<String> publishedPeer(Volume volume) throws HostException {
        return StateFiles.read(resourceFile(volume))
                .map(PEER::matcher)
                .filter(Matcher::find)
                .map(match -> match.group(1));
    }

    /** Whether the resource file names the tunnel's addresses; empty if there is no file. */
    public Optional<Boolean> publishesTunnel(Volume volume) throws HostException {
        return StateFiles.read(resourceFile(volume))
                .map(text -> text.contains("address " + End.FIRST.address(volume.port()) + ":"));
    }

    /** Whether the host has DRBD 9, which moved the fencing option from the disk to the connection. */
    public boolean isVersion9() throws HostException {
        return StateFiles.read(driver).orElse("").startsWith("version: 9");
    }

    /** Whether {@code suspend-io} freezes the file system by default. */
    public boolean freezesAtSuspension() throws HostException {
        return StateFiles.read(driver).orElse("").matches("(?s)version: 9\\.([3-9]|\\d\\d).*");
    }

    /**
     * Derives a secret for each pair of members, so that a former standby cannot connect in place of the current one.
     */
    private String secretOfPair(Volume volume, ManagedDrbd.Secret secret, Set<String> pair) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret.value().getBytes(StandardCharsets.US_ASCII), mac.getAlgorithm()));
            byte[] derived = mac.doFinal(String.join(" ", pair).getBytes(StandardCharsets.UTF_8));
            return DrbdFacts.hasSpares(volume) ? HexFormat.of().formatHex(derived, 0, 24) : secret.value();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has HmacSHA256", e);
        }
    }

    /**
     * Renders the resource file. The local host's section must be named after {@code uname -n}, which is how drbdadm
     * finds it. The peer's section can have any other name.
     */
    public String text(Volume volume, String host, ManagedDrbd.Secret secret, Local local) throws HostException {
        ManagedDrbd managed = volume.managedDrbd().orElseThrow();
        String peer = Stream.of(local.peer().stream(), publishedPeer(volume).stream(), peers(volume).stream())
                .flatMap(candidates -> candidates)
                .filter(member -> isPeer(volume, member))
                .findFirst()
                .orElseThrow(() -> new HostException("volume " + volume.name() + " has no disk on another member"));
        Set<String> pair = new TreeSet<>(List.of(self, peer));
        StringBuilder hosts = new StringBuilder();
        for (String member : pair) {
            boolean here = member.equals(self);
            String name = here ? host : member.equalsIgnoreCase(host) ? member + ".peer" : member;
            Optional<String> nodeId = local.nodeId().map(id -> "\n    node-id " + (here ? id : 1 - id) + ";");
            End end = End.of(member, here ? peer : self);
            hosts.append(String.format(
                    Locale.ROOT,
                    """
              on "%s" {%s
                address %s:%d;
                volume 0 {
                  device minor %d;
                  disk "%s";
                  disk { size %dk; }
                  meta-disk internal;
                }
              }
            """,
                    name,
                    nodeId.orElse(""),
                    volume.hasTunnel() ? end.address(volume.port()) : address(member),
                    volume.port(),
                    managed.minor(),
                    here && local.layer().isPresent()
                            ? local.layer().get()
                            : managed.devices().get(member),
                    ManagedDrbd.deviceBytes(volume.bytes()) >> 10));
        }
        long rate = resyncLimit == 0 ? MAX_RATE : Math.max(250, Math.min(MAX_RATE, resyncLimit >> 10));
        String fencing = "fencing " + (local.holds() ? "resource-and-stonith" : "dont-care") + ";";
        boolean version9 = isVersion9();
        // Override the host's common section, whose fence-peer handler might let a frozen primary continue, and which
        // might turn flushes off.
        return String.format(
                Locale.ROOT,
                """
            # Written by simple-failover. Changes are overwritten.
            # Peer: %s
            resource "%s" {
              options {%s on-no-data-accessible suspend-io; }
              handlers {
                fence-peer "exit 1";
                local-io-error "/bin/sh '%s'";
              }
              net {
                protocol C;
                cram-hmac-alg sha256;
                shared-secret "%s";
                ping-int 1;
                ping-timeout 20;
                connect-int 2;
                timeout 50;
                ko-count 3;
                max-buffers 8000;
                after-sb-0pri disconnect;
                after-sb-1pri disconnect;
                after-sb-2pri disconnect;%s
              }
              disk {
                on-io-error call-local-io-error;%s
                disk-flushes yes;
                md-flushes yes;
                al-extents 6007;
                c-plan-ahead 10;
                c-fill-target 2M;
                resync-rate %dk;
                c-min-rate %dk;
                c-max-rate %dk;
              }
            %s}
            """,
                peer,
                Drbdadm.resource(volume),
                version9 ? " auto-promote no;" : "",
                handlerFile(volume),
                secretOfPair(volume, secret, pair),
                version9 ? "\n    " + fencing : "",
                version9 ? "" : "\n    " + fencing,
                Math.min(rate, 100 << 10),
                Math.min(rate, 20 << 10),
                rate,
                hosts);
    }

    private String address(String member) throws HostException {
        InetAddress address = mirrorAddress(member);
        return address instanceof Inet6Address ? "ipv6 [" + address.getHostAddress() + "]" : address.getHostAddress();
    }

    public InetAddress mirrorAddress(String member) throws HostException {
        String configured = addresses.get().get(member);
        if (configured == null) {
            throw new HostException(member + " is not in sfo.peers on " + self);
        }
        try {
            return InetAddress.getByName(configured);
        } catch (UnknownHostException e) {
            throw new HostException("cannot resolve " + configured + ", the mirror address of " + member, e);
        }
    }

    public void unpublish(Volume volume) throws HostException {
        if (owns(volume)) {
            StateFiles.delete(stub(volume));
        }
        StateFiles.delete(resourceFile(volume));
        StateFiles.delete(handlerFile(volume));
        StateFiles.delete(linkFile(volume));
    }

    public void forgetSecret(String group, Volume volume) throws HostException {
        StateFiles.delete(secretFile(group, volume));
    }
}
