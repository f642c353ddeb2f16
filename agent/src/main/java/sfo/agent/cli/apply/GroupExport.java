package sfo.agent.cli.apply;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import sfo.agent.rules.definition.GroupSetting;
import sfo.protocol.model.Audience;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Durability;
import sfo.protocol.model.Engine;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Quota;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Route;
import sfo.protocol.model.Share;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.model.Volume;

/** Exports a group in the file format of {@code sfo apply}. The file omits secrets and agent-generated IDs. */
public final class GroupExport {
    private GroupExport() {}

    public static Map<String, Object> of(GroupDefinition group) {
        Entry entry = new Entry()
                .put("group", group.name())
                .put("members", group.members())
                .put("home", group.home())
                .put("witnesses", group.witnesses())
                .put("tiebreaker", group.tiebreaker().map(Tiebreaker::url).orElse(""))
                .put("lease", group.lease().map(Lease::seconds).orElse(0));
        for (GroupSetting setting : GroupSetting.changedIn(group)) {
            entry.values.put(setting.key, setting.type.toFile(setting.valueIn(group)));
        }
        return entry.put(
                        "kernel",
                        group.byKernel().stream().map(KernelServer::word).toList())
                .put("units", group.units())
                .put("interfaces", each(group.interfaces(), GroupExport::of))
                .put("volumes", each(group.volumes(), GroupExport::of))
                .put("users", each(group.users(), GroupExport::of))
                .put("shares", each(group.shares(), GroupExport::of))
                .put("targets", each(group.targets(), GroupExport::of))
                .put("auto-services", each(group.services(), GroupExport::of))
                .values;
    }

    private static <T> List<Map<String, Object>> each(List<T> objects, Function<T, Entry> entry) {
        return objects.stream().map(object -> entry.apply(object).values).toList();
    }

    static Entry of(FailoverInterface slot) {
        return new Entry()
                .put("addresses", slot.addresses().stream().map(Cidr::toString).toList())
                .put(
                        "gateways",
                        slot.gateways().stream()
                                .map(InetAddress::getHostAddress)
                                .toList())
                .put("routes", slot.routes().stream().map(GroupExport::route).toList())
                .putUnless("mac", mac(slot.mac()), "auto")
                .put("nics", nics(slot));
    }

    static String route(Route route) {
        return route.to() + "=" + route.via().getHostAddress();
    }

    static String mac(MacChoice choice) {
        return choice.kind() == MacChoice.Kind.AUTOMATIC
                ? "auto"
                : choice.mac().map(Mac::value).orElse("none");
    }

    static Map<String, String> nics(FailoverInterface slot) {
        Map<String, String> nics = new TreeMap<>();
        slot.nics().forEach((member, nic) -> nics.put(member, nic.text()));
        return nics;
    }

    static Entry of(Volume volume) {
        Entry entry = new Entry().put("name", volume.name()).put("size", Entry.size(volume.bytes()));
        if (!volume.bySnapshots()) {
            entry.put("fs", volume.fileSystem());
        }
        if (!volume.hasManagedMirror()) {
            String[] kindAndPlace = volume.common().orElseThrow().split(":", 2);
            return entry.put(kindAndPlace[0], kindAndPlace[1]);
        }
        Map<String, String> backing = new TreeMap<>();
        volume.backing().keySet().forEach(member -> backing.put(member, volume.device(member)));
        backing.values().removeIf(String::isEmpty);
        return entry.put("engine", volume.managedDrbd().isPresent() ? Engine.DRBD : Engine.BUILTIN)
                .put("mode", volume.mode() == Volume.Mode.ASYNCHRONOUS ? "async" : "")
                .putUnless("on-link-loss", volume.onLinkLoss(), Volume.LinkLoss.SOLO)
                .put("backing", backing);
    }

    static Entry of(GroupUser user) {
        Map<String, Long> groups = new TreeMap<>(user.groups());
        groups.remove(user.primaryGroup());
        return new Entry()
                .put("name", user.name())
                .put("uid", user.uid())
                .put(
                        "groups",
                        groups.entrySet().stream()
                                .map(group -> group.getKey() + ":" + group.getValue())
                                .toList())
                .put("disabled", !user.mayLogOn());
    }

    static Entry of(Share share) {
        Map<String, String> options = new TreeMap<>(share.options());
        List<String> rules = List.of(options.getOrDefault(NfsExport.RULES, "").split(" ", -1));
        boolean inline = options.containsKey(NfsExport.RULES)
                && rules.stream()
                        .map(rule -> NfsClient.parse(rule).host())
                        .toList()
                        .equals(share.clients());
        if (inline) {
            options.remove(NfsExport.RULES);
        }
        options.remove(ContinuousShares.OPTION);
        options.remove(Durability.OPTION);
        options.keySet().removeAll(OfficeShares.OPTIONS);
        options.keySet().removeAll(List.of(Rights.WRITE, Rights.READ));
        boolean everyone = options.remove(Audience.OPTION, Audience.EVERYONE);
        return new Entry()
                .put("name", share.name())
                .put("protocol", share.protocol())
                .put("volume", share.volume())
                .put("path", share.shownPath())
                .put("write", Rights.of(share).write())
                .put("read", Rights.of(share).read())
                .put("read-only", share.readOnly())
                .put("guest", share.guest())
                .put("continuous", ContinuousShares.isOne(share))
                .put("audit", OfficeShares.isAudited(share))
                .put("homes", OfficeShares.hasHomes(share))
                .put("recycle", OfficeShares.recycleDays(share).orElse(""))
                .put("quota", Entry.size(Quota.of(share).map(Quota::bytes).orElse(0L)))
                .put("durability", share.options().getOrDefault(Durability.OPTION, ""))
                .put("clients", inline ? rules : share.clients())
                .put("everyone", everyone)
                .put("options", options);
    }

    static Entry of(IscsiTarget target) {
        return new Entry()
                .put("name", target.name())
                .put("iqn", target.iqn())
                .put("initiators", target.initiators())
                .put("clients", target.clients())
                .put("everyone", target.everyone())
                .put("chap-user", target.chapUser().orElse(""))
                .put(
                        "luns",
                        each(
                                target.luns(),
                                lun -> new Entry()
                                        .put("number", lun.number())
                                        .put("volume", lun.volume())
                                        .put("size", Entry.size(lun.bytes()))));
    }

    /** Builds a job's entry, whose keys are the options of {@code sfo job create}. */
    static Entry of(AutoService service) {
        return new Entry()
                .put("name", service.name())
                .put("kind", service.kind())
                .put("volume", service.volume())
                .put("at", service.schedule())
                .put("zone", service.zone())
                .put("keep", service.retention().count())
                .put("keep-days", service.retention().days())
                .put("path", service.path())
                .put("to", service.destination())
                .put("delete", service.deletes())
                .putIfPresent("keep-deleted", service.keepDeleted())
                .putIfPresent("secrets", service.secrets())
                .put("pattern", service.selection().pattern())
                .put("older-than", service.selection().days())
                .put("larger-than", Entry.size(service.selection().bytes()))
                .put("disabled", !service.enabled());
    }
}
