package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.net.DatagramPacket;
import java.net.InetAddress;
import java.net.MulticastSocket;
import java.net.NetworkInterface;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;

/** Asks the questions with which Windows and macOS look for a server. */
@HostTest
class AnnouncedOnHostTest extends Sandbox {
    private static final int A = 1;
    private static final int PTR = 12;
    private static final String ADDRESS_BYTES = new String(new byte[] {10, 98, 7, 50}, StandardCharsets.ISO_8859_1);
    private static final String PROBE = """
            <?xml version="1.0" encoding="utf-8"?><soap:Envelope xmlns:soap="http://www.w3.org/2003/05/soap-envelope" \
            xmlns:wsa="http://schemas.xmlsoap.org/ws/2004/08/addressing" xmlns:wsd="http://schemas.xmlsoap.org/ws/2005/04/discovery" \
            xmlns:wsdp="http://schemas.xmlsoap.org/ws/2006/02/devprof"><soap:Header><wsa:To>urn:schemas-xmlsoap-org:ws:2005:04:discovery</wsa:To>\
            <wsa:Action>http://schemas.xmlsoap.org/ws/2005/04/discovery/Probe</wsa:Action><wsa:MessageID>urn:uuid:%s</wsa:MessageID></soap:Header>\
            <soap:Body><wsd:Probe><wsd:Types>wsdp:Device</wsd:Types></wsd:Probe></soap:Body></soap:Envelope>""";

    private final ServerHost host = new ServerHost(this, "smbd", "nmbd", "nmblookup", "avahi-daemon", "wsdd2");

    private Announced adapter(String appliance) {
        GroupServers servers = host.servers(appliance);
        return new Announced(new SmbServerAdapter(EXEC, servers), servers);
    }

    private SmbServer named(String... names) {
        Map<String, String> forMacs = Map.of("vfs objects", "fruit streams_xattr", "fruit:time machine", "yes");
        return new SmbServer(
                host.group,
                List.of(new Share("R&D Macs", Share.Protocol.SMB, "tank", "", false, true, List.of(), 1, forMacs)),
                host.mounts(),
                host.state(),
                Optional.empty(),
                Optional.of(ServerSettings.DEFAULT.withNames(List.of(names))),
                List.of());
    }

    private void serve(String appliance, SmbServer server) throws HostException {
        adapter(appliance).apply(server, call());
        host.open();
        adapter(appliance).keep(server, call());
    }

    /** The first reply to a multicast from the client, or an empty string. */
    private String ask(String address, int port, byte[] question) throws HostException {
        return host.client.call(
                () -> {
                    try (MulticastSocket socket = new MulticastSocket()) {
                        socket.setNetworkInterface(NetworkInterface.getByName("eth0"));
                        socket.setSoTimeout(1500);
                        socket.send(
                                new DatagramPacket(question, question.length, InetAddress.getByName(address), port));
                        DatagramPacket reply = new DatagramPacket(new byte[9000], 9000);
                        socket.receive(reply);
                        return new String(reply.getData(), 0, reply.getLength(), StandardCharsets.ISO_8859_1);
                    } catch (SocketTimeoutException none) {
                        return "";
                    }
                },
                call());
    }

    private static byte[] question(String name, int type) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(new byte[] {0, 7, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0});
        for (String label : name.split("\\.")) {
            out.write(label.length());
            out.writeBytes(label.getBytes(StandardCharsets.US_ASCII));
        }
        out.writeBytes(new byte[] {0, 0, (byte) type, 0, 1});
        return out.toByteArray();
    }

    private String mdns(String name, int type) throws HostException {
        return ask("224.0.0.251", 5353, question(name, type));
    }

    private String llmnr(String name) throws HostException {
        return ask("224.0.0.252", 5355, question(name, A));
    }

    private String wsDiscoveryIdentity() throws HostException {
        byte[] probe = PROBE.formatted(UUID.randomUUID()).getBytes(StandardCharsets.UTF_8);
        return ask("239.255.255.250", 3702, probe).replaceFirst("(?s).*<wsa:Address>([^<]+).*", "$1");
    }

    @Test
    void windowsAndMacosFindTheServerOnEitherAppliance() throws Exception {
        SmbServer server = named("files", "old-server");
        serve("a", server);

        until(() -> mdns("files.local", A).contains(ADDRESS_BYTES));
        until(() -> mdns("_smb._tcp.local", PTR).contains("files"));
        until(() -> mdns("_adisk._tcp.local", PTR).contains("dk0=adVN=R&D Macs,adVF=0x82"));
        for (String name : List.of("files", "old-server")) {
            until(() -> llmnr(name).contains(ADDRESS_BYTES));
            until(() -> host.client("nmblookup", "-s/dev/null", "-B", "10.98.7.255", name)
                    .out()
                    .contains(ServerHost.ADDRESS + " " + name));
        }
        String identity = wsDiscoveryIdentity();
        assertThat(identity).startsWith("urn:uuid:");
        assertThat(host.client(
                                "curl",
                                "-s",
                                "-H",
                                "Content-Type: application/soap+xml",
                                "--data-binary",
                                PROBE.formatted(UUID.randomUUID())
                                        .replace("2005/04/discovery/Probe", "2004/09/transfer/Get"),
                                "http://" + ServerHost.ADDRESS + ":3702/" + identity.substring("urn:uuid:".length()))
                        .out())
                .contains("<pub:Computer>FILES/Workgroup:WORKGROUP");

        host.shut();
        adapter("a").revert(server, Facts.NOTHING, call());
        assertThat(host.processes()).isEmpty();
        adapter("b").apply(server, call());
        assertThat(host.servers("b").all("names"))
                .as("before the group is served")
                .isEmpty();
        serve("b", server);
        until(() -> wsDiscoveryIdentity().equals(identity));
    }

    @Test
    void aNewNameDisconnectsNobody() throws Exception {
        serve("a", named());
        try (var session = host.openShare("R&D Macs")) {
            assertThat(llmnr("files")).isEmpty();
            serve("a", named("files"));
            until(() -> llmnr("files").contains(ADDRESS_BYTES));
            serve("a", named("nas"));
            until(() -> llmnr("nas").contains(ADDRESS_BYTES));
            assertThat(llmnr("files")).isEmpty();
            serve("a", named());
            assertThat(llmnr("nas")).isEmpty();
            assertThat(session.ask("ls")).contains("blocks available");
        }
    }

    @Test
    void daemonsThatHaveEndedStartAgain() throws Exception {
        serve("a", named("files"));
        until(() -> llmnr("files").contains(ADDRESS_BYTES));
        GroupServers servers = host.servers("a");
        GroupServers.Server names = servers.server(host.group, "names");
        ProcessHandle wsdd = servers.process(names, "wsdd2").orElseThrow();
        wsdd.destroyForcibly();
        until(() -> !wsdd.isAlive() && llmnr("files").contains(ADDRESS_BYTES));

        until(() -> servers.processes(names).stream().noneMatch(ProcessHandle::destroyForcibly));
        adapter("a").keep(named("files"), call());
        until(() -> llmnr("files").contains(ADDRESS_BYTES));
    }
}
