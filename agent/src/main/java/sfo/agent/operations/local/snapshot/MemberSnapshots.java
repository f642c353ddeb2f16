package sfo.agent.operations.local.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import sfo.agent.group.GroupsPart;
import sfo.agent.membership.HelloClient;
import sfo.agent.operations.SnapshotOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.appliance.LocalPeers;
import sfo.agent.rules.definition.AutoRules;
import sfo.agent.rules.group.GroupState;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.VolumeSnapshots;
import sfo.protocol.control.SnapshotDirectory;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.BrowseRequest;
import sfo.protocol.peer.ImagePartRequest;
import sfo.protocol.peer.SnapshotRequest;

/** Sends snapshot requests to other members, and answers their requests. Its methods block. */
record MemberSnapshots(GroupsPart part, GroupAccess access, LocalPeers peers) {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    SnapshotOperations.Listing list(GroupDefinition group, String volume, boolean details) {
        String active = access.snapshot(group.name()).join().state().claim().appliance();
        boolean images = group.volume(volume)
                .filter(found -> !AutoRules.hasChecksums(found) && found.hasManagedMirror())
                .isPresent();
        List<String> silent = access.silentPeers().toCompletableFuture().join();
        List<SnapshotView> found = new ArrayList<>();
        List<Reason> missing = new ArrayList<>();
        for (String member : images ? group.members() : List.of(active)) {
            try {
                if (silent.contains(member)) {
                    throw new HostException(member + " is not responding");
                }
                found.addAll(
                        ask(member, new SnapshotRequest(SnapshotRequest.Verb.LIST, group.name(), volume, "", details))
                                .snapshots());
            } catch (HostException e) {
                missing.add(ReasonCode.SNAPSHOTS_UNKNOWN.warns(
                        "snapshots of " + group.name() + "/" + volume + " may be missing from the list: "
                                + e.getMessage(),
                        "check the agent on " + member));
            }
        }
        found.sort(Comparator.comparing(SnapshotView::takenAt));
        return new SnapshotOperations.Listing(found, missing);
    }

    void destroy(SnapshotView image) throws HostException {
        ask(
                image.appliance().orElseThrow(),
                new SnapshotRequest(SnapshotRequest.Verb.DESTROY, image.group(), image.volume(), image.id(), false));
    }

    private SnapshotRequest.Reply ask(String member, SnapshotRequest request) throws HostException {
        try {
            SnapshotRequest.Reply reply = member.equals(access.self())
                    ? answer(member, request)
                    : peers.post(member, SnapshotRequest.PATH, request, SnapshotRequest.Reply.class)
                            .join();
            if (!reply.error().isEmpty()) {
                throw new HostException(member + ": " + reply.error());
            }
            return reply;
        } catch (CompletionException e) {
            throw new HostException(member + ": " + HelloClient.describe(e), e);
        }
    }

    /** Reads an archive of another member's image, or of a path in it. */
    VolumeSnapshots.RemoteParts parts(SnapshotView image, String path) {
        String member = image.appliance().orElseThrow();
        return offset -> {
            byte[] reply;
            try {
                reply = peers.download(
                        member,
                        ImagePartRequest.PATH,
                        new ImagePartRequest(image.group(), image.volume(), image.id(), path, offset));
            } catch (IOException e) {
                throw new HostException(member + ": " + HelloClient.describe(e), e);
            }
            if (reply.length == 0) {
                throw new HostException(member + " did not send the next part of " + image.name() + " in time");
            }
            if (reply[0] != ImagePartRequest.DATA) {
                throw new HostException(member + ": " + new String(reply, 1, reply.length - 1, StandardCharsets.UTF_8));
            }
            return Arrays.copyOfRange(reply, 1, reply.length);
        };
    }

    /** @param mustBeActive whether only the active appliance may ask */
    private Volume sharedVolume(String caller, String group, String volume, boolean mustBeActive) throws HostException {
        Optional<GroupState> state = access.names().join().contains(group)
                ? Optional.of(access.snapshot(group).join().state())
                : Optional.empty();
        Volume found = state.flatMap(GroupState::definition)
                .filter(definition -> definition.voters().contains(caller))
                .flatMap(definition -> definition.volume(volume))
                .orElseThrow(() -> new HostException("it shares no such volume with " + caller));
        if (mustBeActive && !state.orElseThrow().claim().appliance().equals(caller)) {
            throw new HostException("only the active appliance may read or destroy its images");
        }
        return found;
    }

    byte[] answer(String caller, ImagePartRequest request) {
        try {
            sharedVolume(caller, request.group(), request.volume(), true);
            return framed(ImagePartRequest.DATA, part.host().snapshots().readPart(request));
        } catch (HostException e) {
            return framed(ImagePartRequest.ERROR, String.valueOf(e.getMessage()).getBytes(StandardCharsets.UTF_8));
        }
    }

    private static byte[] framed(byte kind, byte[] content) {
        return ByteBuffer.allocate(1 + content.length).put(kind).put(content).array();
    }

    SnapshotRequest.Reply answer(String caller, SnapshotRequest request) {
        String group = request.group();
        try {
            Volume volume = sharedVolume(caller, group, request.volume(), request.verb() != SnapshotRequest.Verb.LIST);
            VolumeSnapshots host = part.host().snapshots();
            if (request.verb() == SnapshotRequest.Verb.LIST) {
                Call call = Call.within(LIMIT);
                return new SnapshotRequest.Reply(
                        request.details() ? host.listInDetail(group, volume, call) : host.list(group, volume, call),
                        "");
            }
            host.destroy(group, volume.name(), request.id());
            return new SnapshotRequest.Reply(List.of(), "");
        } catch (HostException e) {
            return new SnapshotRequest.Reply(List.of(), String.valueOf(e.getMessage()));
        }
    }

    SnapshotDirectory browse(String member, BrowseRequest request) throws HostException {
        try {
            BrowseRequest.Reply reply = member.equals(access.self())
                    ? answer(member, request)
                    : peers.post(member, BrowseRequest.PATH, request, BrowseRequest.Reply.class)
                            .join();
            return reply.page().orElseThrow(() -> new HostException(reply.error()));
        } catch (CompletionException e) {
            throw new HostException(member + ": " + HelloClient.describe(e), e);
        }
    }

    BrowseRequest.Reply answer(String caller, BrowseRequest request) {
        try {
            sharedVolume(caller, request.group(), request.volume(), false);
            if (!access.snapshot(request.group())
                    .join()
                    .state()
                    .definition()
                    .orElseThrow()
                    .members()
                    .contains(caller)) {
                throw new HostException("a witness cannot list files; run the command on a member");
            }
            return new BrowseRequest.Reply(Optional.of(part.host().snapshots().browse(request)), "");
        } catch (HostException e) {
            return new BrowseRequest.Reply(Optional.empty(), String.valueOf(e.getMessage()));
        }
    }
}
