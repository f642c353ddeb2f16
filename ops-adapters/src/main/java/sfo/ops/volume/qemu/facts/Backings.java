package sfo.ops.volume.qemu.facts;

import java.nio.file.Path;
import sfo.ops.volume.Backing;
import sfo.protocol.model.Volume;

/** Where this appliance keeps the built-in mirror's volumes. */
public record Backings(String appliance, Path data) {
    /** The directory of the mirror records, with a subdirectory for each group. */
    public Path records() {
        return data.resolve("mirror");
    }

    public Backing backing(String group, Volume volume) {
        String given = volume.backing().getOrDefault(appliance, "");
        Path path = given.isEmpty() ? images(group).resolve(volume.name() + ".img") : Path.of(given);
        return new Backing(path, volume);
    }

    private Path images(String group) {
        return data.resolve("volumes").resolve(group);
    }

    /**
     * The directory for copies of a volume. It is beside the backing file if there is one, so that copies can be
     * clones.
     */
    public Path keptFolder(String group, Volume volume) {
        Backing backing = backing(group, volume);
        Path folder = backing.path().toAbsolutePath().getParent();
        return backing.isDevice() || folder == null ? images(group) : folder;
    }
}
