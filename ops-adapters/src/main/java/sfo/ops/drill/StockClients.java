package sfo.ops.drill;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.share.smb.SmbPasswords;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.AnsweringShares;

/**
 * Lists the top directory of each share with the distribution's own clients, inside a drill's namespace. To log in by SMB,
 * it gives a user a random password in the copy's user database.
 */
final class StockClients {
    private static final Duration EACH = Duration.ofSeconds(30);
    private static final int USERS_TRIED = 10;
    private static final String LOOPBACK = "127.0.0.1";
    /** Matches a refusal of access, which still shows that the server is working. */
    private static final Pattern DENIED =
            Pattern.compile("NT_STATUS_(ACCESS_DENIED|ACCOUNT_)|NFS[34]ERR_(ACCES|PERM|GRACE)|Permission denied");

    private final Exec exec;
    private final SmbPasswords passwords;
    private final GroupDefinition group;
    private final String password = UUID.randomUUID().toString();
    private final Set<String> withPassword = new HashSet<>();
    private String lastAdmitted = "";

    StockClients(Exec exec, SmbPasswords passwords, GroupDefinition group) {
        this.exec = exec;
        this.passwords = passwords;
        this.group = group;
    }

    static String tool(Share.Protocol protocol) {
        return protocol == Share.Protocol.SMB ? "smbclient" : "nfs-ls";
    }

    /**
     * Lists each share's top directory, and returns the shares that denied access to every login that the drill tried.
     *
     * @param smbState the directory of Samba's databases on the copy; empty for NFS
     */
    List<Share> list(AnsweringShares verified, Optional<Path> smbState, Call call) throws HostException {
        List<String> users = new ArrayList<>();
        if (smbState.isPresent() && !group.users().isEmpty()) {
            group.users().stream()
                    .filter(GroupUser::mayLogOn)
                    .map(GroupUser::name)
                    .forEach(users::add);
            users.retainAll(passwords.users(verified.group(), smbState.get(), call));
        }
        List<Share> denied = new ArrayList<>();
        for (Share share : verified.shares()) {
            boolean anonymous = share.protocol() == Share.Protocol.NFS || share.guest();
            boolean listed = anonymous && lists(verified, share, "%", call);
            for (String user : candidates(share, users)) {
                if (listed) {
                    break;
                }
                if (withPassword.add(user)) {
                    passwords.set(verified.group(), smbState.orElseThrow(), user, password, call);
                }
                listed = lists(verified, share, user + "%" + password, call);
                lastAdmitted = listed ? user : lastAdmitted;
            }
            if (!listed) {
                denied.add(share);
            }
        }
        return denied;
    }

    /** Users in the share's "valid users" come first, then the last user who was admitted. */
    private List<String> candidates(Share share, List<String> users) {
        List<String> named =
                List.of(share.options().getOrDefault("valid users", "").split("[\\s,]+", -1));
        return users.stream()
                .sorted(Comparator.comparing((String user) -> !named.contains(user))
                        .thenComparing(user -> !user.equals(lastAdmitted)))
                .limit(USERS_TRIED)
                .toList();
    }

    private boolean lists(AnsweringShares verified, Share share, String login, Call call) throws HostException {
        String address = verified.address();
        String server = share.clients().isEmpty() && !address.contains(":") ? address : LOOPBACK;
        Exec.Output output =
                exec.run(call.atMost(EACH), GroupServers.inside(verified.group(), command(share, server, login)), "");
        String said = (output.err() + output.out()).strip();
        if (!output.ok() && !isRefusal(share, said)) {
            throw new HostException(ResourceNames.of(share) + ": " + said.substring(Math.max(0, said.length() - 300)));
        }
        return output.ok();
    }

    /**
     * Whether the error only means that access was refused. This includes a per-user share whose directory does not
     * exist yet, and an unknown domain account, because a drill cannot resolve domain accounts.
     */
    private boolean isRefusal(Share share, String said) {
        return DENIED.matcher(said).find()
                || (share.isPerUser() && said.contains("NT_STATUS_BAD_NETWORK_NAME"))
                || (group.domain().isPresent() && said.contains("NT_STATUS_NO_SUCH_"));
    }

    private static List<String> command(Share share, String server, String login) {
        if (share.protocol() == Share.Protocol.SMB) {
            return List.of("smbclient", "-s", "/dev/null", "-U", login, "-c", "ls", "//" + server + "/" + share.name());
        }
        NfsExport export = NfsExport.of(share);
        return List.of(
                "nfs-ls",
                "nfs://" + server + export.paths().get(0) + (export.v3Path().isPresent() ? "" : "?version=4"));
    }
}
