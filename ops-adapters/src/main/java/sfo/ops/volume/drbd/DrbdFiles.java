package sfo.ops.volume.drbd;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.config.load.Settings;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/**
 * The files of managed DRBD resources. The resource file is in a directory that a reboot empties, and DRBD's configuration
 * directory only includes it. So drbdadm knows the resource while the agent runs, but nothing can start it at boot.
 *
 * @param addresses the mirror address of each appliance
 * @param resyncLimit in bytes per second; 0 for no limit
 * @param data holds the secrets
 * @param etc DRBD's configuration directory
 * @param run holds the resource files
 */
public record DrbdFiles(String self, Map<String, String> addresses, long resyncLimit, Path data, Path etc, Path run) {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final String SECRET = "[0-9a-f]{48}";
    /** The largest rate that DRBD accepts, in KiB/s. */
    private static final long MAX_RATE = 4 << 20;

    public static DrbdFiles of(Settings settings) {
        Map<String, String> addresses = new HashMap<>();
        settings.peers().forEach(peer -> addresses.put(peer.appliance(), peer.mirrorAddress()));
        addresses.put(settings.appliance(), settings.mirrorAddress());
        return new DrbdFiles(
                settings.appliance(),
                addresses,
                settings.resyncLimit(),
                settings.data().resolve("drbd"),
                Path.of("/etc/drbd.d"),
                settings.run().resolve("drbd").toAbsolutePath());
    }

    Path stub(Volume volume) {
        return etc.resolve(DrbdVolume.resource(volume) + ".res");
    }

    private Path resourceFile(Volume volume) {
        return run.resolve(DrbdVolume.resource(volume) + ".res");
    }

    private Path secretFile(String group, Volume volume) {
        return data.resolve(group)
                .resolve(
                        volume.name() + "." + volume.managedDrbd().orElseThrow().id() + ".secret");
    }

    /** A pattern, because drbdadm fails on a plain name that does not exist. */
    private String stubText(Volume volume) {
        return "# Written by simple-failover. The agent creates the included file after each boot.\ninclude \""
                + run.resolve(DrbdVolume.resource(volume)) + ".re[s]\";\n";
    }

    boolean owns(Volume volume) throws HostException {
        return read(stub(volume)).equals(Optional.of(stubText(volume)));
    }

    void requireNotForeign(Volume volume) throws HostException {
        if (Files.exists(stub(volume), LinkOption.NOFOLLOW_LINKS) && !owns(volume)) {
            throw new HostException(
                    stub(volume) + " was not written by this agent; move it away or choose another volume name");
        }
    }

    ManagedDrbd.Secret secret(String group, Volume volume) throws HostException {
        return read(secretFile(group, volume))
                .filter(text -> text.matches(SECRET))
                .map(ManagedDrbd.Secret::new)
                .orElseThrow(() -> new HostException("the DRBD secret " + secretFile(group, volume)
                        + " is missing or damaged; copy the file from the other member"));
    }

    void generateSecret(String group, Volume volume) throws HostException {
        if (!Files.exists(secretFile(group, volume))) {
            byte[] bytes = new byte[24];
            RANDOM.nextBytes(bytes);
            storeSecret(group, volume, new ManagedDrbd.Secret(HexFormat.of().formatHex(bytes)));
        }
    }

    void storeSecret(String group, Volume volume, ManagedDrbd.Secret secret) throws HostException {
        if (!secret.value().matches(SECRET)) {
            throw new HostException("the DRBD secret of volume " + volume.name() + " is malformed");
        }
        write(secretFile(group, volume), secret.value());
    }

    /** Writes the files that are missing or outdated. Does nothing for a volume that is not managed on this appliance. */
    void publish(String group, Volume volume) throws HostException {
        if (volume.managedDrbd()
                .filter(managed -> managed.devices().containsKey(self))
                .isPresent()) {
            requireNotForeign(volume);
            String host =
                    read(Path.of("/proc/sys/kernel/hostname")).orElse(self).strip();
            write(resourceFile(volume), text(volume, host, secret(group, volume)));
            write(stub(volume), stubText(volume));
        }
    }

    /** drbdadm finds its own section by {@code uname -n}. The other section's name only has to differ. */
    String text(Volume volume, String host, ManagedDrbd.Secret secret) throws HostException {
        ManagedDrbd managed = volume.managedDrbd().orElseThrow();
        StringBuilder hosts = new StringBuilder();
        for (Map.Entry<String, String> device : new TreeMap<>(managed.devices()).entrySet()) {
            String member = device.getKey();
            String name = member.equals(self) ? host : member.equalsIgnoreCase(host) ? member + ".peer" : member;
            hosts.append(String.format(
                    Locale.ROOT,
                    """
              on "%s" {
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
                    address(member),
                    volume.port(),
                    managed.minor(),
                    device.getValue(),
                    (volume.bytes() + 4095) / 4096 * 4));
        }
        long rate = resyncLimit == 0 ? MAX_RATE : Math.max(250, Math.min(MAX_RATE, resyncLimit >> 10));
        return String.format(
                Locale.ROOT,
                """
            # Written by simple-failover. Changes are overwritten.
            resource "%s" {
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
                after-sb-2pri disconnect;
              }
              disk {
                al-extents 6007;
                c-plan-ahead 10;
                c-fill-target 2M;
                resync-rate %dk;
                c-min-rate %dk;
                c-max-rate %dk;
              }
            %s}
            """,
                DrbdVolume.resource(volume),
                secret.value(),
                Math.min(rate, 100 << 10),
                Math.min(rate, 20 << 10),
                rate,
                hosts);
    }

    private String address(String member) throws HostException {
        String configured = addresses.get(member);
        if (configured == null) {
            throw new HostException(member + " is not in sfo.peers on " + self);
        }
        try {
            InetAddress address = InetAddress.getByName(configured);
            return address instanceof Inet6Address
                    ? "ipv6 [" + address.getHostAddress() + "]"
                    : address.getHostAddress();
        } catch (UnknownHostException e) {
            throw new HostException("cannot resolve " + configured + ", the mirror address of " + member, e);
        }
    }

    void unpublish(Volume volume) throws HostException {
        if (owns(volume)) {
            delete(stub(volume));
        }
        delete(resourceFile(volume));
    }

    void forgetSecret(String group, Volume volume) throws HostException {
        delete(secretFile(group, volume));
    }

    static Optional<String> read(Path file) throws HostException {
        try {
            return Optional.of(Files.readString(file, StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException absent) {
            return Optional.empty();
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    private static void write(Path file, String text) throws HostException {
        if (read(file).equals(Optional.of(text))) {
            return;
        }
        try {
            // Durable writes to this name first, and keeps its mode.
            Path temporary = file.resolveSibling(file.getFileName() + ".new");
            Files.createDirectories(file.resolveSibling(""));
            Files.deleteIfExists(temporary);
            Files.createFile(
                    temporary, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            Durable.write(file, text.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new HostException("cannot write " + file + ": " + e.getMessage(), e);
        }
    }

    private static void delete(Path file) throws HostException {
        try {
            Durable.delete(file);
        } catch (IOException e) {
            throw new HostException("cannot remove " + file + ": " + e.getMessage(), e);
        }
    }
}
