package sfo.agent.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.Security;
import java.util.Arrays;
import java.util.Random;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.exec.LibCrypto;
import sfo.testing.HostTest;

@HostTest
class BulkCipherTest {
    private static final Provider OURS = new BulkCipher.BulkProvider();

    private static byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    private static Cipher cipher(Provider provider, int mode, int associated) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance(BulkCipher.ALGORITHM, provider);
        cipher.init(mode, new SecretKeySpec(bytes(32), "ChaCha20"), new IvParameterSpec(bytes(12)));
        cipher.updateAAD(bytes(associated));
        return cipher;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4079, 4080, 4095, 4096, 16_385})
    void agreesWithTheJdkAndRefusesAlteredRecords(int length) throws Exception {
        assertThat(LibCrypto.isAvailable()).isTrue();
        byte[] text = bytes(length);
        byte[] sealed =
                cipher(Security.getProvider("SunJCE"), Cipher.ENCRYPT_MODE, 5).doFinal(text);

        Cipher used = cipher(OURS, Cipher.ENCRYPT_MODE, 5);
        assertThat(used.doFinal(text)).isEqualTo(sealed);
        assertThatThrownBy(() -> used.doFinal(text)).isInstanceOf(IllegalStateException.class);

        // TLS decrypts a record in place.
        ByteBuffer record = ByteBuffer.wrap(sealed.clone());
        int size = cipher(OURS, Cipher.DECRYPT_MODE, 5).doFinal(record.duplicate(), record);
        assertThat(Arrays.copyOf(record.array(), size)).isEqualTo(text);

        assertThatThrownBy(() -> cipher(OURS, Cipher.DECRYPT_MODE, 6).doFinal(sealed))
                .isInstanceOf(AEADBadTagException.class);
        for (int at : new int[] {0, sealed.length - 1}) {
            byte[] altered = sealed.clone();
            altered[at]++;
            assertThatThrownBy(() -> cipher(OURS, Cipher.DECRYPT_MODE, 5).doFinal(altered))
                    .isInstanceOf(AEADBadTagException.class);
        }
    }
}
