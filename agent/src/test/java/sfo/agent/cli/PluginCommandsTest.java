package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.operations.PackageOperations;
import sfo.agent.operations.local.appliance.LocalPackages;
import sfo.ops.exec.Exec;
import sfo.ops.packages.Apt;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;

/** Runs {@code sfo plugin install|remove} against a shell script that stands in for apt, dpkg and systemd. */
@Timeout(60)
class PluginCommandsTest {
    /** Every command is passed to this script, so no real package tool can run. */
    private static final String TOOLS = """
            cd "$(dirname "$0")" || exit 1
            if [ "$1" = env ]; then
                shift
                while [ "$1" != apt-get ]; do export "$1"; shift; done
            fi
            case "$1 $2" in
            "dpkg-query -W") cat installed ;;
            "apt-get --simulate") cat simulation ;;
            "apt-get --yes")
                echo "$*" >>changes
                cat arriving >>installed
                for unit in $(cat units); do
                    if usr/sbin/policy-rc.d "$unit" start; then touch "active/$unit" "started-$unit"; fi
                done
                if [ -e broken ]; then echo "E: disk full" >&2; exit 100; fi ;;
            "systemctl is-active") test -e "active/$4" ;;
            "systemctl disable") shift 3; for unit; do rm -f "active/$unit"; echo "$unit" >>disabled; done ;;
            *) echo "unexpected: $*" >&2; exit 1 ;;
            esac
            """;

    @TempDir
    Path root = Path.of("set by JUnit");

    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole script = FakeConsole.script();

    @BeforeEach
    void createHost() throws IOException {
        for (String directory : List.of("usr/sbin", "run/systemd/system", "proc", "active")) {
            Files.createDirectories(root.resolve(directory));
        }
        for (String file : List.of("installed", "simulation", "arriving", "units", "changes", "disabled")) {
            write(file, "");
        }
        write("proc/mounts", "/dev/sda1 / ext4 rw 0 0\n");
        write("tools", TOOLS);
        agent.packages = packages(false);
    }

    private PackageOperations packages(boolean fences) {
        Exec exec = new Exec(argv -> Stream.concat(
                        Stream.of("sh", root.resolve("tools").toString()), argv.stream())
                .toList());
        return new LocalPackages(Optional.of(new Apt(exec, root)), agent, fences);
    }

    private void write(String file, String text) throws IOException {
        Files.writeString(root.resolve(file), text);
    }

    private static String rows(String... packages) {
        return Stream.of(packages)
                .map(name -> name + "\tinstalled\toptional\tno\tno\n")
                .collect(Collectors.joining());
    }

    private String error() {
        return script.err.toString().replaceAll("\\s+", " ");
    }

    private void tgtIsAvailable() throws IOException {
        write("simulation", "Inst librdmacm1 (44 Debian)\nInst tgt (1.0 Debian)\nConf tgt (1.0 Debian)\n");
        write("arriving", rows("tgt", "librdmacm1"));
        write("units", "tgt.service iscsid.socket");
    }

    @Test
    void installsAfterAskingAndNeverStartsTheHostsServer() throws IOException {
        tgtIsAvailable();
        FakeConsole person = FakeConsole.person("yes");

        assertThat(person.types(agent, "plugin install iscsiserver")).isZero();

        assertThat(person.out).contains("Install: tgt\n", "also install or upgrade: librdmacm1\n");
        assertThat(root.resolve("changes")).content().contains("--no-remove").endsWith(" tgt\n");
        assertThat(root.resolve("started-tgt.service")).doesNotExist();
        assertThat(root.resolve("started-iscsid.socket")).exists();
        assertThat(root.resolve("disabled")).hasContent("tgt.service");
        assertThat(root.resolve("usr/sbin/policy-rc.d")).doesNotExist();
    }

    @Test
    void keepsTheAdministratorsPolicyAndStopsWhatItAllowed() throws IOException {
        tgtIsAvailable();
        Path policy = Files.writeString(root.resolve("usr/sbin/policy-rc.d"), "#!/bin/sh\nexit 0\n");
        Files.setPosixFilePermissions(policy, PosixFilePermissions.fromString("rwx------"));

        assertThat(script.types(agent, "plugin install IscsiServer -y")).isZero();

        assertThat(policy).hasContent("#!/bin/sh\nexit 0\n");
        assertThat(root.resolve("started-tgt.service")).exists();
        assertThat(root.resolve("active/tgt.service")).doesNotExist();
    }

    @Test
    void aQemuFromAnotherPackageIsNotReplaced() throws IOException {
        write("installed", rows("pve-qemu-kvm"));
        for (String command : List.of("qemu-storage-daemon", "qemu-img", "qemu-io")) {
            Files.createFile(
                    Files.createDirectories(root.resolve("usr/bin")).resolve(command),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }

        assertThat(script.types(agent, "plugin install PrimaryVolume -y")).isZero();

        assertThat(root.resolve("changes")).content().contains("nftables").doesNotContain("qemu");
    }

    @Test
    void theNmcFormInstallsOnlyWhatIsMissingAndLeavesExistingServersAlone() throws IOException {
        tgtIsAvailable();
        write("installed", rows("samba", "samba-common-bin") + "rsync\thalf-configured\toptional\t\t\n");

        assertThat(script.types(agent, "setup plugin install simple-failover -y"))
                .isZero();

        assertThat(root.resolve("changes"))
                .content()
                .contains("nfs-ganesha", "qemu-utils", "rsync", "tgt")
                .doesNotContain("samba");
        assertThat(root.resolve("disabled")).hasContent("tgt.service");
    }

    @Test
    void aFailedInstallationIsReportedAndStillDisablesTheServer() throws IOException {
        tgtIsAvailable();
        write("broken", "");

        assertThat(script.types(agent, "plugin install IscsiServer -y")).isEqualTo(5);

        assertThat(error()).contains("E: disk full", "dpkg --audit");
        assertThat(root.resolve("disabled")).hasContent("tgt.service");
        assertThat(root.resolve("usr/sbin/policy-rc.d")).doesNotExist();
    }

    @Test
    void changesNothingWithoutConsentOrWithoutNeed() throws IOException {
        tgtIsAvailable();
        write("installed", rows("xfsprogs"));

        assertThat(FakeConsole.person("no").types(agent, "plugin install IscsiServer"))
                .isEqualTo(3);
        assertThat(script.types(agent, "plugin install IscsiServer")).isEqualTo(2);
        assertThat(script.types(agent, "plugin install IscsiServer --dry-run")).isZero();
        assertThat(script.types(agent, "plugin install Xfs -y")).isZero();
        assertThat(script.types(agent, "plugin remove Drbd -y")).isZero();
        assertThat(script.types(agent, "plugin install vim -y")).isEqualTo(2);

        assertThat(error()).contains("plugin \"vim\": expected one of simple-failover");
        assertThat(root.resolve("changes")).isEmptyFile();
    }

    @Test
    void removalKeepsSharedPackagesAndShowsWhatElseGoes() throws IOException {
        write("installed", rows("winbind", "libnss-winbind", "samba-common-bin", "libpam-winbind"));
        write("simulation", "Remv libpam-winbind:amd64 [4]\nRemv libnss-winbind [4]\nRemv winbind [4]\n");

        assertThat(script.types(agent, "plugin remove DomainMember -y")).isZero();

        assertThat(script.out)
                .contains("apt will also remove: libpam-winbind\n", "Keep samba-common-bin: group g1 uses SmbServer");
        assertThat(root.resolve("changes")).content().endsWith(" remove libnss-winbind winbind\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SmbServer        | samba (group g1 uses SmbServer)
            Ext4             | e2fsprogs (part of the base system)
            DiskReservations | sg3-utils (part of the base system)
            Xfs              | a file system of type xfs is mounted
            DomainMember     | the host's own winbind service is running
            fence_ipmilan    | the settings name a fence device
            Drbd             | apt would also remove tgt (group g1 uses IscsiServer)
            """)
    void refusesToRemoveWhatIsNeeded(String plugin, String reason) throws IOException {
        agent.packages = packages(true);
        write(
                "installed",
                rows("samba", "e2fsprogs", "xfsprogs", "winbind", "fence-agents", "drbd-utils", "tgt")
                        + "sg3-utils\tinstalled\trequired\tno\tno\n");
        write("proc/mounts", "/dev/sda1 / xfs rw 0 0\n");
        write("active/winbind.service", "");
        write("simulation", "Remv tgt [1]\nRemv drbd-utils [9]\n");

        assertThat(script.types(agent, "plugin remove " + plugin + " -y")).isEqualTo(3);

        assertThat(error()).contains(reason);
        assertThat(root.resolve("changes")).isEmptyFile();
    }

    @Test
    void refusesIfAptWouldNowRemoveMoreThanWasConfirmed() throws IOException {
        write("installed", rows("drbd-utils", "drbd-reactor"));
        write("simulation", "Remv drbd-utils [9]\n");
        Answer preview = agent.packages
                .preview(PackageOperations.Action.REMOVE, "Drbd")
                .toCompletableFuture()
                .join();
        write("simulation", "Remv drbd-reactor [1]\nRemv drbd-utils [9]\n");

        Answer answer = agent.packages
                .apply((PackageOperations.Change) preview.body().orElseThrow(), new Requests.Operator(0, "root", ""))
                .toCompletableFuture()
                .join();

        assertThat(answer.exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(root.resolve("changes")).isEmptyFile();
    }

    @Test
    void anEmbeddedAgentManagesNoPackages() {
        agent.packages = new LocalPackages(Optional.empty(), agent, false);

        assertThat(script.types(agent, "plugin install Xfs -y")).isEqualTo(3);
        assertThat(error()).contains("embedded mode");
    }
}
