package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.cluster.Cluster.ADDRESS;
import static sfo.it.cluster.Cluster.TANK;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.assertj.core.api.SoftAssertions;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.ops.exec.Exec;
import sfo.protocol.model.IscsiTarget;

/**
 * Tries each cell of a table of people against ways in. No client's exit code is trusted: a read counts if the secret
 * arrives, and a write counts if its unique mark is found on the volume.
 */
final class AccessTable {
    private static final String SECRET = "salaries";
    private static final String NOT_TRIED = "..";
    private static final String ROUTED_ADDRESS = "172.16.9.9";

    /** Where a person runs the clients. */
    enum Place {
        LOCAL_NETWORK,
        /** An account without root on a host of the local network. */
        UNPRIVILEGED_ACCOUNT,
        ROUTED_NETWORK
    }

    /** The account's name and password are also its CHAP credentials, and an NFS client states its IDs. */
    record Person(String row, String account, Place place) {
        static final String GUEST = "nobody";

        static String password(String account) {
            return "password-of-" + account;
        }

        String login() {
            return account.equals(GUEST) ? "%" : account + "%" + password(account);
        }
    }

    /**
     * Shell commands that print the file {@code report}, and that write the file {@code $mark}. A write goes to the
     * existing file {@code $cell}, to the new file {@code $new}, or to a LUN's block {@code $block}.
     */
    record Way(String column, boolean onAppliance, String read, List<String> writes) {
        static Way smb(String column, String share, String directory) {
            String in = directory.isEmpty() ? "" : directory + "/";
            return new Way(
                    column,
                    false,
                    smbclient(share, "get " + in + "report -"),
                    List.of(
                            smbclient(share, "put $mark " + in + "$cell"),
                            smbclient(share, "put $mark " + in + "$new")));
        }

        static Way smbLun(String column, String share, String file) {
            return new Way(
                    column,
                    false,
                    smbclient(share, "get " + file + " -") + " | head -c 512",
                    List.of(smbclient(share, "put $mark " + file)));
        }

        /** nfs-cp replaces no file, so QEMU's client makes the change. */
        static Way nfs3(String column, String directory) {
            return new Way(
                    column,
                    false,
                    libnfs("nfs-cat", directory, "report", ""),
                    List.of(
                            libnfs("qemu-io -f raw -c \"write -s $mark 0 512\"", directory, "$cell", ""),
                            libnfs("nfs-cp $mark", directory, "$new", "")));
        }

        /** Only creates a file, because QEMU's client lacks this version. */
        static Way nfs4(String column, String directory) {
            return new Way(
                    column,
                    false,
                    libnfs("nfs-cat", directory, "report", "&version=4"),
                    List.of(libnfs("nfs-cp $mark", directory, "$new", "&version=4")));
        }

        static Way iscsi(String column, String target) {
            return new Way(
                    column,
                    false,
                    qemuIo(target, "read -v 0 512"),
                    List.of(qemuIo(target, "write -s $mark $((block * 512)) 512")));
        }

        static Way local(String column, String directory) {
            String in = TANK + "/" + directory + "/";
            return new Way(
                    column,
                    true,
                    "cat " + in + "report",
                    List.of("cat $mark >" + in + "$cell", "cat $mark >" + in + "$new"));
        }

        static Way localLun(String column, String file) {
            String path = TANK + "/" + file;
            return new Way(
                    column, true, "head -c 512 " + path, List.of("dd if=$mark conv=notrunc seek=$block of=" + path));
        }

        private static String smbclient(String share, String commands) {
            return "smbclient -s /dev/null -E -U $login //%s/%s -c \"%s\"".formatted(ADDRESS, share, commands);
        }

        /** libnfs states only one group, so each of the account's groups is tried. */
        private static String libnfs(String program, String directory, String file, String options) {
            return "for gid in $gids; do %s \"nfs://%s/%s/%s?uid=$uid&gid=$gid%s\" && break; done"
                    .formatted(program, ADDRESS, directory, file, options);
        }

        private static String qemuIo(String target, String command) {
            return "qemu-io -f raw -c \"%s\" iscsi://${chap}%s/%s/1"
                    .formatted(command, ADDRESS, IscsiTarget.iqn(Cluster.GROUP, target));
        }
    }

    private record Cell(Person person, String column, String expected, int block) {
        String name() {
            return person.row + "." + column;
        }
    }

    private final Cluster cluster;
    private final List<Cell> cells = new ArrayList<>();
    private int round;

    /** @param expected a line that names the columns, and a line for each person */
    AccessTable(Cluster cluster, String expected, List<Person> people) {
        this.cluster = cluster;
        List<List<String>> lines =
                expected.lines().map(line -> List.of(line.strip().split(" +"))).toList();
        List<String> columns = lines.get(0);
        assertThat(lines.stream().skip(1).map(line -> line.get(0)))
                .containsExactlyElementsOf(people.stream().map(Person::row).toList());
        for (int row = 0; row < people.size(); row++) {
            for (int column = 0; column < columns.size(); column++) {
                String rights = lines.get(row + 1).get(column + 1);
                if (!rights.equals(NOT_TRIED)) {
                    cells.add(new Cell(people.get(row), columns.get(column), rights, cells.size() + 1));
                }
            }
        }
        // The gateway stands in for a host behind it.
        cluster.real()
                .network()
                .sh("ip address add %s/32 dev br0; ip route add %s dev br0 src %1$s"
                        .formatted(ROUTED_ADDRESS, ADDRESS));
    }

    /** Writes the secret to the target's LUN, and fills each share and a new folder {@code team} in it. */
    void createFiles(Person author, String target, String... shares) {
        String files = cells.stream()
                .map(cell -> "; put $mark " + cell.name())
                .collect(Collectors.joining("", "put $mark report", ""));
        StringBuilder script = new StringBuilder(credentials(author) + "mark=$(mktemp); " + fill(SECRET));
        for (String share : shares) {
            script.append(Way.smbclient(share, files + "; mkdir team; cd team; " + files) + "\n");
        }
        cluster.real().client().sh(script + Way.qemuIo(target, "write -s $mark 0 512") + "; rm $mark");
    }

    /** Reports every wrong cell, with what its clients printed. */
    void check(SoftAssertions softly, String when, Node active, List<Way> ways) {
        round++;
        Map<String, Way> byColumn = ways.stream().collect(Collectors.toMap(Way::column, way -> way));
        Map<String, String> ids = cells.stream()
                .map(cell -> cell.person.account)
                .distinct()
                .collect(Collectors.toMap(account -> account, account -> ids(active, account)));
        List<Exec.Output> outputs = cells.parallelStream()
                .map(cell -> attempt(
                        cell,
                        Objects.requireNonNull(byColumn.get(cell.column)),
                        active,
                        Objects.requireNonNull(ids.get(cell.person.account))))
                .toList();
        Set<String> marks = active.sh("grep -rhoa 'mark:[a-z0-9.:-]*' " + TANK + " || [ $? = 1 ]")
                .lines()
                .collect(Collectors.toSet());
        List<String> wrong = new ArrayList<>();
        for (int i = 0; i < cells.size(); i++) {
            Cell cell = cells.get(i);
            Exec.Output output = outputs.get(i);
            long written =
                    marks.stream().filter(mark -> mark.startsWith(mark(cell))).count();
            int writes =
                    Objects.requireNonNull(byColumn.get(cell.column)).writes.size();
            String found = (output.out().contains(SECRET) ? "r" : "-")
                    + (written == 0 ? "-" : written == writes ? "w" : " and only some writes");
            if (!found.equals(cell.expected)) {
                wrong.add("%s by %s: expected %s, found %s. %s"
                        .formatted(
                                cell.person.row,
                                cell.column,
                                cell.expected,
                                found,
                                output.err().replaceAll("\\s+", " ")));
            }
        }
        if (!wrong.isEmpty()) {
            softly.fail("Wrong cells %s:%n%s", when, String.join("\n", wrong));
        }
    }

    /** The IDs that an NFS client with the appliance's accounts would state. */
    private static String ids(Node active, String account) {
        return active.output("sh", "-ec", "echo \"uid=$(id -u $0) gids='$(id -G $0)'\"", account);
    }

    private Exec.Output attempt(Cell cell, Way way, Node active, String ids) {
        StringBuilder script = new StringBuilder(credentials(cell.person) + ids);
        script.append("cell=%s new=%1$s.%d block=%d mark=$(mktemp)\n".formatted(cell.name(), round, cell.block));
        script.append(way.read + "\n");
        for (int i = 0; i < way.writes.size(); i++) {
            script.append(fill(mark(cell) + i) + way.writes.get(i) + "\n");
        }
        script.append("rm $mark");
        Shell host = way.onAppliance
                ? active
                : cell.person.place == Place.ROUTED_NETWORK
                        ? cluster.real().network()
                        : cluster.real().client();
        String account = way.onAppliance
                ? cell.person.account
                : cell.person.place == Place.UNPRIVILEGED_ACCOUNT ? "nobody" : "root";
        Exec.Output output = host.exec(
                "sh",
                "-c",
                "exec setpriv --reuid $0 --regid $(id -g $0) --init-groups env TMPDIR=/tmp sh -c \"$1\"",
                account,
                script.toString());
        assertThat(output.ok()).as("%s was tried: %s", cell.name(), output).isTrue();
        return output;
    }

    private String mark(Cell cell) {
        return "mark:" + round + ":" + cell.name() + ":";
    }

    private static String credentials(Person person) {
        return "login=%s chap=%s\n"
                .formatted(person.login(), person.account.equals(Person.GUEST) ? "" : person.login() + "@");
    }

    private static String fill(String text) {
        return "printf %-512s " + text + " >$mark\n";
    }
}
