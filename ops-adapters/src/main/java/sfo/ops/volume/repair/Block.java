package sfo.ops.volume.repair;

/** A part of the device that the file system uses, and for which it has a checksum. */
interface Block {
    /** The offset on the device. */
    long at();

    int bytes();

    /** Whether it holds metadata, which belongs to no file. */
    boolean tree();

    boolean matches(byte[] content);

    default long end() {
        return at() + bytes();
    }
}
