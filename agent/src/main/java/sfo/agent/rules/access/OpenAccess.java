package sfo.agent.rules.access;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import sfo.protocol.model.Audience;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;

/** Finds the shares and targets that admit more than a new one would, although nobody has asked for that. */
public final class OpenAccess {
    private OpenAccess() {}

    public static List<Reason> of(GroupDefinition group) {
        return of(group, group.shares(), group.targets());
    }

    public static List<Reason> of(GroupDefinition group, List<Share> shares, List<IscsiTarget> targets) {
        List<Reason> open = new ArrayList<>();
        List<Reason> insecure = new ArrayList<>();
        List<Reason> versions = new ArrayList<>();
        List<Reason> closed = new ArrayList<>();
        Permissions permissions = new Permissions(group);
        String local = Audience.localOptions(group);
        for (Share share : shares) {
            boolean nfs = share.protocol() == Share.Protocol.NFS;
            String name = ResourceNames.of(share);
            String set = "sfo share set " + group.name() + " " + share.arguments();
            if ((nfs || share.guest()) && !Audience.isStated(share)) {
                open.add(everyone(name, set, local));
            }
            if (nfs && trustsEveryPort(share)) {
                insecure.add(ReasonCode.ACCESS_OPEN.warns(
                        name + " lets any account on a client act as any user, because it accepts unprivileged ports",
                        "run: " + set + " --option " + NfsClient.SECURE + "=true; or keep that with =false"));
            }
            if (share.guest() && showsVersionsUnasked(group, share)) {
                versions.add(ReasonCode.ACCESS_OPEN.warns(
                        name + " shows deleted files to guests as Previous Versions",
                        "run: " + set + " --option '" + SmbModules.PREVIOUS_VERSIONS + "=no'"));
            }
            permissions
                    .around(share)
                    .filter(directory -> nfs && directory.admitsOnlySamba())
                    .ifPresent(directory -> closed.add(ReasonCode.RIGHTS_NOT_APPLIED.warns(
                            "the users of " + name + " cannot enter the directory of "
                                    + ResourceNames.of(directory.share()) + ", whose writers include no local group",
                            "name a group with --write in: sfo share set " + group.name() + " "
                                    + directory.share().arguments())));
        }
        for (IscsiTarget target : targets) {
            if (target.admitsAll() && !target.everyone()) {
                open.add(everyone(
                        ResourceNames.of(target),
                        "sfo target set " + group.name() + " " + target.name(),
                        forTarget(group)));
            }
        }
        return Stream.of(open, insecure, versions, closed)
                .flatMap(kind -> Reason.abridged(kind).stream())
                .toList();
    }

    private static Reason everyone(String name, String set, String options) {
        return ReasonCode.ACCESS_OPEN.warns(
                name + " admits every host that can reach the address, without a password",
                "run: " + set + " " + options + "; or keep that with --everyone");
    }

    private static boolean trustsEveryPort(Share share) {
        List<NfsClient> rules = NfsExport.of(share).rules();
        return !share.options().containsKey(NfsClient.SECURE)
                && (rules.isEmpty()
                        || rules.stream()
                                .anyMatch(rule ->
                                        !rule.denies() && !rule.settings().containsKey(NfsClient.SECURE)));
    }

    private static boolean showsVersionsUnasked(GroupDefinition group, Share share) {
        return !SmbModules.withPreviousVersions(group, List.of(share)).get(0).equals(share);
    }

    /** The error for a target that would admit everyone, although nobody has asked for that. */
    public static Invalid refusal(GroupDefinition group, IscsiTarget target) {
        return ShareDefaults.noAudience("target", target.name(), forTarget(group));
    }

    /** The kernel's server cannot restrict access by address. */
    private static String forTarget(GroupDefinition group) {
        return group.byKernel().contains(KernelServer.ISCSI) ? "--initiator IQN" : Audience.localOptions(group);
    }
}
