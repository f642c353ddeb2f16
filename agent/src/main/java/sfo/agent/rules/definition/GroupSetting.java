package sfo.agent.rules.definition;

import java.time.ZonedDateTime;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.Durability;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ServerSettings;

/**
 * The single-valued settings of a group. The options of {@code sfo group set}, the keys of a group file, the rows of
 * {@code sfo group show} and the manual are all derived from this table.
 */
@SuppressWarnings("ImmutableEnumChecker") // The types and functions have no mutable state.
public enum GroupSetting {
    AUTO_FAILOVER(
            "auto-failover",
            SettingType.Choice.ON_OFF,
            "off",
            "Let the standby fail over by itself. This needs a tie-breaker, or three voters with a lease or a fence device on every member.",
            group -> group.autoFailover().isPresent() ? "on" : "off",
            (group, value, now) -> ProtectionRules.withAutoFailover(
                    group, value.equals("on") ? Optional.of(AutoFailover.on(now.toInstant())) : Optional.empty())),
    DRILL(
            "drill",
            new SettingType.Schedule(),
            "off",
            "Run sfo drill on the standby by this schedule, in the time zone of this appliance.",
            group -> group.drills().map(DrillSchedule::schedule).orElse("off"),
            (group, value, now) -> group.withDrills(
                    value.equals("off")
                            ? Optional.empty()
                            : Optional.of(new DrillSchedule(value, now.getZone().getId(), now.toInstant())))),
    DURABILITY(
            "durability",
            new SettingType.Choice(List.of("strict", "relaxed", "client")),
            "strict",
            "Choose which SMB and NFS changes survive a power cut: all (strict), only writes (relaxed), or only what the client flushed (client), which is the fastest. A change to or from relaxed restarts the servers.",
            group -> group.serverSettings().durability().word(),
            (group, value, now) -> group.withServerSettings(
                    group.serverSettings().withDurability(Durability.valueOf(value.toUpperCase(Locale.ROOT))))),
    NFS_LEASE(
            "nfs-lease",
            new SettingType.Seconds(ServerSettings.SHORTEST_LEASE, ServerSettings.LONGEST_LEASE),
            String.valueOf(ServerSettings.DEFAULT.nfsLease()),
            "Set the NFSv4 lease to 10 to 180 seconds. With a shorter lease, idle clients notice a failover sooner. A change restarts the NFS server.",
            group -> String.valueOf(group.serverSettings().nfsLease()),
            (group, value, now) ->
                    group.withServerSettings(group.serverSettings().withNfsLease(Integer.parseInt(value)))),
    NFS3_LOCKS(
            "nfs3-locks",
            SettingType.Choice.ON_OFF,
            "on",
            "Serve or refuse the locks of NFSv3 clients. This is off in groups that were created with 0.2.0 or earlier. A change restarts the NFS server.",
            group -> group.serverSettings().nfs3Locks() ? "on" : "off",
            (group, value, now) ->
                    group.withServerSettings(group.serverSettings().withNfs3Locks(value.equals("on")))),
    SERVER_NAME(
            "server-name",
            new SettingType.HostNames(),
            "off",
            "Announce the SMB server to Windows and macOS under this name. Further names are aliases, such as that of an old server.",
            group -> SettingType.HostNames.text(group.serverSettings().names()),
            (group, value, now) ->
                    group.withServerSettings(group.serverSettings().withNames(SettingType.HostNames.list(value)))),
    UNMODIFIED_SERVERS(
            "unmodified-servers",
            SettingType.Choice.ON_OFF,
            "off",
            "Run Samba, NFS-Ganesha and tgt without the agent's libraries, except the one that enforces ACLs over NFS, for example to report a bug to their maintainers. Of the acknowledged changes, only writes then survive a power cut. A change restarts the servers.",
            group -> group.serverSettings().unmodified() ? "on" : "off",
            (group, value, now) ->
                    group.withServerSettings(group.serverSettings().withUnmodified(value.equals("on"))));

    private interface Setter {
        GroupDefinition set(GroupDefinition group, String value, ZonedDateTime now);
    }

    public final String key;
    public final SettingType type;
    public final String defaultValue;
    public final String help;
    private final Function<GroupDefinition, String> getter;
    private final Setter setter;

    GroupSetting(
            String key,
            SettingType type,
            String defaultValue,
            String help,
            Function<GroupDefinition, String> getter,
            Setter setter) {
        this.key = key;
        this.type = type;
        this.defaultValue = defaultValue;
        this.help = help;
        this.getter = getter;
        this.setter = setter;
    }

    /** The settings that differ from their defaults. */
    public static List<GroupSetting> changedIn(GroupDefinition group) {
        return Stream.of(values())
                .filter(setting -> !setting.valueIn(group).equals(setting.defaultValue))
                .toList();
    }

    /** Enables NFSv3 locks. Groups from 0.2.0 and earlier have them off. */
    public static GroupDefinition forNewGroup(GroupDefinition group) {
        return group.withServerSettings(group.serverSettings().withNfs3Locks(true))
                .above(group.version() - 1);
    }

    /** The next version of the definition. The values must come from {@link SettingType#parse}. */
    public static GroupDefinition apply(GroupDefinition group, Map<GroupSetting, String> values, ZonedDateTime now) {
        GroupDefinition changed = group;
        for (var entry : values.entrySet()) {
            changed = entry.getKey().setter.set(changed, entry.getValue(), now);
        }
        return changed.above(group.version());
    }

    public String option() {
        return "--" + key;
    }

    public String valueIn(GroupDefinition group) {
        return getter.apply(group);
    }

    /**
     * Whether a change of this setting depends on the group's volumes or voters. If so, the setting is applied
     * separately, after any changes to the volumes and voters.
     */
    public boolean hasPreconditions() {
        return this == AUTO_FAILOVER || this == DRILL;
    }

    /**
     * Whether the setting keeps its value if a group file omits it. This applies where older groups have a different
     * default.
     */
    public boolean isKeptIfOmitted() {
        return this == NFS3_LOCKS;
    }
}
