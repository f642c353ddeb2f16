package sfo.agent.cli.apply;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Volume;

/** Holds the {@code sfo restore} options that place a group on new appliances, and builds a group file from them. */
public final class NewSite {
    @Option(
            names = "--member",
            paramLabel = "APPLIANCE",
            description =
                    "A member of the new group. Default: the former members, or else this appliance and its only peer.")
    List<String> members = new ArrayList<>();

    @Option(
            names = "--witness",
            paramLabel = "APPLIANCE",
            description = "A witness. Default: the former witnesses that exist here.")
    List<String> witnesses = new ArrayList<>();

    @Option(
            names = "--nic",
            paramLabel = "APPLIANCE=DEVICE[,OPTION]",
            description = "A member's network device. Default: that of the member that it replaces.")
    Map<String, String> nics = new LinkedHashMap<>();

    @Option(
            names = "--fo1-nic",
            paramLabel = "APPLIANCE=DEVICE[,OPTION]",
            description = "The same for the second failover interface.")
    Map<String, String> secondNics = new LinkedHashMap<>();

    @Option(
            names = "--address",
            paramLabel = "ADDRESS/PREFIX",
            description =
                    "A new address for the first failover interface. Its former addresses, gateways and routes are dropped.")
    List<String> addresses = new ArrayList<>();

    @Option(
            names = "--gateway",
            paramLabel = "ADDRESS",
            description = "A new gateway for the first failover interface.")
    List<String> gateways = new ArrayList<>();

    @Option(
            names = "--fo1-address",
            paramLabel = "ADDRESS/PREFIX",
            description = "The same as --address, for the second failover interface.")
    List<String> secondAddresses = new ArrayList<>();

    @Option(
            names = "--fo1-gateway",
            paramLabel = "ADDRESS",
            description = "A new gateway for the second failover interface.")
    List<String> secondGateways = new ArrayList<>();

    @Option(
            names = "--backing",
            paramLabel = "[VOLUME:]APPLIANCE=PATH",
            description =
                    "An empty block device or a file for a volume. Required for each member if the volume had one before.")
    Map<String, String> backings = new LinkedHashMap<>();

    @Option(
            names = "--location",
            paramLabel = "VOLUME=PLACE",
            description =
                    "A new btrfs subvolume or ZFS dataset, as for volume create --btrfs or --zfs. Required if the volume was one.")
    Map<String, String> locations = new LinkedHashMap<>();

    @Option(names = "--size", paramLabel = "VOLUME=SIZE", description = "A new size for a volume.")
    Map<String, String> sizes = new LinkedHashMap<>();

    @Option(
            names = "--engine",
            paramLabel = "builtin|drbd",
            description = "What mirrors the volumes. Default: as before.")
    String engine = "";

    private final List<String> unplaced = new ArrayList<>();

    /**
     * The backing options that {@link #file} needed but was not given. The original device and pool names are not
     * reused, because they may now refer to other storage.
     */
    public List<String> missingBackings() {
        return List.copyOf(unplaced);
    }

    /**
     * Builds a group file with the group's settings and the volumes that do not exist yet. It omits everything that
     * would serve or change data, such as shares and jobs.
     */
    public Map<String, Object> file(
            GroupDefinition old,
            Optional<GroupDefinition> existing,
            String self,
            List<String> servers,
            List<String> appliances) {
        List<String> chosen = existing.map(GroupDefinition::members).orElseGet(() -> members(old, self, servers));
        Map<String, Object> file =
                GroupExport.of(old.withAutoFailover(Optional.empty()).withDrills(Optional.empty()));
        List<String> placement = List.of("members", "home", "witnesses", "lease", "interfaces");
        file.keySet().removeAll(placement);
        file.keySet().removeAll(List.of("units", "users", "shares", "targets", "auto-services"));
        Map<String, Object> place = existing.map(GroupExport::of).orElseGet(() -> place(old, chosen, self, appliances));
        place.keySet().retainAll(placement);
        file.putAll(place);
        if (old.interfaces().size() < 2 && !(secondAddresses.isEmpty() && secondGateways.isEmpty())) {
            throw new Invalid(
                    "--fo1-address",
                    String.join(", ", secondAddresses),
                    "no value, because the group had one failover interface");
        }
        requireKnown(old, chosen);
        file.put(
                "volumes",
                old.volumes().stream()
                        .filter(volume -> existing.flatMap(group -> group.volume(volume.name()))
                                .isEmpty())
                        .map(volume -> volume(volume, chosen))
                        .toList());
        return file;
    }

    private List<String> members(GroupDefinition old, String self, List<String> servers) {
        if (members.isEmpty() && old.members().contains(self) && servers.containsAll(old.members())) {
            return old.members();
        }
        List<String> chosen = members.isEmpty() && servers.size() == 2
                ? servers.stream().sorted().toList()
                : members;
        if (!chosen.contains(self)) {
            throw new Invalid(
                    "--member",
                    String.join(", ", members),
                    self + " and at least one more of the joined appliances: " + String.join(", ", servers));
        }
        return chosen;
    }

    private Map<String, Object> place(GroupDefinition old, List<String> chosen, String self, List<String> appliances) {
        List<String> voters = witnesses.isEmpty()
                ? old.witnesses().stream()
                        .filter(name -> appliances.contains(name) && !chosen.contains(name))
                        .toList()
                : witnesses;
        boolean quorum = chosen.size() + voters.size() >= (old.terms().hasThirdVote() ? 3 : 2);
        return new Entry()
                .put("members", chosen)
                .put("home", self)
                .put("witnesses", voters)
                .put(
                        "lease",
                        old.lease().filter(lease -> quorum).map(Lease::seconds).orElse(0))
                .put(
                        "interfaces",
                        old.interfaces().stream()
                                .map(slot -> slot(slot, old.members(), chosen))
                                .toList())
                .values;
    }

    private Map<String, Object> slot(FailoverInterface slot, List<String> former, List<String> chosen) {
        Map<String, String> devices = new TreeMap<>();
        for (String member : chosen) {
            String predecessor = former.contains(member) ? member : former.get(chosen.indexOf(member) % former.size());
            devices.put(member, GroupExport.nics(slot).getOrDefault(predecessor, ""));
        }
        boolean first = slot.slot().equals("fo0");
        devices.putAll(first ? nics : secondNics);
        Entry entry = GroupExport.of(slot).put("nics", devices);
        if (!(first ? addresses : secondAddresses).isEmpty()) {
            entry.values.keySet().removeAll(List.of("gateways", "routes", "mac"));
        }
        return entry.put("addresses", first ? addresses : secondAddresses)
                .put("gateways", first ? gateways : secondGateways)
                .values;
    }

    private void requireKnown(GroupDefinition old, List<String> chosen) {
        List<String> volumes = old.volumes().stream().map(Volume::name).toList();
        List<String> places = volumes.stream()
                .flatMap(volume -> chosen.stream().map(member -> volume + ":" + member))
                .toList();
        for (String key : backings.keySet()) {
            if (!places.contains(key) && !(volumes.size() == 1 && chosen.contains(key))) {
                throw new Invalid("--backing", key, Subcommand.oneOf(places));
            }
        }
        for (String key : locations.keySet()) {
            if (old.volume(key).filter(Volume::bySnapshots).isEmpty()) {
                throw new Invalid("--location", key, "a volume that was created with --btrfs or --zfs");
            }
        }
        for (String key : sizes.keySet()) {
            if (!volumes.contains(key)) {
                throw new Invalid("--size", key, Subcommand.oneOf(volumes));
            }
        }
    }

    private Map<String, Object> volume(Volume volume, List<String> chosen) {
        Map<String, String> devices = new TreeMap<>();
        for (String member : chosen) {
            Optional.ofNullable(backings.getOrDefault(volume.name() + ":" + member, backings.get(member)))
                    .ifPresent(path -> devices.put(member, path));
        }
        Entry entry = GroupExport.of(volume).put("size", sizes.getOrDefault(volume.name(), ""));
        String location = locations.getOrDefault(volume.name(), "");
        if (!location.isEmpty() && !devices.isEmpty()) {
            throw new Invalid("volume", volume.name(), "either --location or --backing");
        }
        if (volume.bySnapshots() && devices.isEmpty()) {
            if (location.isEmpty()) {
                unplaced.add(
                        "--location " + volume.name() + (volume.dataset().isPresent() ? "=POOL/DATASET" : "=PATH"));
            }
            return entry.put(Render.word(volume.fileSystem()), location).values;
        }
        if (entry.values.remove("backing") != null || !volume.hasManagedMirror()) {
            chosen.stream()
                    .filter(member -> !devices.containsKey(member))
                    .forEach(member -> unplaced.add("--backing " + volume.name() + ":" + member + "=PATH"));
        }
        if (volume.hasManagedMirror() || !devices.isEmpty()) {
            entry.values.keySet().removeAll(VolumePlanner.KINDS);
            entry.put("fs", volume.fileSystem()).put("engine", engine).put("backing", devices);
        }
        return entry.values;
    }
}
