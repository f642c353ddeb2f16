package sfo.ops.api;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;

/** Manages the backing files of LUNs on mounted volumes. Only an operator's command creates one; a plan never does. */
public interface LunFiles {
    /**
     * Creates the file fully allocated, so that a full volume does not fail an initiator's writes.
     *
     * @return false if a file of that size exists, which is left unchanged
     * @throws HostException if a file of another size exists or space is short; no partial file remains
     */
    boolean make(String group, Lun lun, Call call) throws HostException;

    /** @throws HostException if a volume lacks the space to bring its files among these to their sizes */
    void needRoom(String group, List<Lun> luns, Call call) throws HostException;

    /**
     * Stores the target's CHAP secret on the volume of each of its LUNs.
     *
     * @param secret a file that contains the secret; empty to use the secret already stored for one of the LUNs
     */
    void keepSecret(String group, IscsiTarget target, Optional<Path> secret) throws HostException;

    /**
     * Extends an existing file to the LUN's size. If the file is already larger, initiators see its full size.
     *
     * @throws HostException if there is no room; then the file is unchanged
     */
    default void grow(String group, Lun lun, Call call) throws HostException {
        throw new HostException("this host cannot grow LUNs");
    }

    /** Reserves the space that a served group's LUNs lack, and reports the LUNs whose writes may still run out of it. */
    default List<Reason> keepReserved(GroupDefinition group, Call call) {
        return List.of();
    }

    /** Removes a newly created file after the change that needed it has failed. */
    void remove(String group, Lun lun, Call call) throws HostException;
}
