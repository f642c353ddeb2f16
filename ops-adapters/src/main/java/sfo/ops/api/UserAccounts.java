package sfo.ops.api;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.UnixAccounts;

/** The Unix accounts of groups' users on this host, and their SMB passwords on the groups' volumes. */
public interface UserAccounts {
    /** Returns all local accounts, plus the directory service's accounts that match one of these names or IDs. */
    UnixAccounts lookUp(Set<String> namesAndIds, Call call) throws HostException;

    /** Looks up the accounts that have the name or ID of one of these users or of their Unix groups. */
    default UnixAccounts lookUp(List<GroupUser> users, Call call) throws HostException {
        Set<String> keys = new TreeSet<>();
        for (GroupUser user : users) {
            keys.addAll(List.of(user.name(), Long.toString(user.uid())));
            user.groups().forEach((name, gid) -> keys.addAll(List.of(name, Long.toString(gid))));
        }
        return lookUp(keys, call);
    }

    /**
     * Creates the missing users, groups and memberships, and ends former memberships. The servers on this host apply a
     * changed membership at once, also to open sessions. Never deletes an account or changes an ID.
     *
     * @param removed users who only leave their former groups, if they have an account here
     * @throws HostException if an account conflicts with an existing one, after all others were updated
     */
    void update(List<GroupUser> users, List<GroupUser> removed, Call call) throws HostException;

    default void create(List<GroupUser> users, Call call) throws HostException {
        update(users, List.of(), call);
    }

    /**
     * Sets an SMB password durably, adding the user to the group's Samba database if necessary, and ends the user's sessions.
     *
     * @param state the directory of the group's servers, on a mounted volume
     */
    void setPassword(String group, Path state, String user, String password, Call call) throws HostException;

    /** The users in another server's {@code passdb.tdb}. */
    Set<String> usersIn(Path database, String group, Path state, Call call) throws HostException;

    /**
     * Copies a user's password hash and account flags from another server's {@code passdb.tdb}, durably, and ends the user's sessions.
     *
     * @param keepRid whether the user keeps the last part of its SID
     */
    void copyPassword(Path database, boolean keepRid, String group, Path state, String user, Call call)
            throws HostException;

    /**
     * Durably stores the hashes of passwords for {@link #settle}. They take effect together, once the group has all of
     * these users. Until then, they are kept only while this agent runs, and until {@link #abandonPasswords}.
     *
     * @throws HostException if other passwords are still staged
     */
    void stagePasswords(String group, Path state, Map<GroupUser, String> passwords, Call call) throws HostException;

    /** Lets {@link #settle} discard the staged passwords, if the group lacks their users. */
    void abandonPasswords(Path state);

    /**
     * Makes the group's Samba database agree with its users: sets the staged passwords of those who have none, applies
     * {@link GroupUser#disabled}, and ends the sessions of the disabled users.
     *
     * @param users all users of the group
     */
    void settle(String group, Path state, List<GroupUser> users, Call call) throws HostException;

    /**
     * Gives the group's SMB server this SID, and restarts the server if that is a change.
     *
     * @param volumes the mount points of the group's volumes
     * @throws HostException if a Windows ACL names an account by the present SID
     */
    void setServerSid(String group, Path state, List<Path> volumes, String sid, Call call) throws HostException;

    /** Deletes a user from the group's Samba database, if it is there, and ends its sessions. */
    void removePassword(String group, Path state, String user, Call call) throws HostException;

    /** The users in the group's Samba database. */
    Set<String> withPassword(String group, Path state, Call call) throws HostException;
}
