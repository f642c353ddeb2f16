package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import sfo.agent.rules.access.OpenAccess;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Lun;

/** Validates and changes a group's iSCSI targets. An invalid change throws {@link Invalid}. */
public final class TargetRules {
    /**
     * The lowest ID for new targets, chosen to avoid the IDs that the product's first release assigns. That release
     * starts each group's targets at 1 and gives a new target the highest existing ID plus 1.
     */
    private static final int FIRST_ID = 1_000;

    private static final int IDS = 31_000;

    private TargetRules() {}

    /**
     * Builds a new target.
     *
     * @param serials supplies globally unique LUN serial numbers
     * @param known all groups that this appliance knows
     */
    public static IscsiTarget made(
            GroupDefinition d, Requests.NewTarget n, Supplier<String> serials, Collection<GroupDefinition> known) {
        if (n.luns().isEmpty()) {
            throw new Invalid("size", "", "a size for each LUN of target " + n.name());
        }
        List<Lun> luns = added(d, n.name(), List.of(), n.luns(), serials);
        IscsiTarget target = new IscsiTarget(
                n.name(),
                n.iqn().orElseGet(() -> IscsiTarget.iqn(d.name(), n.name())),
                unusedId(luns.get(0).serial(), Stream.concat(Stream.of(d), known.stream())),
                luns,
                n.initiators(),
                n.clients(),
                n.chap().map(Requests.Chap::user),
                n.everyone());
        free(d, target);
        if (target.admitsAll() && !target.everyone()) {
            throw OpenAccess.refusal(d, target);
        }
        return admitting(d, target);
    }

    /**
     * Chooses a target ID. tgt derives a LUN's short NAA identifier from the target ID and the LUN number, and has no
     * setting for it. The ID must therefore be unique across all known groups. The search starts at a hash of the
     * serial number, so that a collision with another cluster is unlikely.
     */
    static int unusedId(String serial, Stream<GroupDefinition> groups) {
        Set<Integer> used = groups.flatMap(group -> group.targets().stream())
                .map(IscsiTarget::id)
                .collect(Collectors.toSet());
        int start = Math.floorMod(serial.hashCode(), IDS);
        return IntStream.range(0, IDS)
                .map(step -> FIRST_ID + (start + step) % IDS)
                .filter(id -> !used.contains(id))
                .findFirst()
                .orElseThrow(() -> new Invalid("number of targets", used.size(), "fewer than " + IDS));
    }

    static IscsiTarget admitting(GroupDefinition d, IscsiTarget target) {
        if (!d.byKernel().contains(KernelServer.ISCSI) && target.luns().stream().anyMatch(lun -> lun.number() == 0)) {
            throw new Invalid(
                    "LUN",
                    0,
                    "1 or higher, because tgt uses LUN 0 itself; to keep the number, use the kernel's server"
                            + " from the group's first target on: sfo group set " + d.name() + " --kernel iscsi");
        }
        if (!target.clients().isEmpty() && d.byKernel().contains(KernelServer.ISCSI)) {
            throw Invalid.of(
                    "clients",
                    "target " + target.name(),
                    String.join(", ", target.clients()),
                    "initiator names instead: group " + d.name()
                            + " uses the kernel's iSCSI target, which cannot restrict access by address");
        }
        return target;
    }

    /** Builds the changed target. LUNs keep their numbers. */
    public static IscsiTarget changed(GroupDefinition d, Requests.TargetChange c, Supplier<String> serials) {
        IscsiTarget was = need(d, c.name());
        for (int number : c.removed()) {
            if (was.luns().stream().noneMatch(l -> l.number() == number)) {
                throw Invalid.notFound("LUN", number, "one of " + numbers(was));
            }
        }
        List<Lun> kept = was.luns().stream()
                .filter(l -> !c.removed().contains(l.number()))
                .toList();
        List<Lun> luns = added(d, was.name(), kept, c.added(), serials);
        if (luns.isEmpty()) {
            throw new Invalid(
                    "LUN",
                    numbers(was),
                    "at least one LUN to remain; to remove the whole target, run: sfo target destroy");
        }
        Optional<String> user =
                c.chap().map(chap -> chap.map(Requests.Chap::user)).orElse(was.chapUser());
        if (c.chap().flatMap(chap -> chap).isPresent() && user.equals(was.chapUser())) {
            throw new Invalid(
                    "CHAP user", user.get(), "a new user name; changing the secret requires a different user");
        }
        user.ifPresent(name -> freeUser(d, was.name(), name));
        IscsiTarget changed = new IscsiTarget(
                was.name(),
                was.iqn(),
                was.id(),
                luns,
                c.initiators().orElse(was.initiators()),
                c.clients().orElse(was.clients()),
                user,
                c.clients().map(List::isEmpty).orElse(was.everyone()));
        if (changed.admitsAll() && !changed.everyone() && !was.admitsAll()) {
            throw OpenAccess.refusal(d, changed);
        }
        return admitting(d, changed);
    }

    private static List<Lun> added(
            GroupDefinition d, String target, List<Lun> kept, List<Requests.NewLun> added, Supplier<String> serials) {
        List<Lun> luns = new ArrayList<>(kept);
        for (Requests.NewLun lun : added) {
            if (d.volume(lun.volume()).isEmpty()) {
                throw DefinitionRules.noVolume(d, lun.volume());
            }
            int number = luns.stream().mapToInt(Lun::number).max().orElse(0) + 1;
            String path = "luns/" + target + "-" + number;
            luns.add(new Lun(number, lun.volume(), path, lun.bytes(), serials.get()));
        }
        return List.copyOf(luns);
    }

    private static void free(GroupDefinition d, IscsiTarget target) {
        for (IscsiTarget other : d.targets()) {
            if (other.name().equals(target.name())) {
                throw Invalid.exists(
                        "target", target.name(), "a name that group " + d.name() + " does not already use");
            }
            if (other.iqn().equals(target.iqn())) {
                throw new Invalid(
                        "IQN",
                        target.iqn(),
                        "an IQN that target " + other.name() + " does not already use; specify another with --iqn");
            }
            if (other.id() == target.id()) {
                throw meanwhile(target.name());
            }
        }
        target.chapUser().ifPresent(user -> freeUser(d, target.name(), user));
    }

    /** Targets cannot share a CHAP user, because the server stores one secret per user. */
    private static void freeUser(GroupDefinition d, String target, String user) {
        for (IscsiTarget other : d.targets()) {
            if (!other.name().equals(target) && other.chapUser().equals(Optional.of(user))) {
                throw new Invalid("CHAP user", user, "a user that target " + other.name() + " does not already use");
            }
        }
    }

    private static Invalid meanwhile(String target) {
        return new Invalid("target", target, "no concurrent change to the group; run the command again");
    }

    public static GroupDefinition with(GroupDefinition d, IscsiTarget made) {
        free(d, made);
        List<IscsiTarget> targets = new ArrayList<>(d.targets());
        targets.add(made);
        return d.withTargets(List.copyOf(targets));
    }

    /** @param was the target that {@code now} replaces, which must not have changed meanwhile */
    public static GroupDefinition with(GroupDefinition d, IscsiTarget was, IscsiTarget now) {
        if (!d.targets().contains(was)) {
            throw meanwhile(was.name());
        }
        return d.withTargets(
                d.targets().stream().map(t -> t.equals(was) ? now : t).toList());
    }

    public static GroupDefinition without(GroupDefinition d, String name) {
        IscsiTarget gone = need(d, name);
        return d.withTargets(d.targets().stream().filter(t -> !t.equals(gone)).toList());
    }

    public static IscsiTarget need(GroupDefinition d, String name) {
        return d.targets().stream()
                .filter(t -> t.name().equals(name))
                .findFirst()
                .orElseThrow(() -> Invalid.notFound(
                        "target",
                        name,
                        d.targets().isEmpty()
                                ? "a target of group " + d.name()
                                        + ", which has none; to create one, run: sfo target create"
                                : "one of "
                                        + d.targets().stream()
                                                .map(IscsiTarget::name)
                                                .collect(Collectors.joining(", "))));
    }

    private static String numbers(IscsiTarget target) {
        return target.luns().stream().map(l -> String.valueOf(l.number())).collect(Collectors.joining(", "));
    }
}
