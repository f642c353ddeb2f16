package sfo.testing;

import java.nio.file.Path;

/** The releases that the current build must stay compatible with. */
public enum Released {
    V0_1_0_SNAPSHOT("07dbb01"),
    V0_1_0("4f505b09"),
    V0_2_0("ed114e06"),
    V0_3_0("636bde93"),
    V0_4_0("cd0960a4");

    public final String commit;

    Released(String commit) {
        this.commit = commit;
    }

    /**
     * The path of a file that {@code it-tests/bin/pin-release} recorded. The working directory must be a module's
     * directory.
     */
    public Path fixture(String name) {
        return Path.of("../it-tests/releases", commit, name).toAbsolutePath();
    }
}
