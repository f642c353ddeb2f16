package sfo.ops.api;

import java.nio.file.Path;
import java.util.Optional;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;

/** The files below LUNs, on volumes that are mounted here. Made once, when an operator says so, and never by a plan. */
public interface LunFiles {
    /**
     * Makes it with all of its space taken, so that no initiator meets a full volume in the middle of its file system.
     *
     * @return false if a file of that size was there already, which is left as it is
     * @throws HostException if one of another size is there, or there is no room; then nothing is left
     */
    boolean make(String group, Lun lun, Call call) throws HostException;

    /**
     * Keeps the secret of the target's CHAP user with each of its disks.
     *
     * @param secret a file with it; empty if it is there already, with one of the disks
     */
    void keepSecret(String group, IscsiTarget target, Optional<Path> secret) throws HostException;

    /**
     * Extends an existing file to the LUN's size. A file that is larger than its LUN is served whole.
     *
     * @throws HostException if there is no room; then the file is unchanged
     */
    default void grow(String group, Lun lun, Call call) throws HostException {
        throw new HostException("this host cannot grow LUNs");
    }

    /** Removes one that was made in vain. */
    void remove(String group, Lun lun, Call call) throws HostException;
}
