package sfo.ops.exec;

import java.io.OutputStream;
import java.io.PrintStream;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses how the JDK starts processes.
 *
 * <p>The default starts each through jspawnhelper, which refuses to work for a running JVM once the JDK on disk has been
 * updated. FORK copies the JVM's page tables: with a heap of 100 MiB it takes 5.4 ms for each command, and VFORK 0.6 ms.
 * Java 25 deprecates VFORK, so later versions get FORK.
 */
@NullMarked
final class LaunchMechanism {
    private static final String PROPERTY = "jdk.lang.Process.launchMechanism";

    private LaunchMechanism() {}

    static void choose() {
        if (System.getProperty(PROPERTY) != null || Architecture.current().isEmpty()) {
            return;
        }
        System.setProperty(PROPERTY, Runtime.version().feature() == 25 ? "VFORK" : "FORK");
        // When the JDK reads the property, it prints advice to remove it, which a user cannot follow.
        PrintStream err = System.err;
        System.setErr(new PrintStream(OutputStream.nullOutputStream()));
        try {
            Class.forName("java.lang.ProcessImpl");
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("this JDK has no java.lang.ProcessImpl", e);
        } finally {
            System.setErr(err);
        }
    }
}
