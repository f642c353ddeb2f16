package sfo.agent.cli.volume;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Sizes;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.agent.rules.definition.DiscoveryRules;
import sfo.agent.rules.definition.EngineRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.Engine;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Names;
import sfo.protocol.model.Volume;

@Command(
        name = "create",
        description = {
            "Create a volume with a file system that fails over with a group.",
            "The command prompts for missing values. By default, the volume is mirrored; see --engine.",
            "With a pattern and no volume name, a volume is created for every match. If any match cannot be"
                    + " added, none is. The group stores the pattern, and later matches are reported by: sfo check"
        },
        footer = {
            "",
            "Examples:",
            "  sfo volume create g1/tank --size 100G",
            "  sfo volume create g1/docs --size 100G --fs btrfs",
            "  sfo volume create g1/tank --size 2T --fs xfs --backing a=/dev/sdb --backing b=/dev/sdc",
            "  sfo volume create g1/pool --size 1T --fs zfs --backing a=/dev/sdd --backing b=/dev/sdd",
            "  sfo volume create g1/files --keep-data --backing a=/dev/sde1 --backing b=/dev/sde",
            "  sfo volume create g1/fast --engine drbd --backing a=/dev/sdf --backing b=/dev/sdf",
            "  sfo volume create g1/db --drbd r0 --size 500G",
            "  sfo volume create g1/vm --shared /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 --size 4T",
            "  sfo volume create g1/vm --iscsi 10.78.0.9,iqn.2026-01.com.example:vm --size 4T",
            "  sfo volume create g1/home --btrfs /srv/pool/home",
            "  sfo volume create g1/home --zfs tank/home",
            "  sfo volume create g1 --drbd 'web-*' --dry-run",
            "  sfo volume create g1 --btrfs '/srv/pool/*'",
            "  sfo volume create g1/scratch --size 10G --mode async --on-link-loss solo"
        })
final class CreateVolume extends Subcommand {
    /**
     * Matches an iSCSI LUN. The LUN number is limited to 199, safely below 256, where udev starts to format numbers
     * differently in device names.
     */
    private static final Pattern LUN = Pattern.compile(
            "(\\d{1,3}(?:\\.\\d{1,3}){3})(:\\d{1,5})?,((?:iqn|eui|naa)\\.[^,/\\s]+)(?:,(\\d|\\d\\d|1\\d\\d))?");

    private static final String SNAPSHOT_HINT =
            "\nFile system: ext4, whose snapshots are whole images on one appliance."
                    + "\nFor regular snapshots, create the volume with --fs btrfs or --fs zfs instead.";

    @Parameters(
            arity = "0..1",
            paramLabel = "GROUP/VOLUME",
            description = "The group and the name of the new volume. With a pattern, give only the group.")
    @Nullable
    String name;

    @Option(
            names = "--size",
            paramLabel = "SIZE",
            description = "The size, at least 16M: a number of bytes, or a number with K, M, G, T or P, such as 500G or"
                    + " 1.5T. Units are powers of 1024, so G, GB and GiB are the same. A fractional size is rounded down"
                    + " to a whole MiB.")
    @Nullable
    String size;

    @Option(
            names = "--fs",
            paramLabel = "ext4|xfs|btrfs|zfs",
            description =
                    "The file system. Default: ext4. Choose btrfs or zfs if you want snapshots: theirs store only changes"
                            + " and follow a failover. With zfs, the host's ZFS creates a pool named GROUP.VOLUME.")
    @Nullable
    String fs;

    @Option(
            names = "--mode",
            paramLabel = "sync|async",
            description =
                    "The replication mode. With sync (default), a flush is acknowledged when it is durable on both"
                            + " replicas. With async, it is acknowledged when it is durable on the primary: a failover can lose"
                            + " data and requires --accept-loss, and the replica is not crash-consistent.")
    String mode = "sync";

    @Option(
            names = "--on-link-loss",
            paramLabel = "solo|block",
            description = "What to do when the replication link fails. With solo (default), the primary continues"
                    + " standalone and records when the replica fell behind. With block, writes wait.")
    String onLinkLoss = "solo";

    @Option(
            names = "--backing",
            paramLabel = "APPLIANCE=PATH",
            description =
                    "The backing block device or file on a member. Default: a file in the agent's data directory.")
    Map<String, String> backing = new LinkedHashMap<>();

    @Option(
            names = "--engine",
            paramLabel = "builtin|drbd",
            description =
                    "What mirrors the volume. Default: the setting default-engine if every --backing is a block device,"
                            + " otherwise builtin. With drbd, the agents create and configure a DRBD"
                            + " resource on each member's --backing block device, and --size defaults to the smaller device."
                            + " WireGuard encrypts its link, unless every member has the setting encrypt-drbd = false.")
    @Nullable
    String engine;

    @Option(
            names = "--wipe",
            description =
                    "Erase existing data on the backing devices or files. Without this option, a backing that is not"
                            + " empty is refused, even with -y.")
    boolean wipe;

    @Option(
            names = "--keep-data",
            description = "Keep the ext4, XFS or btrfs file system or the ZFS pool on the active appliance's --backing,"
                    + " and copy it to the replica. The size and type are read from the device, which must not be in"
                    + " use. --wipe then applies only to the replica. A pool is renamed to GROUP.VOLUME.")
    boolean keepData;

    @Option(
            names = "--drbd",
            paramLabel = "RESOURCE",
            description = "Use an existing DRBD resource that is configured on both members. An existing file system is"
                    + " kept. The whole resource is used unless --size is given. RESOURCE can be a quoted shell pattern"
                    + " with * and ?.")
    @Nullable
    String drbd;

    @Option(
            names = "--shared",
            paramLabel = "DEVICE",
            description = "Use a shared disk, such as a SAN LUN, that has this path on every member. The disk is not"
                    + " mirrored, and its data is kept. With SCSI-3 persistent reservations, only the active appliance"
                    + " can write to it. Without them, a failover requires a fence device or --override.")
    @Nullable
    String shared;

    @Option(
            names = "--iscsi",
            paramLabel = "PORTAL,TARGET[,LUN]",
            description =
                    "Use a LUN of an iSCSI target (default: LUN 0) as a shared disk; see --shared. An appliance logs"
                            + " in with open-iscsi to serve or check the volume, and logs out afterwards.")
    @Nullable
    String iscsi;

    @Option(
            names = "--btrfs",
            paramLabel = "PATH",
            description = "Use a subvolume of a btrfs file system that is mounted at the same path on every member. The"
                    + " subvolume is created unless it exists on the active appliance. It shares the file system's"
                    + " space, so --size is not allowed. PATH can be a quoted pattern. Changes are replicated as"
                    + " snapshots, by default every 30 s: a failover loses all writes since the last snapshot and"
                    + " requires --accept-loss.")
    @Nullable
    String btrfs;

    @Option(
            names = "--zfs",
            paramLabel = "DATASET",
            description =
                    "Use a new dataset in a ZFS pool that has the same name on every member. As with --btrfs, changes"
                            + " are replicated as snapshots: a failover loses all writes since the last snapshot and requires"
                            + " --accept-loss.")
    @Nullable
    String zfs;

    @Option(
            names = "--dry-run",
            description = "Run the checks, and show which volumes a pattern would add, without making changes.")
    boolean dryRun;

    @Override
    protected Answer run() {
        Optional<Engine> typedEngine = Optional.ofNullable(engine).map(word -> Engine.parse("--engine", word));
        boolean otherKind = Stream.of(drbd, shared, iscsi, btrfs, zfs).anyMatch(Objects::nonNull);
        if (typedEngine.equals(Optional.of(Engine.DRBD))
                && (!mode.equals("sync") || !onLinkLoss.equals("solo") || otherKind)) {
            throw new Session.Usage(
                    "only --backing, --size, --fs, --wipe, --keep-data and --dry-run can be combined with --engine drbd");
        }
        if (name != null && !name.contains("/") && (drbd != null || btrfs != null)) {
            return all(known(Names.name("group", name)));
        }
        String full = name != null ? name : askedName();
        int slash = full.indexOf('/');
        if (slash < 1) {
            throw new Invalid("volume", full, "GROUP/VOLUME, such as g1/tank");
        }
        GroupDefinition group = known(full.substring(0, slash));
        String volume = Names.name("volume", full.substring(slash + 1));
        if (group.volume(volume).isPresent()) {
            throw Invalid.exists("volume", full, "a name that is not yet used in group " + group.name());
        }
        EngineRules.Choice choice = EngineRules.forVolume(
                typedEngine,
                await(operations().appliance().status()).defaultEngine(),
                group.members(),
                volume(group, volume, 0, backing));
        boolean managed = choice.engine() == Engine.DRBD && !otherKind;
        long bytes = btrfs != null || zfs != null
                ? 0
                : size != null
                        ? Sizes.volume(size)
                        : keepData || managed ? 0 : ownSize(group).orElseGet(this::askedSize);
        backing.forEach((member, path) -> {
            if (!group.members().contains(member) || !path.startsWith("/")) {
                throw new Invalid(
                        "backing",
                        member + "=" + path,
                        "MEMBER=/absolute/path, where MEMBER is " + oneOf(group.members()));
            }
        });
        if (drbd != null) {
            useExisting(
                    group,
                    "--drbd",
                    Volume.DRBD,
                    drbd,
                    "[A-Za-z0-9][A-Za-z0-9._-]*",
                    "the name of a DRBD resource, as shown by drbdadm status");
        }
        if (iscsi != null) {
            Matcher lun = LUN.matcher(iscsi);
            if (!lun.matches()) {
                throw new Invalid(
                        "--iscsi",
                        iscsi,
                        "PORTAL,TARGET[,LUN] with an IPv4 portal and a LUN from 0 to 199, such as 10.78.0.9,iqn.2026-01.com.example:vm,0");
            }
            String port = lun.group(2) == null ? ":3260" : lun.group(2);
            String number = lun.group(4) == null ? "0" : lun.group(4);
            String disk = Volume.LUN + lun.group(1) + port + "-iscsi-" + lun.group(3) + "-lun-" + number;
            useExisting(group, "--iscsi", Volume.SHARED, disk, ".+", "a LUN of an iSCSI target");
        }
        if (shared != null) {
            useExisting(
                    group,
                    "--shared",
                    Volume.SHARED,
                    shared,
                    "/(?!dev/(sd|vd|xvd|nvme|dm-|loop)).+",
                    "a stable path that names the same disk on every member, such as a link in /dev/disk/by-id");
        }
        if (btrfs != null) {
            bySnapshots(
                    group,
                    "btrfs",
                    Volume.SUBVOLUME,
                    btrfs,
                    "(/[^/]+){2,}",
                    "the path of a new subvolume, such as /srv/pool/home, where /srv/pool is a btrfs file system on"
                            + " every member");
        }
        if (zfs != null) {
            bySnapshots(
                    group,
                    "zfs",
                    Volume.DATASET,
                    zfs,
                    "(?=.{1,180}$)[A-Za-z][A-Za-z0-9_.:-]*(/(?!\\.{1,2}(/|$))[A-Za-z0-9_.:-]+)+",
                    "the name of a new dataset, such as tank/home, where tank is a ZFS pool on every member (letters,"
                            + " digits and _ . : - in each part, at most 180 characters in total)");
        }
        Requests.NewVolume typed = volume(group, volume, bytes, backing);
        if (managed) {
            if (!backing.keySet().containsAll(group.members())) {
                throw new Session.Usage("--engine drbd needs --backing MEMBER=/dev/DEVICE for each of "
                        + String.join(", ", group.members()));
            }
            backing.values().forEach(ManagedDrbd::device);
        }
        Requests.NewVolumes request =
                new Requests.NewVolumes(group.name(), List.of(typed), Optional.empty(), wipe, false, false, managed);
        Answer answer =
                keepData ? KeepData.create(this, group, typed, managed) : dryRun ? check(request) : submit(request);
        return otherKind || answer.exit() != ExitCode.DONE
                ? answer
                : answer.withText(answer.text() + "\nEngine: " + choice.describe() + "."
                        + (fs == null && !keepData ? SNAPSHOT_HINT : ""));
    }

    Answer check(Requests.NewVolumes request) {
        return await(operations().volumes().createVolumes(request.asDryRun(), operator(), news -> {}));
    }

    Answer submit(Requests.NewVolumes request) {
        return follow(
                "creation of volume " + request.volumes().get(0).name(),
                request.group(),
                news -> operations().volumes().createVolumes(request, operator(), news));
    }

    private Requests.NewVolume volume(GroupDefinition group, String volume, long bytes, Map<String, String> below) {
        return new Requests.NewVolume(
                group.name(),
                volume,
                bytes,
                choice("--fs", fs == null ? "ext4" : fs, Volume.FileSystem.class, Map.of()),
                choice(
                        "--mode",
                        mode,
                        Volume.Mode.class,
                        Map.of("sync", Volume.Mode.SYNCHRONOUS, "async", Volume.Mode.ASYNCHRONOUS)),
                choice("--on-link-loss", onLinkLoss, Volume.LinkLoss.class, Map.of()),
                below);
    }

    private List<Views.TravelView> found(GroupDefinition group) {
        return FoundVolumes.look(this, await(operations().appliance().status()), group)
                .found();
    }

    /** The size of the existing DRBD resource, if it reports one. */
    private Optional<Long> ownSize(GroupDefinition group) {
        return drbd == null
                ? Optional.empty()
                : found(group).stream()
                        .map(Views.TravelView::found)
                        .filter(found -> found.name().equals(Volume.DRBD + drbd) && found.bytes() > 0)
                        .map(Views.FoundView::bytes)
                        .findFirst();
    }

    /** Creates a volume for each discovered resource that matches the pattern, named after that resource. */
    private Answer all(GroupDefinition group) {
        String pattern = drbd != null ? Volume.DRBD + drbd : Volume.SUBVOLUME + btrfs;
        if (!DiscoveryRules.isPattern(pattern)) {
            throw new Invalid("volume", group.name(), "GROUP/VOLUME, such as g1/tank, or a quoted pattern with * or ?");
        }
        if (size != null
                || isOfOurMirror()
                || (drbd != null && btrfs != null)
                || shared != null
                || iscsi != null
                || zfs != null) {
            throw new Session.Usage("only --fs and --dry-run can be combined with a pattern");
        }
        DiscoveryRules.Taken taken = DiscoveryRules.taken(group, pattern, found(group));
        if (!taken.against().isEmpty()) {
            return Answer.refused(
                    "no volumes were created: some matches of " + pattern + " cannot be added", taken.against());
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
            Answer checked = check(new Requests.NewVolumes(group.name(), volumes, Optional.of(pattern)));
            if (checked.exit() != ExitCode.DONE) {
                return checked;
            }
            return Answer.done(count + " would be created. No changes were made.", view)
                    .besides(taken.skipped());
        }
        return follow(
                        "creation of " + count,
                        group.name(),
                        news -> operations()
                                .volumes()
                                .createVolumes(
                                        new Requests.NewVolumes(group.name(), volumes, Optional.of(pattern)),
                                        operator(),
                                        news))
                .besides(taken.skipped());
    }

    @Override
    protected String render(Object body) {
        return FoundVolumes.text((Views.DiscoveryView) body, width());
    }

    /** @param type the file system type, which is also the option's name */
    private void bySnapshots(
            GroupDefinition group, String type, String kind, String what, String form, String expected) {
        if (size != null) {
            throw new Invalid(
                    "--size", size, "no --size with --" + type + ", because the volume shares the space of its pool");
        }
        useExisting(group, "--" + type, kind, what, form, expected);
        fs = type;
        mode = "async";
    }

    /** Uses existing storage, which has the same name on every member, as the backing. */
    private void useExisting(
            GroupDefinition group, String option, String kind, String what, String form, String expected) {
        if (!what.matches(form)) {
            throw new Invalid(option, what, expected);
        }
        if (isOfOurMirror()) {
            throw new Invalid(
                    option,
                    what,
                    "no conflicting option: --backing, --wipe and --keep-data apply only to the built-in mirror and"
                            + " --engine drbd; --mode and --on-link-loss apply only to the built-in mirror; --drbd,"
                            + " --shared, --iscsi, --btrfs and --zfs exclude each other; --btrfs excludes --fs zfs");
        }
        group.members().forEach(member -> backing.put(member, kind + what));
    }

    private boolean isOfOurMirror() {
        return wipe
                || keepData
                || !backing.isEmpty()
                || (btrfs != null && "zfs".equalsIgnoreCase(fs))
                || !mode.equals("sync")
                || !onLinkLoss.equals("solo");
    }

    private String askedName() {
        if (!session().console.canAsk()) {
            throw new Session.Usage("GROUP/VOLUME is missing: expected a name such as g1/tank");
        }
        String group = group(null);
        return group + "/" + session().ask("volume name", "", n -> Names.name("volume", n));
    }

    private long askedSize() {
        if (!session().console.canAsk()) {
            throw new Session.Usage("--size is missing: expected a size such as 100G");
        }
        return session().ask("size (such as 100G)", "", Sizes::volume);
    }

    private static <E extends Enum<E>> E choice(String option, String text, Class<E> type, Map<String, E> shorter) {
        E named = shorter.get(text.toLowerCase(Locale.ROOT));
        if (named != null) {
            return named;
        }
        List<E> all = List.of(type.getEnumConstants());
        return all.stream()
                .filter(one -> one.name().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() -> new Invalid(
                        option, text, oneOf(all.stream().map(Render::word).toList())));
    }
}
