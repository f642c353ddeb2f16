package sfo.agent.rules.definition;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Engine;
import sfo.protocol.model.Volume;

/** Chooses the replication engine for a new volume, and the default engine for a new appliance. */
public final class EngineRules {
    private EngineRules() {}

    /** @param why the reason, as a clause that follows the word "because" */
    public record Choice(Engine engine, String why) {
        public String describe() {
            return engine.word() + ", because " + why;
        }
    }

    public static Choice forAppliance(boolean hasDrbd, boolean hasWireGuard) {
        if (!hasDrbd) {
            return new Choice(Engine.BUILTIN, "the DRBD module or drbd-utils is missing, or this is a container");
        }
        return hasWireGuard
                ? new Choice(Engine.DRBD, "DRBD is installed, and WireGuard encrypts its link")
                : new Choice(
                        Engine.BUILTIN,
                        "DRBD's link needs encryption, and the WireGuard module or wireguard-tools is missing");
    }

    /**
     * @param typed the value of {@code --engine}
     * @param configured the setting {@code default-engine}
     */
    public static Choice forVolume(
            Optional<Engine> typed, Optional<Engine> configured, List<String> members, Requests.NewVolume volume) {
        if (typed.isPresent()) {
            return new Choice(typed.get(), "--engine says so");
        }
        if (configured.orElse(Engine.BUILTIN) == Engine.BUILTIN) {
            return new Choice(Engine.BUILTIN, "the setting default-engine is not drbd");
        }
        return againstDrbd(members, volume.backing(), volume.mode(), volume.onLinkLoss())
                .map(why -> new Choice(Engine.BUILTIN, why))
                .orElseGet(() -> new Choice(Engine.DRBD, "the setting default-engine is drbd"));
    }

    public static Optional<String> againstDrbd(
            List<String> members, Map<String, String> backing, Volume.Mode mode, Volume.LinkLoss onLinkLoss) {
        if (mode != Volume.Mode.SYNCHRONOUS || onLinkLoss != Volume.LinkLoss.SOLO) {
            return Optional.of("DRBD supports neither --mode async nor --on-link-loss block");
        }
        return members.stream()
                .filter(member -> !backing.getOrDefault(member, "").startsWith("/dev/"))
                .findFirst()
                .map(member -> "DRBD needs block devices, and the backing on " + member + " is a file");
    }
}
