package sfo.agent.rules.readiness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;

/**
 * Builds the liveness report: decides from each channel's evidence whether an appliance is down. UNREACHABLE alone
 * proves nothing. A fence device that reports the power as off proves that the appliance is down, as does silence on a
 * working channel. A single response outweighs both.
 */
public final class LivenessRules {
    /** Longer than the tries of an agent and its mirrors to reach this appliance are apart. */
    private static final Duration RECENT = Duration.ofSeconds(5);

    /** Longer than the words of one that lives are apart, on a busy machine too. */
    private static final Duration APART = Duration.ofSeconds(3);

    /** Less than an appliance needs to boot. */
    private static final Duration PROBE_REUSE = Duration.ofMillis(1_500);

    private LivenessRules() {}

    /**
     * Whether a failover may use the silence that a probe has found, instead of probing again. An appliance that returns just
     * after a probe is not noticed either way; the plan's check for a duplicate address follows in both cases.
     *
     * @param began when the probe started, by the monotonic clock
     */
    public static boolean isRecent(long began, Optional<PeerResponse> lastSign, long now) {
        return now - began < PROBE_REUSE.toNanos()
                && lastSign.filter(sign -> sign.isAfter(began)).isEmpty();
    }

    /** What one channel showed. */
    public enum Heard {
        /** something answered */
        ANSWER,
        NOTHING
    }

    /**
     * One probe of one channel.
     *
     * @param channel for people: {@code hello 10.77.0.11:7801}
     * @param device the NIC that it went through; empty if none leads there, or if it is no probe of a wire
     * @param carrier whether that NIC has carrier
     */
    public record Probe(String channel, Optional<String> device, boolean carrier, Heard heard, String detail) {}

    /**
     * Whether an appliance of which no word comes, and which answers nothing, lives: it sends something of its own some time
     * after its last word. One that died had said something shortly before, and is heard no more.
     *
     * @param sent how long ago that was, if it was heard at all
     * @param word how long ago its last word came; empty if none ever did
     */
    public static boolean speaksOn(Optional<Duration> sent, Optional<Duration> word) {
        return sent.filter(s -> s.compareTo(RECENT) < 0)
                .filter(s -> word.isEmpty() || word.get().minus(s).compareTo(APART) > 0)
                .isPresent();
    }

    /**
     * Whether others heard an appliance on when no word of it came here any more.
     *
     * @param told when it lived by what they tell
     * @param word its last word here
     */
    public static boolean isHeardElsewhere(Optional<PeerResponse> told, Optional<PeerResponse> word) {
        return told.filter(sign -> word.filter(w -> !sign.isAfter(w.nanos())).isEmpty())
                .isPresent();
    }

    /**
     * That evidence, and what other members tell. Of one that is known to be off they may tell what they heard before.
     *
     * @param now by the monotonic clock
     */
    public static List<EvidenceView> withTold(
            List<EvidenceView> evidence, Optional<PeerResponse> told, Optional<PeerResponse> word, long now) {
        if (told.isEmpty() || Finding.OFF.isIn(evidence)) {
            return evidence;
        }
        Duration age = told.get().age(now);
        boolean lives = isHeardElsewhere(told, word) && age.compareTo(RECENT) < 0;
        List<EvidenceView> all = new ArrayList<>(evidence);
        all.add((lives ? Finding.ALIVE : Finding.PROVES_NOTHING)
                .on(
                        "other members",
                        "they received a message from it within the last " + (age.toSeconds() + 1) + " s"));
        return List.copyOf(all);
    }

    /**
     * One sign of life refuses. Silence counts only on a NIC that has carrier and on which a witness has just answered.
     *
     * @param others evidence that is no probe of a wire
     * @param witnesses probes of hosts that always answer, by which a NIC proves that it works
     */
    public static DossierView judge(
            String appliance, List<EvidenceView> others, List<Probe> probes, List<Probe> witnesses) {
        List<EvidenceView> evidence = new ArrayList<>(others);
        boolean alive = Finding.ALIVE.isIn(others);
        boolean dead = Finding.OFF.isIn(others);
        for (Probe probe : probes) {
            if (probe.heard() == Heard.ANSWER) {
                alive = true;
                evidence.add(Finding.ALIVE.on(probe.channel(), probe.detail()));
                continue;
            }
            Optional<String> flaw = flaw(probe, witnesses);
            dead |= flaw.isEmpty();
            evidence.add((flaw.isEmpty() ? Finding.SILENT : Finding.PROVES_NOTHING)
                    .on(
                            probe.channel(),
                            flaw.map(f -> probe.detail() + "; " + f).orElse(probe.detail())));
        }
        return new DossierView(
                appliance, (alive ? Verdict.ALIVE : dead ? Verdict.DEAD : Verdict.UNKNOWN).name(), evidence);
    }

    /** Why the silence of a channel proves nothing; empty if it does. */
    private static Optional<String> flaw(Probe probe, List<Probe> witnesses) {
        if (probe.device().isEmpty()) {
            return Optional.of("no NIC of this appliance has a route to that address");
        }
        if (!probe.carrier()) {
            return Optional.of("NIC " + probe.device().get() + " has no carrier");
        }
        boolean proved = witnesses.stream()
                .anyMatch(w -> w.heard() == Heard.ANSWER && w.device().equals(probe.device()));
        return proved
                ? Optional.empty()
                : Optional.of(
                        "no witness responded on NIC " + probe.device().get() + ", so the NIC may not be working");
    }
}
