package sfo.ops.tiebreaker;

import com.hierynomus.mssmb2.SMB2Dialect;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Loads the SMB client together with Bouncy Castle, which it needs. The agent's class path omits that library, because it
 * would cost memory in every agent that loads one of its classes: 21 MiB, when that is to sign a certificate.
 */
final class SmbLibrary extends URLClassLoader {
    private static final String CLIENT = "sfo.ops.tiebreaker.SmbConnection";

    static final ShareConnection.Factory FACTORY = load();

    private SmbLibrary(URL... sources) {
        super(sources, SmbLibrary.class.getClassLoader());
    }

    private static URL sourceOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    private static ShareConnection.Factory load() {
        URL smbj = sourceOf(SMB2Dialect.class);
        SmbLibrary loader = new SmbLibrary(sourceOf(SmbLibrary.class), smbj);
        try {
            Path omitted = Path.of(smbj.toURI()).resolveSibling("keys");
            if (Files.isDirectory(omitted)) {
                try (DirectoryStream<Path> jars = Files.newDirectoryStream(omitted, "bcprov-*.jar")) {
                    for (Path jar : jars) {
                        loader.addURL(jar.toUri().toURL());
                    }
                }
            }
            return (ShareConnection.Factory)
                    loader.loadClass(CLIENT).getField("FACTORY").get(null);
        } catch (IOException | URISyntaxException | ReflectiveOperationException e) {
            throw new IllegalStateException("cannot load the SMB client from " + smbj, e);
        }
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        boolean own = name.startsWith(CLIENT)
                || (name.startsWith("com.hierynomus.") && !name.startsWith("com.hierynomus.asn1."));
        return own && findLoadedClass(name) == null ? findClass(name) : super.loadClass(name, resolve);
    }
}
