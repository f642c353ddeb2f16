package sfo.agent.journal;

import akka.persistence.serialization.MessageFormats.PersistentMessage;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupState;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.StoredEvent;

/**
 * Finds an entity's events that no longer affect its final state: superseded definitions and superseded plan changes.
 * They accumulate because every edit of a group stores a full definition and a full plan.
 */
final class Obsolete {
    /** The number of recent definitions to keep, as a fallback if a repair loses the newest events. */
    private static final int KEPT_DEFINITIONS = 3;

    /** An event, or an earlier placeholder, that covers the ordinals from {@code first} to {@code last}. */
    static final class Span {
        final byte[] key;
        /** Akka's stored record of the event, without its payload. */
        final PersistentMessage envelope;

        final long first;
        final long last;

        private Span(JournalEntry entry, long first, long last) {
            this.key = entry.key;
            this.envelope = entry.message.toBuilder()
                    .setPayload(entry.message.getPayload().toBuilder()
                            .setPayload(akka.protobufv3.internal.ByteString.EMPTY))
                    .build();
            this.first = first;
            this.last = last;
        }

        private static Span of(JournalEntry entry) throws IOException {
            long ordinal = entry.ordinal();
            return new Span(entry, ordinal, ordinal);
        }
    }

    private final List<Span> placeholders = new ArrayList<>();
    private final List<Span> found = new ArrayList<>();

    /** The newest definitions that could be removed. */
    private final Deque<Span> definitions = new ArrayDeque<>();

    /**
     * The replayed state, used only to track skipped resources. A definition that removed an entry from the list of
     * skipped resources is kept, because that removal stays in effect under later definitions.
     */
    private GroupState group = GroupState.EMPTY;

    /** Plan changes that become obsolete if the next plan change succeeds. */
    private final List<Span> changes = new ArrayList<>();

    private Optional<Span> intent = Optional.empty();
    private boolean addsSteps;
    private boolean saga;

    /** Call with the entity's events in order. */
    void accept(JournalEntry entry) throws IOException {
        saga = entry.manifest().startsWith(SagaEvent.class.getName());
        if (entry.is(GroupEvent.Compacted.class)) {
            GroupEvent.Compacted earlier = entry.read(GroupEvent.Compacted.class);
            placeholders.add(new Span(entry, earlier.first(), earlier.ordinal()));
        } else if (entry.is(SagaEvent.Compacted.class)) {
            SagaEvent.Compacted earlier = entry.read(SagaEvent.Compacted.class);
            placeholders.add(new Span(entry, earlier.first(), earlier.ordinal()));
        } else if (saga) {
            ofSaga(entry);
        } else {
            ofGroup(entry);
        }
    }

    private void ofGroup(JournalEntry entry) throws IOException {
        if (entry.is(GroupEvent.Skipped.class) || entry.is(GroupEvent.ClaimKnown.class)) {
            group = group.apply(entry.read(GroupEvent.class));
        } else if (entry.is(GroupEvent.Defined.class)) {
            List<String> skipped = group.skipped();
            if (!skipped.isEmpty()) {
                group = group.apply(entry.read(GroupEvent.class));
            }
            if (group.skipped().equals(skipped)) {
                definitions.add(Span.of(entry));
            }
            if (definitions.size() > KEPT_DEFINITIONS) {
                found.add(definitions.remove());
            }
        }
    }

    private void ofSaga(JournalEntry entry) throws IOException {
        Optional<Span> open = intent;
        intent = Optional.empty();
        if (entry.is(SagaEvent.AdjustIntended.class)) {
            intent = Optional.of(Span.of(entry));
            // Note whether the change adds a step. If it does and it succeeds, its event must be kept: the event holds
            // the prior state of the step's resource, which a later undo needs.
            addsSteps = !entry.tail(80).contains("\"before\":{},\"at\"");
        } else if (entry.is(SagaEvent.AdjustEnded.class)
                && open.isPresent()
                && open.get().last + 1 == entry.ordinal()) {
            boolean done = entry.read(SagaEvent.AdjustEnded.class).done();
            if (done) {
                found.addAll(changes);
                changes.clear();
            }
            if (!done || !addsSteps) {
                changes.addAll(List.of(open.orElseThrow(), Span.of(entry)));
            }
        } else {
            changes.clear();
        }
    }

    /** The number of events that can be removed. */
    int count() {
        return found.size();
    }

    /** The spans that can be replaced, including earlier placeholders, in order. */
    List<Span> spans() {
        return Stream.concat(found.stream(), placeholders.stream())
                .sorted((a, b) -> Arrays.compareUnsigned(a.key, b.key))
                .toList();
    }

    StoredEvent placeholder(long first, long last) {
        return saga ? new SagaEvent.Compacted(last, first) : new GroupEvent.Compacted(last, first);
    }
}
