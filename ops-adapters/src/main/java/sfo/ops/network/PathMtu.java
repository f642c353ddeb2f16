package sfo.ops.network;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** Detects a path that passes small packets and silently drops full-sized ones. */
public final class PathMtu {
    private static final int LARGEST_PACKET = 65_535;

    private PathMtu() {}

    /** Describes the MTU fault, if the peer answers small pings but not full-sized ones. */
    public static Optional<String> fault(Exec exec, Namespace host, InetAddress peer, Call call) throws HostException {
        List<JsonNode> answers =
                new Ip(exec).askAny(host, List.of("addr show", "route get " + peer.getHostAddress()), call);
        if (answers.size() < 2) {
            return Optional.empty(); // There is no route.
        }
        String device = answers.get(1).path(0).path("dev").asText();
        for (Ip.Link link : Ip.links(answers.get(0))) {
            int mtu = Math.min(link.mtu(), LARGEST_PACKET);
            // Repeat the full-sized ping, in case the first one failed only because the link was not up yet.
            if (link.name().equals(device)
                    && !answers(host, peer, mtu, call)
                    && answers(host, peer, 0, call)
                    && !answers(host, peer, mtu, call)) {
                return Optional.of("small packets reach " + peer.getHostAddress() + " through " + device
                        + ", but full-size packets (MTU " + mtu + ") do not");
            }
        }
        return Optional.empty();
    }

    private static boolean answers(Namespace host, InetAddress peer, int size, Call call) throws HostException {
        try (Inquiry inquiry = new Inquiry()) {
            inquiry.echo(host, Optional.empty(), List.of(peer), size, call);
            return !inquiry.run(Inquiry.Rhythm.SHORT, answered -> !answered.isEmpty(), call)
                    .isEmpty();
        }
    }
}
