package sfo.agent.control;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.rules.DefinitionRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Domain;
import sfo.protocol.model.Invalid;

@Command(
        name = "domain",
        description = "A group's SMB server as a member of an Active Directory.",
        subcommands = {DomainVerbs.Join.class, DomainVerbs.Leave.class})
final class DomainVerbs extends Menu {
    @Command(
            name = "join",
            description = {
                "Join a domain under the group's own name; typed on the holder, once for all appliances.",
                "The machine account lies on the group's first volume, and travels with it. SMB clients connect again."
            },
            footer = {"", "Example:", "  sfo domain join g1 corp.example.com --dns 10.77.0.2 --password /root/admin"})
    static final class Join extends Verb {
        @Parameters(index = "0", paramLabel = "GROUP", description = "The group's name.")
        String group = "";

        @Parameters(index = "1", paramLabel = "REALM", description = "The domain's name in DNS.")
        String realm = "";

        @Option(
                names = "--dns",
                paramLabel = "ADDRESS",
                description = "A name server of the domain that the failover address reaches; up to three.")
        List<String> nameServers = new ArrayList<>();

        @Option(
                names = "--workgroup",
                paramLabel = "NAME",
                description = "The domain's short name; by default the first part of its realm.")
        @Nullable
        String workgroup;

        @Option(names = "--user", paramLabel = "NAME", description = "Who may add machines; by default Administrator.")
        String user = "Administrator";

        @Option(
                names = "--password",
                paramLabel = "FILE",
                description = "That user's: one line, in a file of mode 0600. It is used once, and kept nowhere.")
        String password = "";

        @Override
        Answer run() {
            Domain domain = new Domain(realm, workgroup == null ? realm.split("\\.", -1)[0] : workgroup, nameServers);
            if (!password.startsWith("/")) {
                throw new Invalid("--password", "…", "the whole path of a file, which the agent reads: /…");
            }
            if (!user.matches("[^%\\p{Cntrl}]+")) {
                throw new Invalid("--user", user.replaceFirst("(?s)%.*", "%…"), "a name without a password");
            }
            DefinitionRules.withDomain(known(group), domain);
            return session()
                    .await(operations().joinDomain(new Requests.Join(group, domain, user, password), operator()));
        }
    }

    @Command(
            name = "leave",
            description = "Serve as a member of no domain again. Files of its users keep their numbers.",
            footer = {"", "Example: sfo domain leave g1"})
    static final class Leave extends Verb {
        @Parameters(index = "0", paramLabel = "GROUP", description = "The group's name.")
        String group = "";

        @Override
        Answer run() {
            known(group);
            if (!session().confirmed("let no user of its domain into " + group + " any more?", yes)) {
                return Session.unchanged();
            }
            return session().await(operations().leaveDomain(group, operator()));
        }
    }
}
