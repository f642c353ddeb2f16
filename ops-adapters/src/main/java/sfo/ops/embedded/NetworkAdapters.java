package sfo.ops.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import sfo.ops.api.Adapter;
import sfo.protocol.json.Json;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Mac;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/**
 * Simulates a group's namespace as a directory, and each interface as a file in it. An open interface also answers on
 * its addresses.
 */
record NetworkAdapters(EmbeddedHost host) {
    private static final String PAUSED = "paused";

    private enum State {
        CLOSED,
        /** The link is up and verified. */
        RAISED,
        /** Clients are served. */
        OPEN
    }

    private record Interface(String slot, String device, String mac, List<String> addresses, State state) {
        Interface turned(State to) {
            return new Interface(slot, device, mac, addresses, to);
        }

        boolean answers() {
            return state == State.OPEN;
        }
    }

    List<Adapter<? extends Resource>> all() {
        return List.of(
                groupHost(),
                closed(),
                Leases.adapter(host),
                free(),
                new Opening<>(Resource.RaisedInterface.class, Resource.RaisedInterface::definition, State.RAISED),
                new Opening<>(Resource.OpenInterface.class, Resource.OpenInterface::definition, State.OPEN));
    }

    static Path groupHost(World world, String appliance, String group) {
        return world.run(appliance).resolve("hosts").resolve(group);
    }

    static void pause(World world, String appliance, String group, boolean paused) throws IOException {
        Path folder = groupHost(world, appliance, group);
        if (!paused) {
            Files.deleteIfExists(folder.resolve(PAUSED));
        } else if (Files.isDirectory(folder)) {
            Files.writeString(folder.resolve(PAUSED), "");
        }
    }

    static boolean isPaused(World world, String appliance, String group) {
        return Files.exists(groupHost(world, appliance, group).resolve(PAUSED));
    }

    private Path folder(String group) {
        return groupHost(host.world(), host.appliance(), group);
    }

    private Path interfaces(String group) {
        return folder(group).resolve("interfaces");
    }

    private Optional<Interface> read(String group, String slot) throws IOException {
        return Disk.read(interfaces(group).resolve(slot), Interface.class);
    }

    private void put(String group, Interface wanted) throws IOException {
        World world = host.world();
        if (!wanted.answers()) {
            for (String address : wanted.addresses()) {
                world.silence(address, host.appliance());
            }
        }
        Disk.write(interfaces(group).resolve(wanted.slot()), wanted);
        if (wanted.answers()) {
            long boot = world.power(host.appliance()).boot();
            for (String address : wanted.addresses()) {
                world.answer(new World.Wire(address, host.appliance(), boot, wanted.mac(), group));
            }
        }
    }

    private void remove(String group, String slot) throws IOException {
        Optional<Interface> there = read(group, slot);
        if (there.isPresent()) {
            put(group, there.get().turned(State.CLOSED));
            Files.deleteIfExists(interfaces(group).resolve(slot));
        }
    }

    private Interface wanted(FailoverInterface definition, State state) throws IOException {
        Nic nic = definition.nics().get(host.appliance());
        if (nic == null) {
            throw new IOException(
                    "interface " + definition.slot() + " has no NIC on " + host.appliance() + " (it has one on "
                            + String.join(", ", new TreeSet<>(definition.nics().keySet())) + ")");
        }
        List<String> addresses =
                definition.addresses().stream().map(Cidr::host).sorted().toList();
        String mac = definition.mac().mac().map(Mac::value).orElse(host.nicMac(nic.device()));
        return new Interface(definition.slot(), nic.device(), mac, addresses, state);
    }

    private static Facts facts(Optional<Interface> there) {
        return there.map(i -> Facts.of(
                        "interface",
                        Json.text(i.turned(State.CLOSED)),
                        "state",
                        i.state().name()))
                .orElse(Facts.NOTHING);
    }

    /** Whether the interface matches the definition and has reached at least the state {@code least}. */
    private boolean matches(FailoverInterface definition, Facts facts, State least) {
        try {
            return !facts.isNothing()
                    && facts.get("interface").equals(Json.text(wanted(definition, State.CLOSED)))
                    && State.valueOf(facts.get("state")).compareTo(least) >= 0;
        } catch (IOException noNicHere) {
            return false;
        }
    }

    static void needGroupHost(EmbeddedHost host, String group) throws IOException {
        if (!Files.isDirectory(groupHost(host.world(), host.appliance(), group))) {
            throw new IOException("the network namespace of group " + group + " does not exist on " + host.appliance());
        }
    }

    private void putBack(String group, String slot, Facts before) throws IOException {
        if (before.isNothing()) {
            remove(group, slot);
        } else {
            Interface was = Json.read(before.get("interface"), Interface.class);
            put(group, was.turned(State.valueOf(before.get("state"))));
        }
    }

    private Adapter<Resource.GroupHost> groupHost() {
        return new Simple<>(Resource.GroupHost.class, host) {
            @Override
            Facts look(Resource.GroupHost r) {
                return Files.isDirectory(folder(r.group())) ? Facts.of("group-host", "there") : Facts.NOTHING;
            }

            @Override
            public boolean holds(Resource.GroupHost r, Facts facts) {
                return !facts.isNothing();
            }

            @Override
            void make(Resource.GroupHost r) throws IOException {
                Files.createDirectories(interfaces(r.group()));
            }

            @Override
            void putBack(Resource.GroupHost r, Facts before) throws IOException {
                if (before.isNothing()) {
                    for (String slot : Disk.names(interfaces(r.group()))) {
                        remove(r.group(), slot);
                    }
                    Disk.deleteTree(folder(r.group()));
                } else {
                    make(r);
                }
            }
        };
    }

    private Adapter<Resource.ClosedInterface> closed() {
        return new Simple<>(Resource.ClosedInterface.class, host) {
            @Override
            Facts look(Resource.ClosedInterface r) throws IOException {
                return facts(read(r.group(), r.definition().slot()));
            }

            @Override
            public boolean holds(Resource.ClosedInterface r, Facts facts) {
                // An open interface also counts, so that a recovering saga sees this step as done.
                return matches(r.definition(), facts, State.CLOSED);
            }

            @Override
            void make(Resource.ClosedInterface r) throws IOException {
                needGroupHost(host, r.group());
                remove(r.group(), r.definition().slot());
                put(r.group(), wanted(r.definition(), State.CLOSED));
            }

            @Override
            void putBack(Resource.ClosedInterface r, Facts before) throws IOException {
                NetworkAdapters.this.putBack(r.group(), r.definition().slot(), before);
            }
        };
    }

    private Optional<String> otherHolder(FailoverInterface definition) throws IOException {
        for (Cidr address : definition.addresses()) {
            for (World.Wire wire : host.world().holders(address.host())) {
                if (!wire.appliance().equals(host.appliance())
                        && host.world().linked(host.appliance(), wire.appliance())) {
                    return Optional.of(address.host() + " answers from " + wire.mac() + " (" + wire.appliance() + ")");
                }
            }
        }
        return Optional.empty();
    }

    private Adapter<Resource.FreeAddress> free() {
        return new Simple<>(Resource.FreeAddress.class, host) {
            @Override
            Facts look(Resource.FreeAddress r) throws IOException {
                return otherHolder(r.definition())
                        .map(who -> Facts.of("in-use", who))
                        .orElse(Facts.of("free", "yes"));
            }

            @Override
            public boolean holds(Resource.FreeAddress r, Facts facts) {
                return facts.get("free").equals("yes");
            }

            @Override
            void make(Resource.FreeAddress r) throws IOException {
                Optional<String> other = otherHolder(r.definition());
                if (other.isPresent()) {
                    throw new IOException(other.get() + ": the address is in use");
                }
            }

            @Override
            void putBack(Resource.FreeAddress r, Facts before) {
                // A check has nothing to revert.
            }
        };
    }

    /** Raises or opens an interface. Reverting restores its previous state, or closes it. */
    private final class Opening<R extends Resource> extends Simple<R> {
        private final Function<R, FailoverInterface> definitions;
        private final State to;

        Opening(Class<R> kind, Function<R, FailoverInterface> definitions, State to) {
            super(kind, host);
            this.definitions = definitions;
            this.to = to;
        }

        @Override
        Facts look(R r) throws IOException {
            return facts(read(r.group(), definitions.apply(r).slot()));
        }

        @Override
        public boolean holds(R r, Facts facts) {
            return matches(definitions.apply(r), facts, to);
        }

        @Override
        void make(R r) throws IOException {
            needGroupHost(host, r.group());
            FailoverInterface definition = definitions.apply(r);
            String slot = definition.slot();
            Optional<Interface> there = read(r.group(), slot);
            if (there.isEmpty()) {
                throw new IOException("interface " + slot + " is not in the network namespace of group " + r.group()
                        + " on " + host.appliance() + ": the interface must be created before it can be opened");
            }
            Optional<String> other = otherHolder(definition);
            if (other.isPresent()) {
                throw new IOException(other.get() + ": the address must be released before " + slot
                        + " can be opened on this appliance");
            }
            if (!host.world().carrier(host.appliance())) {
                throw new IOException("no carrier on " + host.appliance() + ": " + slot + " cannot be announced");
            }
            if (there.get().state().compareTo(to) < 0) {
                put(r.group(), wanted(definition, to));
            }
        }

        @Override
        void putBack(R r, Facts before) throws IOException {
            String slot = definitions.apply(r).slot();
            if (before.isNothing()) {
                Optional<Interface> there = read(r.group(), slot);
                if (there.isPresent()) {
                    put(r.group(), there.get().turned(State.CLOSED));
                }
            } else {
                NetworkAdapters.this.putBack(r.group(), slot, before);
            }
        }
    }
}
