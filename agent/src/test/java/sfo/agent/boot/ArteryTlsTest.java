package sfo.agent.boot;

import static org.assertj.core.api.Assertions.assertThat;

import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;
import sfo.agent.tls.Credentials;
import sfo.agent.tls.TestKeys;

class ArteryTlsTest {
    @Test
    void theClusterPortRequiresAClientCertificateAndTls13() {
        ArteryTls tls = new ArteryTls(new Credentials(TestKeys.of("a"), "a").context());

        SSLEngine server = tls.createServerSSLEngine("127.0.0.1", 7800);

        assertThat(server.getUseClientMode()).isFalse();
        assertThat(server.getNeedClientAuth()).isTrue();
        assertThat(server.getEnabledProtocols()).containsExactly("TLSv1.3");
    }
}
