package sfo.agent.control;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.rules.DiscoveryRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.Volume;

@Command(
        name = "create",
        description = {
            "Make a mirrored volume that travels with a group, with a file system on it.",
            "Type it where the group is served. Asks for what is missing.",
            "With a pattern and no volume's name: make volumes of all that is found and matches, or of none. The group remembers"
                    + " the pattern, and sfo check names what matches it later."
        },
        footer = {
            "",
            "Examples:",
            "  sfo cdp create g1/tank --size 100G",
            "  sfo cdp create g1/tank --size 2T --fs xfs --backing a=/dev/sdb --backing b=/dev/sdc",
            "  sfo cdp create g1/pool --size 1T --fs zfs --backing a=/dev/sdd --backing b=/dev/sdd",
            "  sfo cdp create g1/db --drbd r0 --size 500G",
            "  sfo cdp create g1/vm --shared /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 --size 4T",
            "  sfo cdp create g1/vm --iscsi 10.78.0.9,iqn.2026-01.com.example:vm --size 4T",
            "  sfo cdp create g1/home --btrfs /srv/pool/home",
            "  sfo cdp create g1/home --zfs tank/home",
            "  sfo cdp create g1 --drbd 'web-*' --dry-run",
            "  sfo cdp create g1 --btrfs '/srv/pool/*'",
            "  sfo cdp create g1/scratch --size 10G --mode async --on-link-loss solo"
        })
final class CdpCreate extends Verb {
    /** With a number as udev writes it into names: one from 256 on looks otherwise. */
    private static final Pattern LUN = Pattern.compile(
            "(\\d{1,3}(?:\\.\\d{1,3}){3})(:\\d{1,5})?,((?:iqn|eui|naa)\\.[^,/\\s]+)(?:,(\\d|\\d\\d|1\\d\\d))?");

    private static final Pattern SIZE = Pattern.compile("(\\d{1,12})([KMGTP]?)(i?B)?", Pattern.CASE_INSENSITIVE);

    @Parameters(
            arity = "0..1",
            paramLabel = "GROUP/VOLUME",
            description = "The group, and the volume's new name; the group alone for all that a pattern matches.")
    @Nullable
    String name;

    @Option(
            names = "--size",
            paramLabel = "SIZE",
            description = "In bytes, or with K, M, G, T (of 1024); at least 16M.")
    @Nullable
    String size;

    @Option(
            names = "--fs",
            paramLabel = "ext4|xfs|btrfs|zfs",
            description = "The file system; by default ext4. zfs: a pool named GROUP.VOLUME, by the host's own ZFS.")
    String fs = "ext4";

    @Option(
            names = "--mode",
            paramLabel = "sync|async",
            description =
                    "sync (default): a flush is acknowledged when it is durable on both sides. async: when it is on"
                            + " the primary; the replica is not crash-consistent, and a failover needs --accept-loss.")
    String mode = "sync";

    @Option(
            names = "--on-link-loss",
            paramLabel = "solo|block",
            description = "When the link breaks. solo (default): the primary goes on and records since when. block:"
                    + " writes wait.")
    String onLinkLoss = "solo";

    @Option(
            names = "--backing",
            paramLabel = "APPLIANCE=PATH",
            description =
                    "The block device or file below it on a member; by default a file in the agent's data folder.")
    Map<String, String> backing = new LinkedHashMap<>();

    @Option(
            names = "--wipe",
            description =
                    "Erase existing data on the backings. Without it, a backing that is not empty is refused, even with -y.")
    boolean wipe;

    @Option(
            names = "--drbd",
            paramLabel = "RESOURCE",
            description =
                    "An existing DRBD resource, configured on both members, is the volume; a file system that it has"
                            + " is kept. --size: what of it is used, by default all. Or a pattern, quoted: * and ? as in a shell.")
    @Nullable
    String drbd;

    @Option(
            names = "--shared",
            paramLabel = "DEVICE",
            description =
                    "A disk that every member reaches by this name, such as a LUN, is the volume, and is not mirrored; what it has is"
                            + " kept. Where it has persistent reservations (SCSI-3), only who serves it can write to it; else a failover takes a"
                            + " fence device, or --override.")
    @Nullable
    String shared;

    @Option(
            names = "--iscsi",
            paramLabel = "PORTAL,TARGET[,LUN]",
            description =
                    "The same for a disk of an iSCSI target, by default its LUN 0. Whoever serves the volume, or looks whether it could,"
                            + " logs in by open-iscsi, and out afterwards.")
    @Nullable
    String iscsi;

    @Option(
            names = "--btrfs",
            paramLabel = "PATH",
            description =
                    "A subvolume of a btrfs that is mounted at the same place on every member is the volume, with the room of that;"
                            + " no --size. It is made, or has what is there already where the group is served. Or a pattern, quoted."
                            + " What changed is sent as a snapshot, by default each 30 s: a failover loses what came after"
                            + " the last one, and takes --accept-loss.")
    @Nullable
    String btrfs;

    @Option(
            names = "--zfs",
            paramLabel = "DATASET",
            description =
                    "A new dataset of a ZFS pool that every member has by this name is the volume, otherwise as with --btrfs.")
    @Nullable
    String zfs;

    @Option(names = "--dry-run", description = "Only show what a pattern would take along.")
    boolean dryRun;

    @Override
    Answer run() {
        if (name != null && !name.contains("/") && (drbd != null || btrfs != null)) {
            return all(known(Names.name("group", name)));
        }
        if (dryRun) {
            throw new Session.Usage("--dry-run is for a pattern, such as: sfo cdp create g1 --drbd 'web-*' --dry-run");
        }
        String full = name != null ? name : askedName();
        int slash = full.indexOf('/');
        if (slash < 1) {
            throw new Invalid("volume", full, "GROUP/VOLUME, such as g1/tank");
        }
        GroupDefinition group = known(full.substring(0, slash));
        String volume = Names.name("volume", full.substring(slash + 1));
        if (group.volume(volume).isPresent()) {
            throw new Invalid("volume", full, "a name that group " + group.name() + " does not have yet");
        }
        long bytes = btrfs != null || zfs != null
                ? 0
                : size != null ? bytes(size) : ownSize(group).orElseGet(this::askedSize);
        backing.forEach((member, path) -> {
            if (!group.members().contains(member) || !path.startsWith("/")) {
                throw new Invalid(
                        "backing", member + "=" + path, "MEMBER=/absolute/path, the member " + oneOf(group.members()));
            }
        });
        if (drbd != null) {
            below(
                    group,
                    "--drbd",
                    Volume.DRBD,
                    drbd,
                    "[A-Za-z0-9][A-Za-z0-9._-]*",
                    "the name of a DRBD resource, as drbdadm status shows it");
        }
        if (iscsi != null) {
            Matcher lun = LUN.matcher(iscsi);
            if (!lun.matches()) {
                throw new Invalid(
                        "--iscsi", iscsi, "PORTAL,TARGET[,LUN], such as 10.78.0.9,iqn.2026-01.com.example:vm,0");
            }
            String port = lun.group(2) == null ? ":3260" : lun.group(2);
            String number = lun.group(4) == null ? "0" : lun.group(4);
            String disk = Volume.LUN + lun.group(1) + port + "-iscsi-" + lun.group(3) + "-lun-" + number;
            below(group, "--iscsi", Volume.SHARED, disk, ".+", "a disk of a target");
        }
        if (shared != null) {
            below(
                    group,
                    "--shared",
                    Volume.SHARED,
                    shared,
                    "/(?!dev/(sd|vd|xvd|nvme|dm-|loop)).+",
                    "a name that is of the same disk on every member, such as one in /dev/disk/by-id");
        }
        if (btrfs != null) {
            bySnapshots(
                    group,
                    "btrfs",
                    Volume.SUBVOLUME,
                    btrfs,
                    "(/[^/]+){2,}",
                    "the path of a new subvolume, such as /srv/pool/home, where /srv/pool is a btrfs on every member");
        }
        if (zfs != null) {
            bySnapshots(
                    group,
                    "zfs",
                    Volume.DATASET,
                    zfs,
                    "(?=.{1,180}$)[A-Za-z][A-Za-z0-9_.:-]*(/(?!\\.{1,2}(/|$))[A-Za-z0-9_.:-]+)+",
                    "the name of a new dataset, such as tank/home, where tank is a ZFS pool on every member: letters,"
                            + " digits and _ . : - in each part, at most 180 in all");
        }
        Requests.NewVolumes request = new Requests.NewVolumes(
                group.name(), List.of(volume(group, volume, bytes, backing)), Optional.empty(), wipe);
        return follow(
                "creation of volume " + volume,
                group.name(),
                news -> operations().createVolumes(request, operator(), news));
    }

    private Requests.NewVolume volume(GroupDefinition group, String volume, long bytes, Map<String, String> below) {
        return new Requests.NewVolume(
                group.name(),
                volume,
                bytes,
                choice("--fs", fs, Volume.FileSystem.class, Map.of()),
                choice(
                        "--mode",
                        mode,
                        Volume.Mode.class,
                        Map.of("sync", Volume.Mode.SYNCHRONOUS, "async", Volume.Mode.ASYNCHRONOUS)),
                choice("--on-link-loss", onLinkLoss, Volume.LinkLoss.class, Map.of()),
                below);
    }

    private List<Views.TravelView> found(GroupDefinition group) {
        return CdpFound.look(this, session().await(operations().status()), group)
                .found();
    }

    /** Of a DRBD resource, as far as it tells. */
    private Optional<Long> ownSize(GroupDefinition group) {
        return drbd == null
                ? Optional.empty()
                : found(group).stream()
                        .map(Views.TravelView::found)
                        .filter(found -> found.name().equals(Volume.DRBD + drbd) && found.bytes() > 0)
                        .map(Views.FoundView::bytes)
                        .findFirst();
    }

    /** Of what is found and matches, each a volume of its own name. */
    private Answer all(GroupDefinition group) {
        String pattern = drbd != null ? Volume.DRBD + drbd : Volume.SUBVOLUME + btrfs;
        if (!DiscoveryRules.isPattern(pattern)) {
            throw new Invalid(
                    "volume", group.name(), "GROUP/VOLUME, such as g1/tank; or a pattern with * or ?, quoted");
        }
        if (size != null
                || isOfOurMirror()
                || (drbd != null && btrfs != null)
                || shared != null
                || iscsi != null
                || zfs != null) {
            throw new Session.Usage("beside a pattern: expected no option but --fs and --dry-run");
        }
        DiscoveryRules.Taken taken = DiscoveryRules.taken(group, pattern, found(group));
        if (!taken.against().isEmpty()) {
            return Answer.refused(
                    "nothing was taken along, since not all can be that " + pattern + " matches", taken.against());
        }
        if (btrfs != null) {
            fs = "btrfs";
            mode = "async";
        }
        List<Requests.NewVolume> volumes = taken.more().stream()
                .map(Views.TravelView::found)
                .map(found -> volume(
                        group,
                        DiscoveryRules.name(found.name()),
                        found.bytes(),
                        group.members().stream().collect(Collectors.toMap(member -> member, member -> found.name()))))
                .toList();
        String count = volumes.size() == 1 ? "1 volume" : volumes.size() + " volumes";
        Views.DiscoveryView view = new Views.DiscoveryView(taken.more(), List.of());
        if (dryRun) {
            return Answer.done(count + " would be made; nothing was done", view).besides(taken.skipped());
        }
        return follow(
                        "creation of " + count,
                        group.name(),
                        news -> operations()
                                .createVolumes(
                                        new Requests.NewVolumes(group.name(), volumes, Optional.of(pattern)),
                                        operator(),
                                        news))
                .besides(taken.skipped());
    }

    @Override
    String render(Object body) {
        return CdpFound.text((Views.DiscoveryView) body, session().console.width());
    }

    /** @param type of file system, also the option's name */
    private void bySnapshots(
            GroupDefinition group, String type, String kind, String what, String form, String expected) {
        if (size != null) {
            throw new Invalid("--size", size, "none with --" + type + ": the volume has the room of its pool");
        }
        below(group, "--" + type, kind, what, form, expected);
        fs = type;
        mode = "async";
    }

    /** On something that there is already, by the same name on each member. */
    private void below(GroupDefinition group, String option, String kind, String what, String form, String expected) {
        if (!what.matches(form)) {
            throw new Invalid(option, what, expected);
        }
        if (isOfOurMirror()) {
            throw new Invalid(
                    option,
                    what,
                    "no --backing, --wipe, --mode or --on-link-loss, which are those of our own mirror, no other such option,"
                            + " and not --fs zfs on btrfs");
        }
        group.members().forEach(member -> backing.put(member, kind + what));
    }

    private boolean isOfOurMirror() {
        return wipe
                || !backing.isEmpty()
                || (btrfs != null && fs.equalsIgnoreCase("zfs"))
                || !mode.equals("sync")
                || !onLinkLoss.equals("solo");
    }

    private String askedName() {
        if (!session().console.canAsk()) {
            throw new Session.Usage("GROUP/VOLUME is missing, such as g1/tank");
        }
        String group = group(null);
        return group + "/" + session().ask("name of the volume", "", n -> Names.name("volume", n));
    }

    private long askedSize() {
        if (!session().console.canAsk()) {
            throw new Session.Usage("--size is missing, such as --size 100G");
        }
        return session().ask("size (100G)", "", CdpCreate::bytes);
    }

    private static <E extends Enum<E>> E choice(String option, String text, Class<E> type, Map<String, E> shorter) {
        String lower = text.toLowerCase(Locale.ROOT);
        E named = shorter.get(lower);
        if (named != null) {
            return named;
        }
        StringBuilder names = new StringBuilder();
        for (E one : type.getEnumConstants()) {
            if (one.name().equalsIgnoreCase(text)) {
                return one;
            }
            names.append(names.length() == 0 ? "" : ", ").append(one.name().toLowerCase(Locale.ROOT));
        }
        throw new Invalid(option, text, "one of " + names);
    }

    /** Of a volume or a disk. */
    static long bytes(String text) {
        return bytes(text, 16L << 20, "at least 16M, such as 512M, 100G or 2T");
    }

    /**
     * {@code 100G}: of 1024.
     *
     * @param expected what is said of one that is less than {@code least}, or no size
     */
    static long bytes(String text, long least, String expected) {
        Matcher matcher = SIZE.matcher(text);
        if (matcher.matches()) {
            String unit = matcher.group(2).toUpperCase(Locale.ROOT);
            int power = unit.isEmpty() ? 0 : "KMGTP".indexOf(unit) + 1;
            try {
                long bytes = Math.multiplyExact(Long.parseLong(matcher.group(1)), 1L << (10 * power));
                if (bytes >= least) {
                    return bytes;
                }
            } catch (ArithmeticException e) {
                throw new Invalid("size", text, "fewer bytes than a 64-bit number holds");
            }
        }
        throw new Invalid("size", text, expected);
    }
}
