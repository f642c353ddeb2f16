package sfo.protocol.control;

import java.util.List;
import java.util.Optional;
import sfo.protocol.model.IscsiTarget;

/** iSCSI targets found in another server's configuration, and the result of importing them into a group. */
public final class TargetImport {
    private TargetImport() {}

    /** @param path of its file or device, on the host that served it */
    public record FoundLun(int number, String path, Optional<String> serial, Optional<Long> bytes) {}

    /**
     * A target as it was served. Everyone could log in if there are neither initiators nor clients.
     *
     * @param lost settings that a group's server does not take, and other differences
     */
    public record Found(
            String file,
            String iqn,
            List<FoundLun> luns,
            List<String> initiators,
            List<String> clients,
            Optional<String> chapUser,
            List<String> lost) {}

    /** @param what an IQN, or the file itself */
    public record Skipped(String file, String what, String why) {}

    public record Taken(IscsiTarget target, List<String> lost) {}

    /** What {@code sfo target import} would do, or did. */
    public record View(String group, List<Taken> targets, List<Skipped> skipped) {}
}
