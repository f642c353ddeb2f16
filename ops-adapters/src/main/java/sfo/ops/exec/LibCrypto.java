package sfo.ops.exec;

import com.sun.jna.Pointer;
import java.security.ProviderException;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** ChaCha20-Poly1305 (RFC 8439) from the system's OpenSSL 3; see EVP_EncryptInit(3). */
public final class LibCrypto {
    private static final int KEY_BYTES = 32;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;
    private static final int GET_TAG = 0x10;
    private static final int SET_TAG = 0x11;
    private static final @Nullable Pointer CIPHER = Native.isAvailable() ? load() : null;

    private static final class C {
        static {
            com.sun.jna.Native.register(C.class, "libcrypto.so.3");
        }

        private C() {}

        static native @Nullable Pointer EVP_CIPHER_fetch(
                @Nullable Pointer library, String name, @Nullable Pointer properties);

        static native @Nullable Pointer EVP_CIPHER_CTX_new();

        static native void EVP_CIPHER_CTX_free(Pointer context);

        static native int EVP_CIPHER_CTX_ctrl(Pointer context, int command, int length, byte[] data);

        static native int EVP_CipherInit(
                Pointer context, @Nullable Pointer cipher, byte[] key, byte[] nonce, int encrypts);

        static native int EVP_CipherUpdate(
                Pointer context, byte @Nullable [] output, int[] written, byte[] input, int length);

        static native int EVP_CipherFinal_ex(Pointer context, byte[] output, int[] written);
    }

    private LibCrypto() {}

    private static @Nullable Pointer load() {
        try {
            return C.EVP_CIPHER_fetch(null, "ChaCha20-Poly1305", null);
        } catch (LinkageError e) {
            LoggerFactory.getLogger(LibCrypto.class)
                    .info("Snapshots are transferred slowly, because OpenSSL 3 cannot be loaded: {}", e.toString());
            return null;
        }
    }

    public static boolean isAvailable() {
        return CIPHER != null;
    }

    /** Encrypts or decrypts one message. The tag follows the ciphertext. */
    public static byte[] chaCha20Poly1305(boolean encrypts, byte[] key, byte[] nonce, byte[] associated, byte[] input)
            throws AEADBadTagException {
        int length = input.length - (encrypts ? 0 : TAG_BYTES);
        need(key.length == KEY_BYTES && nonce.length == NONCE_BYTES && length > 0);
        byte[] output = new byte[length + (encrypts ? TAG_BYTES : 0)];
        byte[] tag = Arrays.copyOfRange(input, length, length + TAG_BYTES);
        int[] written = {0};
        Pointer context = C.EVP_CIPHER_CTX_new();
        if (context == null) {
            throw new ProviderException("OpenSSL is out of memory");
        }
        try {
            need(C.EVP_CipherInit(context, CIPHER, key, nonce, encrypts ? 1 : 0) == 1);
            need(associated.length == 0
                    || C.EVP_CipherUpdate(context, null, written, associated, associated.length) == 1);
            need(C.EVP_CipherUpdate(context, output, written, input, length) == 1 && written[0] == length);
            need(encrypts || C.EVP_CIPHER_CTX_ctrl(context, SET_TAG, TAG_BYTES, tag) == 1);
            if (C.EVP_CipherFinal_ex(context, new byte[TAG_BYTES], written) != 1) {
                throw new AEADBadTagException("the message is not authentic");
            }
            if (encrypts) {
                need(C.EVP_CIPHER_CTX_ctrl(context, GET_TAG, TAG_BYTES, tag) == 1);
                System.arraycopy(tag, 0, output, length, TAG_BYTES);
            }
            return output;
        } finally {
            C.EVP_CIPHER_CTX_free(context);
        }
    }

    private static void need(boolean succeeded) {
        if (!succeeded) {
            throw new ProviderException("OpenSSL cannot apply ChaCha20-Poly1305 to this message");
        }
    }
}
