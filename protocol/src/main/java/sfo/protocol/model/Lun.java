package sfo.protocol.model;

import java.util.List;

/**
 * A logical unit of an {@link IscsiTarget}, backed by a file on one of the group's volumes.
 *
 * @param number the LUN that initiators see
 * @param path relative to the volume's root, without a leading slash
 * @param bytes the size, a multiple of 512
 * @param serial the unique serial number by which initiators recognise the LUN on any appliance
 */
public record Lun(int number, String volume, String path, long bytes, String serial) {
    private static final int BLOCK = 512;
    private static final long LEAST = 16L << 20;

    public Lun withBytes(long size) {
        return new Lun(number, volume, path, size, serial);
    }

    public Lun {
        if (number < 0 || number > 255) {
            throw new Invalid("LUN", number, "0 to 255");
        }
        Names.name("volume", volume);
        Names.path(path);
        // A comma would break tgt's syntax: "path=...,bstype=..."
        if (path.isEmpty() || path.contains(",")) {
            throw new Invalid("path", path, "a file below the volume's root, without a comma");
        }
        if (bytes < LEAST || bytes % BLOCK != 0) {
            throw new Invalid("size", bytes, "at least 16 MiB and a multiple of " + BLOCK + " bytes");
        }
        if (!serial.matches("[0-9A-Za-z][0-9A-Za-z._-]{0,35}")) {
            throw new Invalid(
                    "serial", serial, "1 to 36 letters, digits, '.', '_' and '-', beginning with a letter or digit");
        }
    }

    /**
     * The refusal to replace a LUN's data while initiators are logged in. They would not notice, and would mix what they
     * have cached with the new data.
     *
     * @param resource the LUN's name from {@link ResourceNames}
     */
    public static Reason inUse(String resource, List<String> initiators) {
        return ReasonCode.LUN_IN_USE
                .blocks(
                        resource + " is in use by " + String.join(", ", initiators),
                        "unmount it and log out on each initiator; if none has it mounted, add --ignore-initiators")
                .about(resource);
    }
}
