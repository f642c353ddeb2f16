package sfo.ops.share;

import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Poll;
import sfo.ops.exec.Tools;
import sfo.ops.server.GroupServers;
import sfo.ops.share.nfs.NfsProbe;
import sfo.ops.share.smb.SmbProbe;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AnsweringShares;

/**
 * Probes every share as a client inside the group's network namespace. It connects to the failover address, whose
 * interface may still be down.
 *
 * <p>Facts: {@code silent} lists the shares that did not respond, each with its error.
 */
public final class AnsweringSharesAdapter implements Adapter<AnsweringShares> {
    /** How long to retry, because a server that was just started or reloaded may need a moment. */
    private static final Duration RETRY_WINDOW = Duration.ofSeconds(1);

    private static final Duration RETRY = Duration.ofMillis(50);

    @Override
    public Class<AnsweringShares> kind() {
        return AnsweringShares.class;
    }

    @Override
    public List<Lack> lacks() {
        return Tools.lacks(Map.of("nsenter", "util-linux"));
    }

    @Override
    public Facts inspect(AnsweringShares resource, Call call) throws HostException {
        if (!Files.exists(GroupServers.namespace(resource.group()))) {
            return Facts.NOTHING;
        }
        return Facts.of("silent", words(silent(resource, resource.shares(), call)));
    }

    @Override
    public boolean holds(AnsweringShares resource, Facts facts) {
        return "".equals(facts.values().get("silent"));
    }

    /**
     * Probes the shares, and briefly retries those that do not answer.
     *
     * @throws HostException naming the silent shares
     */
    @Override
    public void apply(AnsweringShares resource, Call call) throws HostException {
        long giveUpAt =
                System.nanoTime() + Math.min(RETRY_WINDOW.toNanos(), call.left().toNanos());
        Duration limit = call.left();
        Call current = call;
        int left = resource.shares().size();
        Map<String, String> silent = silent(resource, resource.shares(), call);
        while (!silent.isEmpty()) {
            if (silent.size() < left) {
                // More shares have answered, so allow more time. On an overloaded host, a single timeout ends a round
                // of probes, so it can take several rounds to reach all shares.
                left = silent.size();
                giveUpAt = System.nanoTime() + RETRY_WINDOW.toNanos();
                current = Call.of(call.tag(), limit);
            }
            if (System.nanoTime() > giveUpAt) {
                throw new HostException(
                        "shares of " + resource.group() + " are not responding in the group's network namespace at "
                                + resource.address() + ": " + words(silent) + "; check the SMB and NFS server logs");
            }
            Poll.every(RETRY).pause();
            silent = silent(resource, still(resource.shares(), silent), current);
        }
    }

    private static List<Share> still(List<Share> shares, Map<String, String> silent) {
        return shares.stream().filter(share -> silent.containsKey(label(share))).toList();
    }

    /** Nothing to revert, because probing changes nothing. */
    @Override
    public void revert(AnsweringShares resource, Facts before, Call call) {}

    private Map<String, String> silent(AnsweringShares resource, List<Share> shares, Call call) throws HostException {
        Map<String, String> silent = new LinkedHashMap<>();
        SmbProbe.ask(resource.group(), resource.address(), of(Share.Protocol.SMB, shares), call)
                .forEach((name, said) -> keep(silent, "SMB " + name, said));
        NfsProbe.ask(resource.group(), resource.address(), of(Share.Protocol.NFS, shares), call)
                .forEach((name, said) -> keep(silent, "NFS " + name, said));
        return silent;
    }

    private static void keep(Map<String, String> silent, String label, String said) {
        if (!said.isEmpty()) {
            silent.put(label, said);
        }
    }

    private static String label(Share share) {
        return share.protocol() + " " + share.name();
    }

    private static List<Share> of(Share.Protocol protocol, List<Share> shares) {
        return shares.stream().filter(share -> share.protocol() == protocol).toList();
    }

    private static String words(Map<String, String> silent) {
        return silent.entrySet().stream()
                .map(one -> one.getKey() + " (" + one.getValue() + ")")
                .collect(Collectors.joining(", "));
    }
}
