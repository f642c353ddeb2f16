package sfo.ops.api;

import java.util.List;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Volume;

/** Reads the copies that sync services made, and restores volumes from them. Nothing is written to a copy. */
public interface SiteCopies {
    /** @param snapshot the received snapshot; empty for an rsync copy */
    record Copy(String location, String snapshot, CopyManifest manifest) {}

    /**
     * The result of checking a copy.
     *
     * @param defects data that a restore would lack
     * @param remarks other differences from the original
     */
    record Check(List<String> defects, List<String> remarks) {}

    /** The state of a mounted volume that is the destination of a restore. */
    enum Content {
        EMPTY,
        /** The volume has data that did not come from restoring a copy of the same volume. */
        FOREIGN,
        COPYING,
        COPIED,
        FINISHED
    }

    /**
     * The newest copy of each of the group's volumes at the location.
     *
     * @throws HostException if there is none
     */
    List<Copy> find(String group, String location, Call call) throws HostException;

    /**
     * Like {@link #find}, but returns every state that the location has kept, in the order in which they were made.
     */
    default List<Copy> states(String group, String location, Call call) throws HostException {
        return find(group, location, call);
    }

    /**
     * Downloads one path of a state, or nothing if the state lacks it.
     *
     * @param path relative to the volume's root, and within the copied directory
     * @param acceptLoss whether to download what there is of a damaged state
     */
    default void fetch(Copy copy, String path, boolean acceptLoss, VolumeSnapshots.Download download)
            throws HostException {
        throw new HostException("this host cannot read single paths of a copy");
    }

    Check check(Copy copy, Call call) throws HostException;

    Content content(String group, String volume, List<Copy> copies) throws HostException;

    /** If the volume is empty, marks it as the destination of this restore, so that every member can recognize it. */
    void reserve(String group, Volume volume, List<Copy> copies, Call call) throws HostException;

    /** Fills an empty volume with data and secrets, or resumes an interrupted restore. No server may be running. */
    void restore(GroupDefinition group, Volume volume, List<Copy> copies, Call call) throws HostException;

    /** The size of the LUN's restored file; 0 if there is none. */
    long lunBytes(String group, Lun lun) throws HostException;

    /**
     * Gives the target a random CHAP secret if none was restored, so that no initiator can log in. Returns whether it
     * set a secret.
     */
    boolean lockIfSecretMissing(String group, IscsiTarget target) throws HostException;

    /** @param takenOver the copies that the volume's sync services may update from now on */
    void finish(String group, String volume, List<Copy> takenOver) throws HostException;
}
