package sfo.agent.rules.readiness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;

/**
 * Builds the liveness report: decides from each channel's evidence whether an appliance is down. The cluster's
 * UNREACHABLE status alone proves nothing. A fence device that reports the power as off proves that the appliance is
 * down, as does silence on a working channel. A single response outweighs both.
 */
public final class LivenessRules {
    /**
     * How long a response counts as recent. It exceeds the interval at which a peer's agent and mirrors try to
     * reconnect.
     */
    private static final Duration RECENT = Duration.ofSeconds(5);

    /** An upper bound on the interval between a running peer's messages, even on a busy host. */
    private static final Duration MAX_MESSAGE_GAP = Duration.ofSeconds(3);

    /** How long a probe's result may be reused. It is less than the time that an appliance needs to boot. */
    private static final Duration PROBE_REUSE = Duration.ofMillis(1_500);

    private LivenessRules() {}

    /**
     * Whether a probe that found silence is recent enough for a failover to reuse. Even a new probe would miss an
     * appliance that returns just afterwards, and the plan checks for a duplicate address in either case.
     *
     * @param began when the probe started, by the monotonic clock
     */
    public static boolean isRecent(long began, Optional<PeerResponse> lastSign, long now) {
        return now - began < PROBE_REUSE.toNanos()
                && lastSign.filter(sign -> sign.isAfter(began)).isEmpty();
    }

    /** The result of probing one channel. */
    public enum Heard {
        ANSWER,
        NOTHING
    }

    /**
     * One probe of one channel.
     *
     * @param channel a description, such as {@code hello 10.77.0.11:7801}
     * @param device the NIC that it went through; empty if there is no route, or the probe uses no NIC
     * @param carrier whether that NIC has carrier
     */
    public record Probe(String channel, Optional<String> device, boolean carrier, Heard heard, String detail) {}

    /**
     * Whether an appliance that answers nothing is still transmitting, as in a one-way partition. A dead appliance's
     * traffic ends at about the time of its last message.
     *
     * @param sent the age of its last observed traffic, if any
     * @param word the age of its last message to this agent, if any
     */
    public static boolean speaksOn(Optional<Duration> sent, Optional<Duration> word) {
        return sent.filter(s -> s.compareTo(RECENT) < 0)
                .filter(s -> word.isEmpty() || word.get().minus(s).compareTo(MAX_MESSAGE_GAP) > 0)
                .isPresent();
    }

    /**
     * Whether other members have heard from a peer more recently than this appliance has.
     *
     * @param told the peer's last response that other members relayed
     * @param word the peer's last direct response
     */
    public static boolean isHeardElsewhere(Optional<PeerResponse> told, Optional<PeerResponse> word) {
        return told.filter(sign -> word.filter(w -> !sign.isAfter(w.nanos())).isEmpty())
                .isPresent();
    }

    /**
     * Adds the evidence that other members relayed. Adds nothing once the appliance is known to be off, because the
     * relayed evidence may predate the power-off.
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
     * Builds the report. Any response means that the appliance is alive. Silence counts only on a NIC that has carrier
     * and on which a ping target has just answered.
     *
     * @param others the evidence from sources other than network probes
     * @param witnesses the probes of the ping targets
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

    /** Why the silence of a channel proves nothing; empty if it counts as evidence. */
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
