package sfo.agent.cli.apply;

import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import sfo.agent.cli.apply.ApplyPlan.Action;
import sfo.agent.cli.command.Sizes;
import sfo.agent.cli.render.Render;
import sfo.agent.rules.definition.AutoRules;
import sfo.config.load.Section;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Names;

/** Plans a group's jobs. A changed service is replaced, which keeps its snapshots and copies. */
record ServicePlanner(ApplyPlan plan) {
    void plan(Section file) {
        List<AutoService> before = plan.draft.services();
        Set<String> listed = plan.each(file, "auto-services", name -> Names.name("job", name), this::plan);
        before.stream()
                .filter(service -> !listed.contains(service.name()) && plan.removes("auto-service " + service.name()))
                .forEach(service -> plan.run(new Arguments("job destroy", plan.name, service.name())));
    }

    private void plan(Section object, String name) {
        Optional<AutoService> existing = plan.draft.service(name);
        Optional<AutoService.Kind> kind =
                object.required("kind", "snap, scrub, sync or tier", Values.constant(AutoService.Kind.class));
        Optional<String> volume = plan.volume(object);
        Optional<String> at = object.required("at", "a schedule such as \"0 3 * * *\"", Function.identity());
        String zone = object.value("zone", AutoService::zone)
                .or(() -> existing.map(AutoService::zone))
                .orElseGet(() -> ZoneId.systemDefault().getId());
        int keep = Values.number(object, "keep").orElse(0);
        int keepDays = Values.number(object, "keep-days").orElse(0);
        String path = Values.text(object, "path");
        String to = Values.text(object, "to");
        boolean deletes = Values.flag(object, "delete").orElse(false);
        // Omitted copy options keep their current values, because their defaults depend on the release that created the
        // service.
        Optional<AutoService> same = existing.filter(
                service -> service.destination().equals(to) && kind.equals(Optional.of(service.kind())));
        Optional<Integer> keepDeleted =
                Values.number(object, "keep-deleted").or(() -> same.flatMap(AutoService::keepDeleted));
        Optional<Boolean> secrets = Values.flag(object, "secrets").or(() -> same.flatMap(AutoService::secrets));
        Optional<AutoService.Retention> unchanged = same.filter(
                        service -> service.kind() == AutoService.Kind.SYNC && keep == 0 && keepDays == 0)
                .map(AutoService::retention);
        String pattern = Values.text(object, "pattern");
        int olderThan = Values.number(object, "older-than").orElse(0);
        long largerThan = object.value("larger-than", Sizes::file).orElse(0L);
        boolean disabled = Values.flag(object, "disabled").orElse(false);
        plan.ifValid(
                object,
                () -> volume.ifPresent(on -> change(
                        existing,
                        new AutoService(
                                name,
                                kind.orElseThrow(),
                                on,
                                at.orElseThrow(),
                                zone,
                                unchanged.orElseGet(() -> new AutoService.Retention(keep, keepDays)),
                                path,
                                to,
                                deletes,
                                new AutoService.Selection(pattern, olderThan, largerThan),
                                !disabled,
                                plan.site.now(),
                                keepDeleted,
                                secrets))));
    }

    private void change(Optional<AutoService> existing, AutoService wanted) {
        String name = wanted.name();
        Entry entry = GroupExport.of(wanted);
        String changes = existing.map(service -> GroupExport.of(service).changesTo(entry))
                .orElse(wanted.schedule());
        if (changes.isEmpty()) {
            return;
        }
        plan.differs(existing.isEmpty() ? Action.CREATE : Action.UPDATE, "auto-service " + name, changes);
        if (existing.filter(service ->
                        service.enabled(wanted.enabled(), wanted.since()).equals(wanted))
                .isPresent()) {
            plan.run(new Arguments(wanted.enabled() ? "job enable" : "job disable", plan.name, name));
            return;
        }
        List<AutoService> others = plan.draft.services().stream()
                .filter(other -> !other.name().equals(name))
                .toList();
        plan.draft = AutoRules.with(plan.draft.withServices(others), wanted);
        Arguments create = new Arguments("job create", plan.name, name).with(Render.word(wanted.kind()), true);
        entry.values.keySet().removeAll(Set.of("name", "kind", "disabled"));
        entry.values.forEach(create::with);
        create.with("no-secrets", !wanted.secrets().orElse(true));
        plan.run(create.with("replace", existing.isPresent()));
        if (!wanted.enabled()) {
            plan.run(new Arguments("job disable", plan.name, name));
        }
    }
}
