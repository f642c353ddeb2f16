package sfo.agent.cli.apply;

import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.cli.apply.ApplyPlan.Action;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.GroupSetting;
import sfo.agent.rules.definition.UnitRules;
import sfo.config.load.Section;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Names;

/** Plans changes to a group's individual settings and systemd units. */
record SettingsPlanner(ApplyPlan plan, Section file) {
    /**
     * If the file does not enable automatic failover, disables it as the first step, because some changes are refused
     * while it is enabled.
     */
    void planFirst() {
        if (!wantsAutoFailover()) {
            set(GroupSetting.AUTO_FAILOVER);
        }
    }

    void planServers() {
        Stream.of(GroupSetting.values())
                .filter(setting -> !setting.hasPreconditions())
                .forEach(this::set);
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
        set(GroupSetting.DRILL);
        if (wantsAutoFailover()) {
            set(GroupSetting.AUTO_FAILOVER);
        }
    }

    private boolean wantsAutoFailover() {
        return read(GroupSetting.AUTO_FAILOVER).equals(Optional.of("on"));
    }

    private Optional<String> read(GroupSetting setting) {
        return file.value(
                setting.key, text -> setting.type.parse(setting.key, setting.type.fromFile(text), plan.site.now()));
    }

    private void set(GroupSetting setting) {
        String key = setting.key;
        String current = setting.valueIn(plan.draft);
        Optional<String> given = read(setting);
        String wanted = given.orElse(setting.isKeptIfOmitted() ? current : setting.defaultValue);
        if (wanted.equals(current) || (given.isEmpty() && !plan.removes(key + " " + current))) {
            return;
        }
        if (given.isPresent()) {
            plan.differs(Action.UPDATE, key, current + " -> " + wanted);
        }
        try {
            plan.draft = GroupSetting.apply(
                    plan.draft, Map.of(setting, wanted), plan.site.now().atZone(ZoneOffset.UTC));
        } catch (Invalid e) {
            file.problem(key, e.expected());
        }
        plan.run(new Arguments("group set", plan.name).with(key, wanted));
    }
}
