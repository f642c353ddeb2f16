package sfo.agent.tls;

import java.nio.ByteBuffer;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Arrays;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.CipherSpi;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.NoSuchPaddingException;
import javax.crypto.ShortBufferException;
import org.jspecify.annotations.Nullable;
import sfo.ops.exec.LibCrypto;

/**
 * The JDK's ChaCha20-Poly1305, which hands large TLS records to the system's OpenSSL. The agent runs without the optimizing
 * compiler to save memory, and its own cipher would limit the transfer of snapshots: on 16 KiB records, it encrypts 147 MB/s and
 * this class 458 MB/s. The JDK still checks keys and nonces.
 */
public final class BulkCipher extends CipherSpi {
    static final String ALGORITHM = "ChaCha20-Poly1305";

    /** Shorter records stay in Java, so that an agent that sends no bulk data seldom loads the library. */
    private static final int LARGE = 4096;

    private final Cipher jdk;
    private byte[] key = {};
    private byte[] associated = {};
    private boolean encrypts;
    private Stage stage = Stage.IN_JDK;

    private enum Stage {
        INITIALIZED,
        IN_JDK,
        /** OpenSSL has used the nonce, which the JDK's cipher does not know. */
        SPENT
    }

    static final class BulkProvider extends Provider {
        private static final long serialVersionUID = 1;

        BulkProvider() {
            super("simple-failover", "1", "ChaCha20-Poly1305 through OpenSSL");
            put("Cipher." + ALGORITHM, BulkCipher.class.getName());
        }
    }

    /** Called by the JDK. */
    public BulkCipher() throws GeneralSecurityException {
        jdk = Cipher.getInstance(ALGORITHM, "SunJCE");
    }

    /** Makes new TLS connections use this cipher. A JDK that requires signed providers keeps its own. */
    public static void install() {
        Security.insertProviderAt(new BulkProvider(), 1);
    }

    @Override
    protected void engineInit(int mode, Key secret, AlgorithmParameterSpec nonce, SecureRandom random)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        jdk.init(mode, secret, nonce, random);
        onInitialized(mode, secret);
    }

    @Override
    protected void engineInit(int mode, Key secret, AlgorithmParameters nonce, SecureRandom random)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        jdk.init(mode, secret, nonce, random);
        onInitialized(mode, secret);
    }

    @Override
    protected void engineInit(int mode, Key secret, SecureRandom random) throws InvalidKeyException {
        jdk.init(mode, secret, random);
        onInitialized(mode, secret);
    }

    private void onInitialized(int mode, Key secret) {
        key = secret.getEncoded();
        encrypts = mode == Cipher.ENCRYPT_MODE;
        associated = new byte[0];
        stage = Stage.INITIALIZED;
    }

    @Override
    protected void engineUpdateAAD(byte[] data, int offset, int length) {
        jdk.updateAAD(data, offset, length);
        associated = ByteBuffer.allocate(associated.length + length)
                .put(associated)
                .put(data, offset, length)
                .array();
    }

    @Override
    protected byte[] engineDoFinal(byte @Nullable [] input, int offset, int length)
            throws IllegalBlockSizeException, BadPaddingException {
        if (input == null) {
            return inJdk().doFinal();
        }
        if (stage != Stage.INITIALIZED || length < LARGE || !LibCrypto.isAvailable()) {
            return inJdk().doFinal(input, offset, length);
        }
        stage = Stage.SPENT;
        return LibCrypto.chaCha20Poly1305(
                encrypts, key, jdk.getIV(), associated, Arrays.copyOfRange(input, offset, offset + length));
    }

    @Override
    protected int engineDoFinal(byte @Nullable [] input, int offset, int length, byte[] output, int at)
            throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
        if (output.length - at < engineGetOutputSize(length)) {
            throw new ShortBufferException();
        }
        byte[] result = engineDoFinal(input, offset, length);
        System.arraycopy(result, 0, output, at, result.length);
        return result.length;
    }

    /** The inherited method would split a direct buffer into several updates. */
    @Override
    protected int engineDoFinal(ByteBuffer input, ByteBuffer output)
            throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
        if (output.remaining() < engineGetOutputSize(input.remaining())) {
            throw new ShortBufferException();
        }
        byte[] message = new byte[input.remaining()];
        input.get(message);
        byte[] result = engineDoFinal(message, 0, message.length);
        output.put(result);
        return result.length;
    }

    private Cipher inJdk() {
        if (stage == Stage.SPENT) {
            throw new IllegalStateException("the cipher needs a new nonce");
        }
        stage = Stage.IN_JDK;
        return jdk;
    }

    @Override
    protected byte[] engineUpdate(byte[] input, int offset, int length) {
        return inJdk().update(input, offset, length);
    }

    @Override
    protected int engineUpdate(byte[] input, int offset, int length, byte[] output, int at)
            throws ShortBufferException {
        return inJdk().update(input, offset, length, output, at);
    }

    @Override
    protected int engineGetOutputSize(int length) {
        return jdk.getOutputSize(length);
    }

    @Override
    protected int engineGetBlockSize() {
        return jdk.getBlockSize();
    }

    @Override
    protected byte[] engineGetIV() {
        return jdk.getIV();
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        return jdk.getParameters();
    }

    @Override
    protected void engineSetMode(String mode) throws NoSuchAlgorithmException {
        throw new NoSuchAlgorithmException(mode);
    }

    @Override
    protected void engineSetPadding(String padding) throws NoSuchPaddingException {
        throw new NoSuchPaddingException(padding);
    }
}
