package sfo.agent.demo;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import sfo.agent.control.client.ControlSocket;
import sfo.agent.lab.Forwarder;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;

/** {@code sfo demo --web}: keeps the pair running, with its dashboards, and reads commands until the user quits. */
final class WebDemo {
    /** The interval between the client's writes. At this rate, its file is full after nine hours. */
    private static final Duration PACE = Duration.ofMillis(500);

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private static final String HELP = """
            Commands:
              cut a, cut b     Cut the power of an appliance
              on a, on b       Power it on again
              failover         Take over on the standby
              undo             Fail back to appliance a
              move             Move the group to the standby
              status           Show the state of the group and the client
              sfo ARGS         Run any other command on the active appliance, such as: sfo history
              b sfo ARGS       Run it on a given appliance, such as: b sfo check demo
              help             Show this list and the dashboards' addresses
              quit             Check for lost writes, remove everything and exit
            """;

    /** The result of the client's final verification. */
    record Result(
            String mode,
            @JsonProperty("acknowledged_writes") long acknowledgedWrites,
            @JsonProperty("lost_writes") long lostWrites) {}

    private final Lab lab;
    private final PrintStream out;
    private final DemoPair pair;
    private final Workload client;
    private final String dashboards;

    private WebDemo(Lab lab, PrintStream out, Workload client, String dashboards) {
        this.lab = lab;
        this.out = out;
        this.pair = new DemoPair(lab, out::println);
        this.client = client;
        this.dashboards = dashboards;
    }

    /** @param say receives the steps of the setup */
    static Result run(Lab lab, String mode, Consumer<String> say, BufferedReader in, PrintStream out)
            throws IOException {
        lab.enableHttp();
        new DemoScript(lab, mode, say).setUp();
        try (Forwarder a = Forwarder.start(() -> lab.connectHttp("a"));
                Forwarder b = Forwarder.start(() -> lab.connectHttp("b"));
                Workload client = lab.writer(PACE)) {
            client.start();
            say.accept("client started: " + Figures.label(client.name()));
            String dashboards = """
                    Dashboards:
                      b (standby)  http://127.0.0.1:%s/  Open this one: it stays up when you cut the power of a
                      a (home)     http://127.0.0.1:%s/
                    """.formatted(b.port(), a.port()) + enableActions(lab);
            WebDemo demo = new WebDemo(lab, out, client, dashboards);
            demo.prompt(in);
            Workload.Verdict verdict = demo.verify();
            return new Result(mode, verdict.acknowledged(), verdict.lost().size());
        }
    }

    /** Returns the lines that show the tokens. */
    private static String enableActions(Lab lab) throws IOException {
        Exec.Output output = ControlSocket.ask(
                lab.socket("a"),
                LIMIT,
                List.of("dashboard", "set", "--actions=on", "--storage-actions=on", "--json"),
                lab.folder());
        if (!output.ok()) {
            throw new IOException("cannot turn on the dashboard's actions: " + output.out() + output.err());
        }
        JsonNode body = Json.MAPPER.readTree(output.out()).path("body");
        return "  Operator token, to fail over and move:          "
                + body.path("operatorToken").asText() + "\n  Storage token, for shares, users and snapshots: "
                + body.path("storageToken").asText() + "\n";
    }

    private void prompt(BufferedReader in) throws IOException {
        boolean terminal = System.getProperty("sfo.terminal", "").startsWith("in");
        out.println();
        help();
        out.println("Try: cut a, then failover, on a and undo.");
        while (true) {
            out.print("\ndemo> ");
            out.flush();
            String line = in.readLine();
            if (line == null || !terminal) {
                out.println(line == null ? "quit" : line);
            }
            if (line == null || List.of("quit", "exit").contains(line.strip())) {
                return;
            }
            try {
                execute(DemoInput.arguments(line));
            } catch (IllegalArgumentException e) {
                out.println(e.getMessage());
            } catch (IOException e) {
                out.println("Failed: " + e.getMessage() + "\nTo see the current state, type: status");
            }
        }
    }

    private void help() {
        out.println(dashboards);
        out.println(HELP);
    }

    private void execute(List<String> typed) throws IOException {
        if (typed.isEmpty()) {
            return;
        }
        List<String> rest = typed.subList(1, typed.size());
        switch (typed.get(0)) {
            case "help", "?" -> help();
            case "cut" -> pair.cut(appliance(typed));
            case "on" -> pair.powerOn(appliance(typed));
            case "failover" -> sfo(standby(), forGroup(typed));
            case "undo", "failback", "move" -> sfo(activeOrAny(), forGroup(typed));
            case "status" -> {
                sfo(activeOrAny(), typed);
                out.println("Client: " + client.log().count() + " writes acknowledged");
            }
            case "a", "b" -> sfo(typed.get(0), rest.indexOf("sfo") == 0 ? rest.subList(1, rest.size()) : rest);
            case "sfo" -> sfo(rest.indexOf("failover") == 0 ? standby() : activeOrAny(), rest);
            default ->
                out.println("Unknown command \"" + typed.get(0) + "\". To pass it to the agent, type: sfo "
                        + typed.get(0) + ". For the list of commands, type: help");
        }
    }

    private static String appliance(List<String> typed) {
        if (typed.size() != 2 || !Lab.APPLIANCES.contains(typed.get(1))) {
            throw new IllegalArgumentException("Expected one appliance, a or b. For example: " + typed.get(0) + " a");
        }
        return typed.get(1);
    }

    /** Adds the group's name, unless the user typed one. */
    private static List<String> forGroup(List<String> typed) {
        List<String> arguments = new ArrayList<>(typed);
        if (typed.size() == 1 || typed.get(1).startsWith("-")) {
            arguments.add(1, Lab.GROUP);
        }
        return arguments;
    }

    private String activeOrAny() throws IOException {
        Optional<String> active = pair.active();
        return active.isPresent() ? active.get() : lastPowered();
    }

    private String standby() throws IOException {
        Optional<String> standby = pair.active().map(DemoPair::other);
        return standby.isPresent() ? standby.get() : lastPowered();
    }

    private String lastPowered() {
        List<String> powered = pair.powered();
        if (powered.isEmpty()) {
            throw new IllegalArgumentException("Both appliances are off. To power one on, type: on a");
        }
        return powered.get(powered.size() - 1);
    }

    private void sfo(String appliance, List<String> arguments) {
        if (!pair.powered().contains(appliance)) {
            out.println("Appliance " + appliance + " is off. To power it on, type: on " + appliance);
            return;
        }
        if (arguments.indexOf("watch") == 0) {
            out.println("sfo watch does not end, so it cannot run at this prompt. Use the dashboard, or type: status");
            return;
        }
        out.println(appliance + "# sfo " + String.join(" ", arguments));
        Exec.Output output = ControlSocket.ask(
                lab.socket(appliance),
                LIMIT,
                arguments.isEmpty() ? List.of("--help") : arguments,
                Path.of("").toAbsolutePath());
        out.println((output.out() + output.err()).stripTrailing());
        if (!output.ok()) {
            out.println("(exit code " + output.exit() + ")");
        }
    }

    private Workload.Verdict verify() throws IOException {
        try {
            pair.restoreService();
            client.stop();
            Workload.Verdict verdict = client.verify();
            verdict.lost().stream().limit(10).forEach(out::println);
            out.println(verdict.acknowledged() + " acknowledged writes checked, "
                    + verdict.lost().size() + " lost");
            return verdict;
        } catch (IOException e) {
            throw new IOException(
                    "cannot check the client's " + client.log().count() + " acknowledged writes: " + e.getMessage(), e);
        }
    }
}
