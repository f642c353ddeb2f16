package sfo.agent.operations;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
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
    record UserView(String name, Optional<GroupUser> account, Optional<Boolean> password) {}

    /** The body is a list of {@link UserView}. */
    CompletionStage<Answer> users(String group);

    /** @param password empty to leave the Samba database as it is */
    CompletionStage<Answer> addUser(Requests.NewUser user, Optional<String> password, Requests.Operator by);

    /** @param joined Unix groups by name, each with its ID if one was specified */
    CompletionStage<Answer> changeGroups(
            String group, String user, Map<String, Optional<Long>> joined, List<String> left, Requests.Operator by);

    CompletionStage<Answer> setPassword(String group, String user, String password, Requests.Operator by);

    CompletionStage<Answer> removeUser(String group, String user, Requests.Operator by);
}
