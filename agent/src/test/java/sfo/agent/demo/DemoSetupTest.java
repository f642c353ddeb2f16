package sfo.agent.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DemoSetupTest {
    private static final class FakeMachine implements DemoSetup.Environment {
        Optional<String> obstacle = Optional.empty();
        List<String> missing = List.of("samba");
        boolean apt = true;
        boolean agrees;
        boolean offline;
        boolean compiled = true;
        final List<String> calls = new ArrayList<>();

        @Override
        public Optional<String> whyNoNamespaces() {
            return obstacle;
        }

        @Override
        public List<String> missingPackages() {
            return missing;
        }

        @Override
        public boolean hasApt() {
            return apt;
        }

        @Override
        public boolean confirm(String question) {
            calls.add("ask");
            return agrees;
        }

        @Override
        public void install(List<String> packages) throws IOException {
            if (offline) {
                throw new IOException("no network");
            }
            calls.add("install " + packages);
        }

        @Override
        public void completeBuild() {
            if (!compiled) {
                calls.add("compile");
            }
        }
    }

    private final FakeMachine machine = new FakeMachine();

    @Test
    void installsAfterTheUserAgrees() {
        machine.agrees = true;
        assertThat(DemoSetup.prepare(machine, false)).isEmpty();
        assertThat(machine.calls).containsExactly("ask", "install [samba]");
    }

    @Test
    void installsNothingIfTheUserDeclines() {
        assertThat(DemoSetup.prepare(machine, false).orElseThrow()).contains("samba");
        assertThat(machine.calls).containsExactly("ask");
    }

    @Test
    void doesNotAskAfterConsentOnTheCommandLine() {
        assertThat(DemoSetup.prepare(machine, true)).isEmpty();
        assertThat(machine.calls).containsExactly("install [samba]");
    }

    @Test
    void doesNotAskIfNothingIsMissing() {
        machine.missing = List.of();
        assertThat(DemoSetup.prepare(machine, false)).isEmpty();
        assertThat(machine.calls).isEmpty();
    }

    @Test
    void installsNothingWithoutAptOrRoot() {
        machine.apt = false;
        assertThat(DemoSetup.prepare(machine, true).orElseThrow()).contains("apt-get");
        machine.apt = true;
        machine.obstacle = Optional.of("not root");
        assertThat(DemoSetup.prepare(machine, true)).contains("not root");
        assertThat(machine.calls).isEmpty();
    }

    @Test
    void compilesOnceTheCompilerIsInstalled() {
        machine.compiled = false;
        machine.missing = List.of("gcc");
        assertThat(DemoSetup.prepare(machine, true)).isEmpty();
        machine.missing = List.of();
        assertThat(DemoSetup.prepare(machine, false)).isEmpty();
        assertThat(machine.calls).containsExactly("install [gcc]", "compile", "compile");
    }

    @Test
    void reportsAFailedInstallation() {
        machine.offline = true;
        assertThat(DemoSetup.prepare(machine, true)).contains("no network");
    }
}
