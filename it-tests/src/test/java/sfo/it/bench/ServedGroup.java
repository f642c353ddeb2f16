package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** Appliances in namespaces, of which a serves a mirrored volume by NFS and SMB, and b is its standby. */
public final class ServedGroup implements AutoCloseable {
    public static final Duration LIMIT = Duration.ofMinutes(2);

    public final NamespaceLab lab;
    public final Sfo sfo;
    private final List<String> appliances;

    /** @param appliances the members, and {@code w} for a witness */
    public ServedGroup(String... appliances) throws IOException {
        this(NamespaceLab.of(List.of(appliances)), appliances);
    }

    private ServedGroup(NamespaceLab lab, String[] appliances) {
        this(lab, lab, List.of(appliances));
    }

    /** @param agents the lab that runs the agents, on the network of {@code lab} */
    public ServedGroup(NamespaceLab lab, Lab agents, List<String> appliances) {
        this.appliances = appliances;
        this.lab = lab;
        lab.closeAtExit();
        sfo = new Sfo(agents);
    }

    /** Before {@link #serve}: a and b get fence devices that only record their state. */
    public void withDummyFences() throws IOException {
        withDummyFences("");
    }

    /** @param options further options of the fence agent, each after a comma */
    public void withDummyFences(String options) throws IOException {
        for (String peer : Lab.APPLIANCES) {
            Path state = Files.writeString(lab.folder().resolve("power-" + peer), "on");
            Path settings = lab.folder().resolve(peer.equals("a") ? "b" : "a").resolve("sfo.conf");
            String entry = "{ appliance = " + peer + ",";
            Files.writeString(
                    settings,
                    Files.readString(settings)
                            .replace(
                                    entry,
                                    entry + " fence { agent = fence_dummy, options { status_file = \"" + state + "\""
                                            + options + " } },"));
        }
    }

    /** @param options further options of {@code sfo group create} */
    public void serve(String options) throws IOException {
        powerOn();
        create(options, "");
    }

    public void powerOn() throws IOException {
        for (String appliance : appliances) {
            lab.powerOn(appliance);
        }
    }

    /** @param volumeOptions further options of {@code sfo cdp create} */
    public void create(String options, String volumeOptions) throws IOException {
        StringBuilder create = new StringBuilder(
                "group create demo --home a --address " + Lab.ADDRESS + "/24 --gateway 10.77.0.254 -y " + options);
        for (String appliance : appliances) {
            create.append(
                    appliance.equals(NamespaceLab.WITNESS)
                            ? " --witness w"
                            : " --member " + appliance + " --nic " + appliance + "=eth0");
        }
        awaitAllUp();
        sfo.awaitDone("a", LIMIT, create.toString().split(" +"));
        for (List<String> words : lab.served().subList(1, lab.served().size())) {
            must("a", (String.join(" ", words) + " " + (words.contains("cdp") ? volumeOptions : "")).strip());
        }
        awaitReady("a", "b");
    }

    public void awaitAllUp() throws IOException {
        for (String appliance : appliances) {
            sfo.await(
                    appliance,
                    "all agents are up",
                    LIMIT,
                    status -> status.path("members").findValuesAsText("state").stream()
                                    .filter("up"::equals)
                                    .count()
                            == appliances.size());
        }
    }

    public void awaitReady(String active, String standby) throws IOException {
        sfo.awaitMirrors(active, standby, LIMIT);
        sfo.awaitDone(standby, LIMIT, "check", Lab.GROUP);
    }

    /** Waits until the standby is recorded as current. */
    public void awaitVote(String active, String standby) throws IOException {
        sfo.await(
                active,
                "every link holds writes",
                LIMIT,
                status -> Set.copyOf(Sfo.group(status).findValuesAsText("hold")).equals(Set.of("ON")));
        awaitReady(active, standby);
    }

    public void awaitServedBy(String appliance) throws IOException {
        sfo.await(
                appliance,
                appliance + " serves",
                LIMIT,
                status -> Sfo.group(status).path("servedHere").asBoolean());
    }

    public String must(String appliance, String command) throws IOException {
        return sfo.must(appliance, command.split(" "));
    }

    public Exec.Output type(String appliance, String command) throws IOException {
        return lab.sfo(appliance, LIMIT, List.of(command.split(" ")));
    }

    /** Runs a shell script on an appliance. */
    public String sh(String appliance, String script) throws IOException {
        return run(lab.inside(appliance, List.of("sh", "-ec", script)));
    }

    public String run(List<String> argv) throws IOException {
        try {
            return new Exec().need(Call.within(LIMIT), argv, "");
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** The generation of the claim that an appliance knows. Every attempt to fail over raises it. */
    public long generation(String appliance) throws IOException {
        return Sfo.group(sfo.status(appliance)).path("claim").path("generation").asLong(-1);
    }

    public void awaitWrite(Workload client) throws IOException, InterruptedException {
        if (!client.log().awaitAfter(System.nanoTime(), LIMIT)) {
            throw new IOException(
                    "no successful I/O: " + client.log().lastError().orElse("it is still pending"));
        }
    }

    /** Ends the client's work, and fails unless every acknowledged write is there. */
    public void needNothingLost(Workload client) throws IOException, InterruptedException {
        awaitWrite(client);
        client.stop();
        Workload.Verdict verdict = client.verify();
        if (verdict.acknowledged() == 0 || !verdict.lost().isEmpty()) {
            throw new IOException("writes were lost: " + verdict);
        }
    }

    @Override
    public void close() {
        lab.close();
    }
}
