package sfo.agent.cli.apply;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.agent.cli.apply.ApplyPlan.Action;
import sfo.agent.cli.command.Sizes;
import sfo.agent.rules.access.OpenAccess;
import sfo.agent.rules.definition.TargetRules;
import sfo.config.load.Section;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Names;

/** Plans a group's iSCSI targets. A file entry replaces all of the target's access rules. */
record TargetPlanner(ApplyPlan plan) {
    /** A placeholder for planning. The agent chooses the real serial number. */
    private static String serial() {
        return "00000000";
    }

    private record Disk(Section object, Optional<Integer> number, String volume, long bytes) {}

    private record Access(
            List<String> initiators,
            List<String> clients,
            Optional<String> user,
            Optional<String> secret,
            boolean everyone) {
        /** Empty if the entry leaves it open who may log in. */
        Optional<List<String>> statedClients() {
            return Optional.of(clients).filter(list -> everyone || isRestricted());
        }

        boolean isRestricted() {
            return !initiators.isEmpty() || !clients.isEmpty() || user.isPresent();
        }

        Requests.Chap chap(String name) {
            return new Requests.Chap(
                    name,
                    secret.orElseThrow(() ->
                            new Invalid("chap-secret-file", "", "the path of a file with the secret of " + name)));
        }
    }

    void plan(Section file) {
        List<IscsiTarget> before = plan.draft.targets();
        Set<String> listed = plan.each(file, "targets", name -> Names.name("target", name), this::plan);
        before.stream()
                .filter(target -> !listed.contains(target.name()) && plan.removes("target " + target.name()))
                .forEach(target -> plan.run(new Arguments("target destroy", plan.name, target.name())));
    }

    private void plan(Section object, String name) {
        Optional<String> iqn = object.value("iqn", IscsiTarget::iqn);
        Access access = new Access(
                object.values("initiators", IscsiTarget::initiator),
                object.values("clients", Cidr::client),
                object.value("chap-user", IscsiTarget::user),
                object.value("chap-secret-file", Values::absolutePath),
                Values.flag(object, "everyone").orElse(false));
        List<Section> luns = object.objects("luns");
        List<Disk> disks = luns.stream().flatMap(lun -> read(lun).stream()).toList();
        plan.ifValid(object, () -> {
            if (access.everyone && access.isRestricted()) {
                throw new Invalid("everyone", true, "either everyone, or clients, initiators and chap-user");
            }
            if (luns.isEmpty()) {
                throw new Invalid("luns", "", "a list such as [ { size = 100G } ]");
            }
            if (disks.size() == luns.size()) {
                plan.draft.targets().stream()
                        .filter(target -> target.name().equals(name))
                        .findFirst()
                        .ifPresentOrElse(
                                target -> change(target, iqn, access), () -> create(name, iqn, access, disks.get(0)));
                planLuns(name, disks);
            }
        });
    }

    private Optional<Disk> read(Section lun) {
        Optional<Integer> number = Values.number(lun, "number");
        Optional<String> volume = plan.volume(lun);
        Optional<Long> size = lun.required("size", "a size such as 100G", Sizes::lun);
        lun.unknownKeys();
        return volume.flatMap(on -> size.map(bytes -> new Disk(lun, number, on, bytes)));
    }

    private void create(String name, Optional<String> iqn, Access access, Disk first) {
        Optional<Requests.Chap> chap = access.user.map(access::chap);
        Requests.NewTarget asked = new Requests.NewTarget(
                plan.name,
                name,
                iqn,
                List.of(new Requests.NewLun(first.volume, first.bytes)),
                access.initiators,
                access.clients,
                chap,
                access.everyone);
        if (first.number.orElse(1) != 1) {
            first.object.problem("number", "1, because the LUNs of a new target are numbered in order");
        }
        plan.draft = TargetRules.with(
                plan.draft, TargetRules.made(plan.draft, asked, TargetPlanner::serial, plan.site.groups()));
        plan.differs(Action.CREATE, "target " + name, "LUN 1 of " + Entry.size(first.bytes));
        plan.run(withAccess(new Arguments("target create", plan.name, name), access, chap)
                .with("everyone", access.everyone)
                .with("iqn", iqn.orElse(""))
                .with("volume", first.volume)
                .with("size", first.bytes));
    }

    private static Arguments withAccess(Arguments command, Access access, Optional<Requests.Chap> chap) {
        chap.ifPresent(login -> command.with("chap-user", login.user()).with("chap-secret", login.secret()));
        return command.with("initiator", access.initiators).with("client", access.clients);
    }

    private void change(IscsiTarget target, Optional<String> iqn, Access access) {
        if (!iqn.orElse(target.iqn()).equals(target.iqn())) {
            throw new Invalid("iqn", iqn.orElseThrow(), target.iqn() + ", because initiators know the target by it");
        }
        if (access.statedClients().isEmpty() && !target.admitsAll()) {
            throw OpenAccess.refusal(plan.draft, target);
        }
        boolean newUser = !access.user.equals(target.chapUser());
        Optional<Requests.Chap> chap = access.user.filter(any -> newUser).map(access::chap);
        IscsiTarget changed = apply(new Requests.TargetChange(
                plan.name,
                target.name(),
                Optional.of(access.initiators),
                access.statedClients(),
                List.of(),
                List.of(),
                newUser ? Optional.of(chap) : Optional.empty()));
        if (!changed.equals(target)) {
            plan.differs(
                    Action.UPDATE,
                    "target " + target.name(),
                    GroupExport.of(target).changesTo(GroupExport.of(changed)));
            plan.run(withAccess(new Arguments("target set", plan.name, target.name()), access, chap)
                    .with("every-initiator", access.initiators.isEmpty())
                    .with("everyone", access.clients.isEmpty())
                    .with("no-chap", newUser && chap.isEmpty()));
        }
    }

    private IscsiTarget apply(Requests.TargetChange change) {
        IscsiTarget changed = TargetRules.changed(plan.draft, change, TargetPlanner::serial);
        plan.draft = TargetRules.with(plan.draft, TargetRules.need(plan.draft, change.name()), changed);
        return changed;
    }

    /** Plans a target's LUNs. A LUN's number defaults to the previous LUN's number plus one. */
    private void planLuns(String target, List<Disk> disks) {
        Set<Integer> listed = new HashSet<>();
        int previous = 0;
        for (Disk disk : disks) {
            int number = disk.number.orElse(previous + 1);
            previous = number;
            if (listed.add(number)) {
                disk.object.check(() -> planLun(target, number, disk));
            } else {
                disk.object.problem("number", "a number that no earlier LUN has");
            }
        }
        List<Integer> removed = TargetRules.need(plan.draft, target).luns().stream()
                .map(Lun::number)
                .filter(number -> !listed.contains(number) && plan.removes("LUN " + number + " of target " + target))
                .toList();
        if (!removed.isEmpty()) {
            plan.run(new Arguments("target set", plan.name, target).with("remove", removed));
        }
    }

    private void planLun(String target, int number, Disk disk) {
        List<Lun> luns = TargetRules.need(plan.draft, target).luns();
        Optional<Lun> existing =
                luns.stream().filter(lun -> lun.number() == number).findFirst();
        String object = "LUN " + number + " of target " + target;
        int next = luns.stream().mapToInt(Lun::number).max().orElse(0) + 1;
        if (existing.isEmpty() && number != next) {
            throw new Invalid("number", number, next + ", because a new LUN gets the next number");
        } else if (existing.isEmpty()) {
            apply(new Requests.TargetChange(
                    plan.name,
                    target,
                    Optional.empty(),
                    Optional.empty(),
                    List.of(new Requests.NewLun(disk.volume, disk.bytes)),
                    List.of()));
            plan.differs(Action.CREATE, object, Entry.size(disk.bytes));
            plan.run(new Arguments("target set", plan.name, target)
                    .with("add", disk.bytes)
                    .with("volume", disk.volume));
        } else if (!existing.get().volume().equals(disk.volume)) {
            throw new Invalid("volume", disk.volume, existing.get().volume() + ", because a LUN cannot move");
        } else if (disk.bytes < existing.get().bytes()) {
            throw new Invalid(
                    "size",
                    Entry.size(disk.bytes),
                    "at least " + Entry.size(existing.get().bytes()) + ", because a LUN cannot shrink");
        } else if (disk.bytes > existing.get().bytes()) {
            plan.differs(
                    Action.UPDATE,
                    object,
                    "size: " + Entry.size(existing.get().bytes()) + " -> " + Entry.size(disk.bytes));
            plan.run(new Arguments("target grow", plan.name, target)
                    .with("lun", number)
                    .with("size", disk.bytes));
        }
    }
}
