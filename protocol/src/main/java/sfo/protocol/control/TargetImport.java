package sfo.protocol.control;

import java.util.List;
import java.util.Optional;
import sfo.protocol.model.IscsiTarget;

/** iSCSI targets found in another server's configuration, and the result of importing them into a group. */
public final class TargetImport {
    private TargetImport() {}

    /** @param path the LUN's file or device on the original host */
    public record FoundLun(int number, String path, Optional<String> serial, Optional<Long> bytes) {}

    /**
     * A target as the other server defines it. It is open to everyone if it lists neither initiators nor clients.
     *
     * @param lost the unsupported settings, and other differences after the import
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

    /** The planned or actual result of {@code sfo target import}. */
    public record View(String group, List<Taken> targets, List<Skipped> skipped) {}
}
