package sfo.agent.cli.command;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.render.Render;
import sfo.agent.operations.Operations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Volume;

/** Base class of subcommands: common options and output of the result. An instance handles one request. */
public abstract class Subcommand extends BareCommand implements Callable<Integer> {

    @Option(names = "--json", description = "Print the result or error as one line of JSON.")
    public boolean json;

    @Option(
            names = {"-y", "--yes"},
            description = "Answer yes to all confirmation prompts.")
    public boolean yes;

    @Option(
            names = {"-v", "--verbose"},
            description = "Show more detail.")
    protected boolean verbose;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Record a reason for this action in the history.")
    String reason = "";

    @Nullable
    public Session session;

    /** Runs the command and returns its outcome. */
    protected abstract Answer run();

    /** Renders the answer's body as text. By default, the body is not shown. */
    protected String render(Object body) {
        return "";
    }

    @Override
    public final Integer call() {
        session().started(spec.commandLine().getParseResult());
        Answer answer = run();
        session().answered(answer);
        if (json) {
            session()
                    .json(
                            onlyBody()
                                            && answer.exit().code() == 0
                                            && answer.body().isPresent()
                                    ? answer.body().get()
                                    : answer);
        } else {
            String body = answer.body().map(this::render).orElse("");
            session().console.out(body);
            String end = Render.answer(answer, width());
            if (answer.exit().code() == 0) {
                session().console.out(end);
            } else {
                session().console.err(end);
            }
        }
        return answer.exit().code();
    }

    /** Whether {@code --json} prints only the answer's body, as read-only commands do. */
    protected boolean onlyBody() {
        return false;
    }

    public final Session session() {
        if (session == null) {
            throw new IllegalStateException("the command has no session");
        }
        return session;
    }

    public final <T> T await(CompletionStage<T> stage) {
        return session().await(stage);
    }

    /** Asks for confirmation unless {@code -y} was given. */
    protected final boolean confirmed(String question) {
        return session().confirmed(question, yes);
    }

    protected final Answer ifConfirmed(String question, Supplier<Answer> action) {
        return confirmed(question) ? action.get() : Session.unchanged();
    }

    protected final int width() {
        return session().console.width();
    }

    public final Operations operations() {
        return session().operations();
    }

    public final Requests.Operator operator() {
        return session().operator(reason);
    }

    protected final LiveSteps steps() {
        return new LiveSteps(session().console, json, verbose);
    }

    /**
     * Shows an operation's progress. The operation continues if the operator detaches.
     *
     * @param group the group's name, or empty if it is unknown
     */
    public final Answer follow(
            String what, String group, Function<Consumer<Progress>, CompletionStage<Answer>> operation) {
        session()
                .console
                .onDetach("sfo: detached; the " + what + " continues in the agent. See: sfo status " + group
                        + "   sfo history " + group);
        long begun = System.nanoTime();
        Answer answer = session().follow(operation, steps());
        String took = Render.millis((System.nanoTime() - begun) / 1_000_000);
        return json || answer.text().isEmpty() || !session().console.showsDuration()
                ? answer
                : answer.withText(answer.text() + " (" + took + " in total)");
    }

    protected final List<Views.GroupView> groups() {
        return await(operations().appliance().status()).groups();
    }

    /** Returns the given group name, or prompts for one. */
    protected final String group(@Nullable String given) {
        if (given != null) {
            return sfo.protocol.model.Names.name("group", given);
        }
        List<String> names = groupNames();
        if (!session().console.canAsk()) {
            throw new Session.Usage("GROUP is missing: expected " + oneOf(names, "sfo group create"));
        }
        return session().ask("group", names.size() == 1 ? names.get(0) : "", name -> {
            if (!names.contains(name)) {
                throw new Invalid("group", name, oneOf(names, "sfo group create"));
            }
            return name;
        });
    }

    protected final List<GroupDefinition> definitions() {
        return groups().stream().map(Views.GroupView::definition).toList();
    }

    protected final Optional<Views.GroupView> view(String group) {
        return groups().stream()
                .filter(view -> view.definition().name().equals(group))
                .findFirst();
    }

    protected final Optional<GroupDefinition> definition(String group) {
        return view(group).map(Views.GroupView::definition);
    }

    private List<String> groupNames() {
        return definitions().stream().map(GroupDefinition::name).toList();
    }

    /** @throws Invalid if this appliance knows no group of that name */
    public final GroupDefinition known(String group) {
        return definition(group)
                .orElseThrow(() -> Invalid.notFound("group", group, oneOf(groupNames(), "sfo group create")));
    }

    /** Returns the given volume name or the group's only volume, and otherwise prompts. */
    public final String volume(@Nullable String given, GroupDefinition definition) {
        List<String> there = definition.volumes().stream().map(Volume::name).toList();
        if (given != null) {
            return volume(given, there);
        }
        if (there.size() == 1) {
            return there.get(0);
        }
        if (there.isEmpty() || !session().console.canAsk()) {
            throw new Session.Usage("--volume is missing: expected " + oneOf(there, "sfo volume create"));
        }
        return session().ask("volume", "", text -> volume(text, there));
    }

    private static String volume(String name, List<String> there) {
        if (!there.contains(name)) {
            throw Invalid.notFound("volume", name, oneOf(there, "sfo volume create"));
        }
        return name;
    }

    /** Validates {@code --client} values and converts dotted netmasks to prefix lengths. */
    protected static List<String> normalizedClients(List<String> clients) {
        return clients.stream()
                .map(client -> client.contains("/")
                        ? client.substring(0, client.indexOf('/') + 1)
                                + Cidr.parse(client).prefix()
                        : Cidr.client(client))
                .toList();
    }

    public static String oneOf(List<String> names) {
        return "one of " + String.join(", ", names);
    }

    /** @param maker the command to suggest if there are no names */
    protected static String oneOf(List<String> names, String maker) {
        return names.isEmpty() ? "an existing name, but none exists yet; run: " + maker : oneOf(names);
    }
}
