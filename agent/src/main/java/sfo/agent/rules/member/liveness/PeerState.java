package sfo.agent.rules.member.liveness;

/** What this appliance knows about a peer's liveness. */
public enum PeerState {
    /** No recent heartbeat. Silence alone proves nothing (ADR 0003). */
    SILENT,
    RESPONDING,
    /** A probe proved the peer down, and it has not responded since. The proof is stored (ADR 0006). */
    DOWN
}
