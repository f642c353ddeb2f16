package sfo.agent.operations.local.snapshot;

import java.time.Duration;
import java.util.ArrayList;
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
import sfo.protocol.control.SnapshotView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.SnapshotRequest;

/** Sends snapshot requests to other members, and answers their requests. Its methods block. */
record MemberSnapshots(GroupsPart part, GroupAccess access, LocalPeers peers) {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    SnapshotOperations.Listing list(GroupDefinition group, String volume) {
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
                found.addAll(ask(member, new SnapshotRequest(SnapshotRequest.Verb.LIST, group.name(), volume, "", 0))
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

    SnapshotRequest.Reply ask(SnapshotView image, SnapshotRequest.Verb verb, long offset) throws HostException {
        return ask(
                image.appliance().orElseThrow(),
                new SnapshotRequest(verb, image.group(), image.volume(), image.id(), offset));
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

    SnapshotRequest.Reply answer(String caller, SnapshotRequest request) {
        String group = request.group();
        try {
            Optional<GroupState> state = access.names().join().contains(group)
                    ? Optional.of(access.snapshot(group).join().state())
                    : Optional.empty();
            Volume volume = state.flatMap(GroupState::definition)
                    .filter(definition -> definition.voters().contains(caller))
                    .flatMap(definition -> definition.volume(request.volume()))
                    .orElseThrow(() -> new HostException("it shares no such volume with " + caller));
            VolumeSnapshots host = part.host().snapshots();
            if (request.verb() == SnapshotRequest.Verb.LIST) {
                return new SnapshotRequest.Reply(host.list(group, volume, Call.within(LIMIT)), Optional.empty(), "");
            }
            if (!state.orElseThrow().claim().appliance().equals(caller)) {
                throw new HostException("only the active appliance may read or destroy its images");
            }
            if (request.verb() == SnapshotRequest.Verb.READ) {
                return new SnapshotRequest.Reply(
                        List.of(),
                        Optional.of(host.readImage(group, volume.name(), request.id(), request.offset())),
                        "");
            }
            host.destroy(group, volume.name(), request.id());
            return new SnapshotRequest.Reply(List.of(), Optional.empty(), "");
        } catch (HostException e) {
            return new SnapshotRequest.Reply(List.of(), Optional.empty(), String.valueOf(e.getMessage()));
        }
    }
}
