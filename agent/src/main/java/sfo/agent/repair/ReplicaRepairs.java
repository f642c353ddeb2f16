package sfo.agent.repair;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.config.load.Settings;
import sfo.ops.api.HostException;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.ResyncGate.Marks;
import sfo.ops.volume.repair.Replica;
import sfo.ops.volume.repair.VolumeRepair;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.BlockRequest;
import sfo.protocol.peer.MarksRequest;

/** Gives a volume's repairs access to another member's disk, and answers such requests. Its methods block. */
public record ReplicaRepairs(Supplier<Settings> settings, Supplier<HelloClient> peers, Supplier<Comparison> mirror) {
    /** Empty unless the volume has a managed block mirror, and a usable disk here. */
    public Optional<VolumeRepair> of(String group, Volume volume, String other) throws HostException {
        AtomicReference<String> answered = new AtomicReference<>("");
        Replica replica = new Replica() {
            @Override
            public String appliance() {
                return other;
            }

            @Override
            public Optional<byte[]> read(long at, int bytes) throws HostException {
                var request = new BlockRequest(group, volume.name(), at, bytes);
                return content(other, bytes, ask(other, BlockRequest.PATH, request, answered));
            }
        };
        return mirror.get()
                .localCopy(group, volume)
                .map(copy -> new VolumeRepair(settings.get().appliance(), copy, replica));
    }

    /** Empty if the other appliance's release cannot send them. */
    Optional<Marks> marks(String group, Volume volume, String other) throws HostException {
        try {
            byte[] answer =
                    ask(other, MarksRequest.PATH, new MarksRequest(group, volume.name()), new AtomicReference<>(""));
            return content(other, answer.length - 1, answer)
                    .map(json -> Json.read(new String(json, StandardCharsets.UTF_8), Marks.class));
        } catch (Replica.Unsupported older) {
            return Optional.empty();
        }
    }

    /** Either network may be the only one that works, so the address that last {@code answered} is tried first. */
    private byte[] ask(String other, String path, Object request, AtomicReference<String> answered)
            throws HostException {
        Settings.Peer peer =
                settings.get().server(other).orElseThrow(() -> new HostException(other + " is not a peer"));
        HostException failure = new HostException(other + " is not responding");
        for (String host : Stream.of(answered.get(), peer.mirrorAddress(), peer.host())
                .filter(it -> !it.isEmpty())
                .distinct()
                .toList()) {
            try {
                Settings.Peer at = new Settings.Peer(other, host, peer.port(), peer.helloPort(), host);
                byte[] answer = peers.get().download(at, path, request);
                answered.set(host);
                return answer;
            } catch (PeerEndpoint.Unknown e) {
                throw new Replica.Unsupported(other);
            } catch (IOException e) {
                failure = new HostException("no answer from " + other + ": " + HelloClient.describe(e), e);
            }
        }
        throw failure;
    }

    static Optional<byte[]> content(String other, int bytes, byte[] answer) throws HostException {
        if (answer.length > 0 && answer.length == bytes + 1 && answer[0] == BlockRequest.DATA) {
            return Optional.of(Arrays.copyOfRange(answer, 1, answer.length));
        } else if (answer.length == 1 && answer[0] == BlockRequest.UNREADABLE) {
            return Optional.empty();
        }
        throw new HostException(
                answer.length > 0 && answer[0] == BlockRequest.REFUSED
                        ? other + " refused: " + new String(answer, 1, answer.length - 1, StandardCharsets.UTF_8)
                        : other + " sent an incomplete answer");
    }

    /** @param groups finds a group's definition on this appliance */
    public List<PeerEndpoint<?>> endpoints(Function<String, Optional<GroupDefinition>> groups) {
        return List.of(
                new PeerEndpoint<>(
                        BlockRequest.PATH,
                        BlockRequest.class,
                        (caller, request) -> answer(mirror.get(), groups.apply(request.group()), caller, request)),
                new PeerEndpoint<>(
                        MarksRequest.PATH,
                        MarksRequest.class,
                        (caller, request) -> answer(mirror.get(), groups.apply(request.group()), caller, request)));
    }

    private static Volume volumeOf(Optional<GroupDefinition> known, String caller, String group, String volume)
            throws HostException {
        return known.filter(it -> it.members().contains(caller))
                .orElseThrow(() -> new HostException(caller + " is not known as a member of group " + group))
                .volume(volume)
                .orElseThrow(() -> new HostException("group " + group + " has no volume " + volume));
    }

    static byte[] answer(Comparison mirror, Optional<GroupDefinition> known, String caller, MarksRequest request) {
        try {
            Marks marks = mirror.resyncGate(request.group(), volumeOf(known, caller, request.group(), request.volume()))
                    .orElseThrow(
                            () -> new HostException("volume " + request.volume() + " is not on managed DRBD there"))
                    .marks();
            return tagged(BlockRequest.DATA, Json.bytes(marks));
        } catch (HostException e) {
            return refused(e);
        }
    }

    static byte[] answer(Comparison mirror, Optional<GroupDefinition> known, String caller, BlockRequest request) {
        try {
            Volume volume = volumeOf(known, caller, request.group(), request.volume());
            if (request.offset() < 0
                    || request.bytes() <= 0
                    || request.bytes() > Replica.MOST_BYTES
                    || request.offset() > volume.bytes() - request.bytes()) {
                throw new HostException("cannot send " + request.bytes() + " bytes at " + request.offset()
                        + "; expected at most " + Replica.MOST_BYTES + " bytes within the volume");
            }
            return mirror.localCopy(request.group(), volume)
                    .orElseThrow(() -> new HostException("volume " + volume.name() + " has no usable disk there"))
                    .backing()
                    .read(request.offset(), request.bytes())
                    .map(content -> tagged(BlockRequest.DATA, content))
                    .orElse(new byte[] {BlockRequest.UNREADABLE});
        } catch (HostException e) {
            return refused(e);
        }
    }

    private static byte[] refused(HostException why) {
        return tagged(BlockRequest.REFUSED, String.valueOf(why.getMessage()).getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] tagged(byte tag, byte[] content) {
        return ByteBuffer.allocate(1 + content.length).put(tag).put(content).array();
    }
}
