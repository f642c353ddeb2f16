package sfo.ops.iscsi;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HexFormat;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Invalid replies and refused logins. {@link IscsiServerOnHostTest} uses a real target. */
class IscsiTest {
    private static final String REST = "00".repeat(40);

    @ParameterizedTest
    @CsvSource({
        "3f80000000000000, unexpected login response: opcode 0x3f",
        "2387000000ffffff, message of 16777215 bytes",
        "230400000000, EOFException",
    })
    void reportsAMalformedReply(String begin, String words) throws IOException {
        refused(begin + (begin.length() == 16 ? REST : ""), words);
    }

    @ParameterizedTest
    @CsvSource({
        "0202, the initiator is not authorized",
        "0203, 'the target does not exist or is hidden from this initiator'",
        "0201, the target requires authentication",
        "0302, login status 0x0302"
    })
    void explainsARefusedLogin(String status, String words) throws IOException {
        refused("2387000000000000" + "00".repeat(28) + status + "00".repeat(10), words);
    }

    @Test
    void doesNotWaitForFurtherLoginNegotiation() throws IOException {
        refused("2304000000000000" + REST, "negotiation");
    }

    private static void refused(String reply, String words) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread answer = new Thread(() -> answer(server, HexFormat.of().parseHex(reply)));
            answer.start();
            assertThatThrownBy(() -> logIn(server, 5000))
                    .isInstanceOf(IOException.class)
                    .satisfies(e -> org.assertj.core.api.Assertions.assertThat(e.toString())
                            .contains(words));
        }
    }

    @Test
    void aSilentServerTimesOut() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> logIn(server, 50))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("timed out");
        }
    }

    private static void logIn(ServerSocket server, int millis) throws IOException {
        new Iscsi(
                        InetAddress.getLoopbackAddress(),
                        server.getLocalPort(),
                        "iqn.2024-07.internal.example:me",
                        "iqn.2024-07.internal.example:disk",
                        Optional.empty(),
                        millis)
                .close();
    }

    private static void answer(ServerSocket server, byte[] reply) {
        try (Socket client = server.accept()) {
            client.getInputStream().read(new byte[512]);
            client.getOutputStream().write(reply);
        } catch (IOException closed) {
            // The test asserts only on the client's result.
            return;
        }
    }
}
