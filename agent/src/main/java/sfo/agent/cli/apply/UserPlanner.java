package sfo.agent.cli.apply;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sfo.agent.cli.apply.ApplyPlan.Action;
import sfo.agent.rules.definition.RemovedUsers;
import sfo.agent.rules.definition.UserRules;
import sfo.config.load.Section;
import sfo.protocol.model.GroupUser;

/** Plans a group's users. A password is set only when its user is added. */
record UserPlanner(ApplyPlan plan) {
    void plan(Section file) {
        List<GroupUser> before = plan.draft.users();
        Set<String> listed = plan.each(file, "users", name -> GroupUser.name("user", name), this::plan);
        before.stream()
                .filter(user -> !listed.contains(user.name()) && plan.removes("user " + user.name()))
                .forEach(user -> plan.run(new Arguments("user remove", plan.name, user.name())));
    }

    private void plan(Section object, String name) {
        Optional<Integer> uid = Values.number(object, "uid");
        List<String> groups = object.values("groups", UserPlanner::unixGroup);
        Optional<String> password = object.value("password-file", Values::absolutePath);
        Optional<Boolean> disabled = Values.flag(object, "disabled");
        Optional<GroupUser> existing = plan.draft.users().stream()
                .filter(user -> user.name().equals(name))
                .findFirst();
        plan.ifValid(
                object,
                () -> existing.ifPresentOrElse(user -> change(object, user, uid, groups), () -> {
                    RemovedUsers.named(List.of(plan.draft), name)
                            .filter(removed -> uid.isEmpty())
                            .reduce((earlier, later) -> later)
                            .ifPresent(removed -> object.problem(
                                    "name",
                                    "another name, because a removed user had this one. If this is the same person, add: uid = "
                                            + removed.uid()));
                    // The ID is a placeholder for planning. The agent chooses the real one.
                    long id = uid.orElse(Integer.MAX_VALUE);
                    if (plan.faulty.isEmpty()) {
                        plan.draft =
                                UserRules.with(plan.draft, new GroupUser(name, id, name, Map.of(name, id), List.of()));
                    }
                    plan.differs(Action.CREATE, "user " + name, password.isPresent() ? "" : "without a password");
                    plan.run(new Arguments("user add", plan.name, name)
                            .with("uid", uid.stream().toList())
                            .with("group", groups)
                            .with("password", password.orElse(""))
                            .with("no-password", password.isEmpty()));
                }));
        plan.ifValid(
                object,
                () -> planDisabled(
                        name, existing.filter(user -> !user.mayLogOn()).isPresent(), disabled));
    }

    /** A file that is older than the disabling must not let a user back in, unless it is applied with --prune. */
    private void planDisabled(String name, boolean disabled, Optional<Boolean> stated) {
        boolean wanted = stated.orElseGet(() -> disabled && !plan.removes("the disabling of user " + name));
        if (wanted != disabled && plan.faulty.isEmpty()) {
            plan.draft = UserRules.withDisabled(plan.draft, name, wanted);
            stated.ifPresent(any -> plan.differs(Action.UPDATE, "user " + name, wanted ? "is disabled" : "is enabled"));
            plan.run(new Arguments("user set", plan.name, name).with(wanted ? "disable" : "enable", true));
        }
    }

    private static String unixGroup(String text) {
        String[] parts = text.split(":", 2);
        return GroupUser.name("Unix group", parts[0]) + (parts.length > 1 ? ":" + Values.number(parts[1]) : "");
    }

    private void change(Section object, GroupUser user, Optional<Integer> uid, List<String> groups) {
        if (uid.filter(id -> id != user.uid()).isPresent()) {
            object.problem("uid", user.uid() + ", because the user's files have that ID");
        }
        List<String> joined = new ArrayList<>();
        Set<String> listed = new HashSet<>();
        for (String group : groups) {
            String name = group.split(":", 2)[0];
            listed.add(name);
            if (!user.groups().containsKey(name)) {
                joined.add(group);
                plan.differs(Action.UPDATE, "user " + user.name(), "joins " + name);
            } else if (!group.equals(name)
                    && !group.equals(name + ":" + user.groups().get(name))) {
                object.problem("groups", name + ":" + user.groups().get(name) + ", because files have that ID");
            }
        }
        List<String> left = user.supplementaryGroups().stream()
                .filter(group ->
                        !listed.contains(group) && plan.removes("user " + user.name() + " in Unix group " + group))
                .toList();
        if (!joined.isEmpty() || !left.isEmpty()) {
            plan.run(new Arguments("user set", plan.name, user.name())
                    .with("group", joined)
                    .with("remove-group", left));
        }
    }
}
