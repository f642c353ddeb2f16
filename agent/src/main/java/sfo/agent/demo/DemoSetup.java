package sfo.agent.demo;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import sfo.ops.exec.Exec;

/** Prepares this machine for the demo in namespaces. Packages are installed only with the user's consent. */
final class DemoSetup {
    /** The setup's interface to the machine and the user. */
    interface Environment {
        Optional<String> whyNoNamespaces();

        List<String> missingPackages() throws IOException;

        boolean hasApt();

        /** False if the user declines or cannot be asked. */
        boolean confirm(String question) throws IOException;

        void install(List<String> packages) throws IOException;

        /** Compiles the C libraries if they are missing from this build. */
        void completeBuild() throws IOException;
    }

    private DemoSetup() {}

    /** Returns why the demo cannot run in namespaces, or nothing if it now can. */
    static Optional<String> prepare(Environment environment, boolean consent) {
        Optional<String> obstacle = environment.whyNoNamespaces();
        if (obstacle.isPresent()) {
            return obstacle;
        }
        try {
            List<String> missing = environment.missingPackages();
            if (missing.isEmpty()) {
                environment.completeBuild();
                return Optional.empty();
            }
            String names = String.join(" ", missing);
            if (!environment.hasApt()) {
                return Optional.of("apt-get is not available to install " + names);
            }
            if (!consent
                    && !environment.confirm("The demo with real servers needs these packages:\n  " + names
                            + "\nThey stay installed afterwards, and Debian may start their services. Install them?")) {
                return Optional.of("these packages are not installed: " + names);
            }
            environment.install(missing);
            environment.completeBuild();
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** This machine, and the user at its terminal. */
    record Local(Consumer<String> progress) implements Environment {
        @Override
        public Optional<String> whyNoNamespaces() {
            return Machine.noNamespaces();
        }

        @Override
        public List<String> missingPackages() throws IOException {
            return Machine.missingPackages();
        }

        @Override
        public boolean hasApt() {
            return Exec.find("apt-get").isPresent();
        }

        @Override
        public boolean confirm(String question) throws IOException {
            // Ask only if the launcher reports that standard input is a terminal. Reading from an open pipe could block
            // forever.
            if (!System.getProperty("sfo.terminal", "").startsWith("in")) {
                return false;
            }
            System.err.print(question + " [y/N] ");
            String answer = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
            return answer != null && answer.strip().matches("(?i)y|yes");
        }

        @Override
        public void install(List<String> packages) throws IOException {
            Machine.install(packages, progress);
        }

        @Override
        public void completeBuild() throws IOException {
            Machine.completeBuild(progress);
        }
    }
}
