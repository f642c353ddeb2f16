package sfo.agent.operations;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import sfo.agent.rules.definition.UserImportRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupUser;

/** Manages the users of a group's shares. Changes are made on the active appliance. */
public interface UserOperations {
    /**
     * A user, as listed.
     *
     * @param account empty for a user who was added with smbpasswd only
     * @param password whether the user has an SMB password; empty on a standby, which cannot tell
     */
    record UserView(String name, Optional<GroupUser> account, Optional<Boolean> password, boolean disabled) {}

    /**
     * An import that has passed its checks.
     *
     * @param withPassword the users who keep the password that they have
     */
    record Import(UserImportRules.Plan plan, Set<String> withPassword) {}

    /** Where the SMB password of a new user comes from. */
    sealed interface Password {
        /** The Samba database is left as it is. */
        record None() implements Password {}

        record Typed(String text) implements Password {
            @Override
            public String toString() {
                return "a password";
            }
        }

        /**
         * @param database the {@code passdb.tdb} of another server
         * @param serverSid that server's SID; present if the user should keep the SID that the user had there
         */
        record Copied(Path database, Optional<String> serverSid) implements Password {}
    }

    /** The body is a list of {@link UserView}. */
    CompletionStage<Answer> users(String group);

    CompletionStage<Answer> addUser(Requests.NewUser user, Password password, Requests.Operator by);

    /** Answers as {@link #addUser} would, but changes nothing. */
    CompletionStage<Answer> checkUser(Requests.NewUser user);

    /** Answers as {@link #changeGroups} would, but changes nothing. */
    CompletionStage<Answer> checkGroups(
            String group, String user, Map<String, Optional<Long>> joined, List<String> left);

    /** @param joined the Unix groups to add the user to, by name, each with its GID if one was specified */
    CompletionStage<Answer> changeGroups(
            String group, String user, Map<String, Optional<Long>> joined, List<String> left, Requests.Operator by);

    /** Disabling also ends the user's SMB sessions. */
    CompletionStage<Answer> setDisabled(String group, String user, boolean disabled, Requests.Operator by);

    /** Checks every row on every member. The body is an {@link Import}. */
    CompletionStage<Answer> checkImport(String group, List<UserImportRules.Row> rows);

    /** Stores all users or none. Once they are stored, the agent completes the import, also after a crash or a failover. */
    CompletionStage<Answer> importUsers(
            UserImportRules.Plan plan, Map<GroupUser, String> passwords, Requests.Operator by);

    CompletionStage<Answer> setPassword(String group, String user, String password, Requests.Operator by);

    CompletionStage<Answer> removeUser(String group, String user, Requests.Operator by);
}
