package sfo.ops.api;

import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;

/**
 * Carries out an operator's decisions about files that were restored on a served volume. Methods that return text
 * return a message for the operator.
 */
public interface Restores {
    /** The implementation for a host whose servers keep no files open. */
    Restores NONE = new Restores() {};

    enum LunVersion {
        ORIGINAL,
        RESTORED,
        /** Serve the restored file, even if the original cannot be kept. */
        RESTORED_WITH_LOSS
    }

    /** Gives a new, mounted volume its own identity, even if it contains files copied from an earlier volume. */
    default void identifyNewVolume(String group, String volume, Call call) throws HostException {}

    /** Throws if the operator has yet to choose a version of one of the target's LUNs. */
    default void requireResolved(String group, IscsiTarget target) throws HostException {}

    /**
     * Serves the chosen version of a LUN whose file was replaced: the replacement or the original. The other version is
     * kept.
     */
    default String resolveLun(String group, Lun lun, LunVersion version, Call call) throws HostException {
        throw new HostException("the file of LUN " + lun.number() + " has not been replaced");
    }

    /**
     * Makes the servers reopen the share directories that were replaced, and waits until no server has an old directory
     * open.
     */
    default String reopenShares(String group, Call call) throws HostException {
        return "no share's directory has been replaced";
    }
}
