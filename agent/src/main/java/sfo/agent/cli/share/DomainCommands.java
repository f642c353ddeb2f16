package sfo.agent.cli.share;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Domain;
import sfo.protocol.model.Invalid;

@Command(
        name = "domain",
        description = "Manage the Active Directory membership of a group's SMB server.",
        subcommands = {DomainCommands.Join.class, DomainCommands.Leave.class})
public final class DomainCommands extends CommandGroup {
    @Command(
            name = "join",
            description = {
                "Join an Active Directory domain under the group's name.",
                "Run this command once. It applies to all members.",
                "The machine account is stored on the group's first volume and fails over with it. SMB clients"
                        + " have to reconnect."
            },
            footer = {"", "Example:", "  sfo domain join g1 corp.example.com --dns 10.77.0.2 --password /root/admin"})
    static final class Join extends OnGroup {
        @Parameters(index = "1", paramLabel = "REALM", description = "The DNS name of the domain.")
        String realm = "";

        @Option(
                names = "--dns",
                paramLabel = "ADDRESS",
                description =
                        "A DNS server of the domain that is reachable from the failover address. Can be given up to three times.")
        List<String> nameServers = new ArrayList<>();

        @Option(
                names = "--workgroup",
                paramLabel = "NAME",
                description = "The short (NetBIOS) name of the domain. Default: the first label of REALM.")
        @Nullable
        String workgroup;

        @Option(
                names = "--user",
                paramLabel = "NAME",
                description = "A domain user who is allowed to join machines. Default: Administrator.")
        String user = "Administrator";

        @Option(
                names = "--password",
                paramLabel = "FILE",
                description =
                        "The absolute path of a file with mode 0600 that contains the user's password on one line. The"
                                + " password is used once and is not stored.")
        String password = "";

        @Override
        protected Answer run() {
            Domain domain = new Domain(realm, workgroup == null ? realm.split("\\.", -1)[0] : workgroup, nameServers);
            if (!password.startsWith("/")) {
                throw new Invalid("--password", "…", "the absolute path of a file that contains the password");
            }
            if (!user.matches("[^%\\p{Cntrl}]+")) {
                throw new Invalid("--user", user.replaceFirst("(?s)%.*", "%…"), "a user name without a password");
            }
            DefinitionRules.withDomain(known(group), domain);
            return await(operations()
                    .shares()
                    .joinDomain(
                            new Requests.Join(
                                    group,
                                    domain,
                                    user,
                                    session().console.file(password).toString()),
                            operator()));
        }
    }

    @Command(
            name = "leave",
            description = "Leave the domain. Domain users lose access; their files keep their numeric owner IDs.",
            footer = {"", "Example: sfo domain leave g1"})
    static final class Leave extends OnGroup {
        @Override
        protected Answer run() {
            known(group);
            return ifConfirmed(
                    "Remove group " + group + " from its domain? Domain users will lose access.",
                    () -> await(operations().shares().leaveDomain(group, operator())));
        }
    }
}
