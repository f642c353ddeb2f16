package sfo.ops.iscsi;

import java.io.IOException;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;

/** Probes each LUN from the group's network namespace: logs in, and reads its serial number, size and first block. */
public final class IscsiProbe {
    private static final int PATIENCE = 2000;

    private IscsiProbe() {}

    /**
     * Checks that the server responds to a discovery login, even with a refusal. Call this in the group's network
     * namespace.
     */
    public static void ping(InetAddress server, int millis) throws IOException {
        try (Iscsi session = new Iscsi(server, IscsiServerAdapter.PORT, millis)) {
            session.discover();
        }
    }

    /**
     * The error of each target or LUN that does not answer, by name.
     *
     * @param secrets the CHAP secrets, by target
     */
    static Map<String, String> silent(
            String group, String address, List<IscsiTarget> targets, Map<String, String> secrets, Call call)
            throws HostException {
        return Namespace.of(group)
                .call(
                        () -> {
                            Map<String, String> silent = new LinkedHashMap<>();
                            for (IscsiTarget target : targets) {
                                ask(address, target, secrets.getOrDefault(target.name(), ""), silent, call);
                            }
                            return silent;
                        },
                        call.forSeriesOf(targets.stream()
                                .mapToInt(target -> target.luns().size())
                                .sum()));
    }

    private static void ask(String address, IscsiTarget target, String secret, Map<String, String> silent, Call call) {
        int millis = (int) Math.max(1, Math.min(PATIENCE, call.left().toMillis()));
        try (Iscsi session = TargetLogin.open(address, target, secret, millis)) {
            for (Lun lun : target.luns()) {
                String said = ask(session, lun);
                if (!said.isEmpty()) {
                    silent.put(target.name() + " LUN " + lun.number(), said);
                }
            }
        } catch (IOException e) {
            silent.put(target.name(), "no answer: " + e.getMessage());
        }
    }

    private static String ask(Iscsi session, Lun lun) {
        try {
            String serial = session.serial(lun.number());
            if (!serial.equals(lun.serial())) {
                return "the serial number is " + serial + ", expected " + lun.serial();
            }
            long bytes = session.bytes(lun.number());
            if (bytes < lun.bytes()) {
                return "the LUN has " + bytes + " bytes, expected " + lun.bytes();
            }
            session.firstBlock(lun.number());
            return "";
        } catch (Iscsi.Reserved served) {
            return "";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
