package sfo.agent.cli.command;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.StatusPage;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;

/** Base class of read-only subcommands: renders a view, and prints only that view with {@code --json}. */
public abstract class Look extends Subcommand {
    @Override
    protected String render(Object body) {
        return Render.any(body, session().now(), width());
    }

    @Override
    protected boolean onlyBody() {
        return true;
    }

    protected final Views.StatusView status(@Nullable String group) {
        Views.StatusView status = await(operations().appliance().status());
        if (group == null) {
            return status;
        }
        List<Views.GroupView> chosen = status.groups().stream()
                .filter(g -> g.definition().name().equals(group))
                .toList();
        if (chosen.isEmpty()) {
            throw new Invalid(
                    "group",
                    group,
                    oneOf(
                            status.groups().stream()
                                    .map(g -> g.definition().name())
                                    .toList(),
                            "sfo group create"));
        }
        return new Views.StatusView(
                status.appliance(),
                status.version(),
                status.bootIdentity(),
                status.members(),
                chosen,
                status.defaultEngine());
    }

    /** The status to print. Config backups are included only for JSON; {@link #page} adds them to the text output. */
    protected final Views.StatusView shown(@Nullable String group) {
        return json ? status(group).withBackups(backups().orElse(List.of())) : status(group);
    }

    protected final String page(Views.StatusView status) {
        return new StatusPage(
                        status,
                        backups(),
                        operations().alerts().findings().orElse(List.of()),
                        verbose,
                        session().now())
                .text(width());
    }

    private Optional<List<Views.BackupView>> backups() {
        return await(operations().backups().listPromptly());
    }

    /** Shows something of the group that its first argument names. */
    public abstract static class AtGroup extends Look {
        @Parameters(index = "0", paramLabel = "GROUP", description = "The group's name.")
        protected String group = "";
    }

    /** Prompts for the group if it is not given. */
    public abstract static class AtOptionalGroup extends Look {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "The group's name.")
        protected @Nullable String group;
    }

    /** Shows all groups, unless one is given. */
    public abstract static class AtGroups extends Look {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "Show only this group.")
        protected @Nullable String group;

        protected final <T> Map<String, T> byGroup(Function<GroupDefinition, T> part) {
            Map<String, T> parts = new LinkedHashMap<>();
            status(group).groups().forEach(view -> parts.put(view.definition().name(), part.apply(view.definition())));
            return parts;
        }
    }
}
