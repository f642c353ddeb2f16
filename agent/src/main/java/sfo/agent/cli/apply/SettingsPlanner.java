package sfo.agent.cli.apply;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import sfo.agent.cli.apply.ApplyPlan.Action;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.ProtectionRules;
import sfo.agent.rules.definition.Timetable;
import sfo.agent.rules.definition.UnitRules;
import sfo.config.load.Section;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Names;
import sfo.protocol.model.ServerSettings;

/** Plans the changes of a group's single settings, and of its systemd units. */
record SettingsPlanner(ApplyPlan plan, Section file) {
    /** Automatic failover goes off before the changes that it rules out. */
    void planFirst() {
        Optional<Boolean> automatic = Values.flag(file, "auto-failover");
        if (!automatic.orElse(false)) {
            set(
                    "auto-failover",
                    plan.draft.autoFailover().isPresent() ? "on" : "off",
                    automatic.map(off -> "off"),
                    "off",
                    off -> plan.draft.withAutoFailover(Optional.empty()));
        }
    }

    void planServers() {
        ServerSettings servers = plan.draft.serverSettings();
        set(
                "durability",
                servers.relaxed() ? "relaxed" : "strict",
                file.value("durability", Values.word("strict", "relaxed")),
                "strict",
                any -> plan.draft);
        set(
                "nfs-lease",
                servers.nfsLease(),
                file.value(
                        "nfs-lease",
                        text -> servers.withNfsLease(Values.number(text)).nfsLease()),
                ServerSettings.DEFAULT.nfsLease(),
                any -> plan.draft);
        List<KernelServer> wanted = file.values("kernel", KernelServer::parse);
        for (KernelServer server : KernelServer.values()) {
            String object = "kernel server " + server.word();
            boolean on = wanted.contains(server);
            if (on != plan.draft.byKernel().contains(server) && (on || plan.removes(object))) {
                if (on) {
                    plan.differs(Action.CREATE, object, "");
                }
                file.check(() -> plan.draft = DefinitionRules.byKernel(plan.draft, server, on));
                plan.run(new Arguments("group set", plan.name).with(on ? "kernel" : "no-kernel", server.word()));
            }
        }
    }

    void planLast() {
        List<String> units = file.values("units", Names::unit);
        for (String unit : plan.draft.units()) {
            if (!units.contains(unit) && plan.removes("unit " + unit)) {
                plan.run(new Arguments("service remove", plan.name, unit));
            }
        }
        for (String unit : units) {
            if (!plan.draft.units().contains(unit)) {
                file.check(() -> plan.draft = UnitRules.with(plan.draft, unit, plan.site.groups()));
                plan.differs(Action.CREATE, "unit " + unit, "");
                plan.run(new Arguments("service add", plan.name, unit));
            }
        }
        set(
                "drill",
                plan.draft.drills().map(DrillSchedule::schedule).orElse("off"),
                file.value("drill", this::schedule),
                "off",
                any -> plan.draft);
        if (Values.flag(file, "auto-failover").orElse(false)) {
            set(
                    "auto-failover",
                    plan.draft.autoFailover().isPresent() ? "on" : "off",
                    Optional.of("on"),
                    "off",
                    on -> ProtectionRules.withAutoFailover(plan.draft, Optional.of(AutoFailover.on(plan.site.now()))));
        }
    }

    private String schedule(String text) {
        if (!text.equals("off") && Timetable.next(text, "UTC", plan.site.now()).isEmpty()) {
            throw new Invalid("drill", text, "a schedule with a date that exists");
        }
        return text;
    }

    /** @param key also the option of {@code sfo group set} */
    private <T> void set(String key, T current, Optional<T> given, T standard, Function<T, GroupDefinition> change) {
        T wanted = given.orElse(standard);
        if (wanted.equals(current) || (given.isEmpty() && !plan.removes(key + " " + current))) {
            return;
        }
        if (given.isPresent()) {
            plan.differs(Action.UPDATE, key, current + " -> " + wanted);
        }
        try {
            plan.draft = change.apply(wanted);
        } catch (Invalid e) {
            file.problem(key, String.valueOf(e.getMessage()).replaceFirst(".*?: expected ", ""));
        }
        plan.run(new Arguments("group set", plan.name).with(key, wanted));
    }
}
