package sfo.it.vm;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.it.vm.VmTestbed.Scenario;

/**
 * Kernel NFS clients through a failover and an undo: one runs on the standby itself. With Ganesha, they hold NFSv3 locks. Also shows
 * which server enforces POSIX ACLs.
 */
final class NfsStory extends VmStory {
    private static final String EXPORT = Lab.ADDRESS + ":/n";
    private static final String DATA = "/srv/sfo/demo/tank/data";
    private static final String CLIENT = HeldLock.MACHINE;

    private final boolean kernel;
    private final List<String> written = new ArrayList<>();

    NfsStory(VmLab lab, Scenario scenario) {
        super(lab, scenario);
        this.kernel = scenario == Scenario.knfsd;
    }

    @Override
    void define() throws IOException {
        if (kernel) {
            onA("group set demo --kernel nfs");
        }
        onA("cdp create demo/tank --size 60M --drbd " + VmLab.RESOURCE);
        onA("share create demo n --nfs --volume tank --client 10.77.0.0/24"
                + (kernel ? "" : " --option Enable_NLM=true"));
    }

    @Override
    List<HeldLock> locks() {
        return List.of();
    }

    @Override
    void servedBy(String holder) throws IOException {
        if (written.isEmpty()) {
            mountAndLock();
            if (kernel) {
                checkAcls();
            }
        }
        written.add(holder);
        for (String machine : kernel ? List.<String>of() : List.of(CLIENT, "b")) {
            // The server has no such lock unless the client reclaimed it. An NFSv3 client is not told when it loses
            // one.
            String rival = machine.equals(CLIENT) ? "b" : CLIENT;
            Hands.expect(lab.must(rival, """
                    until flock -n /run/v3/free true; do sleep 1; done
                    flock -n -E 77 /run/v3/of-%s true || echo refused $?""".formatted(machine)), "refused 77");
        }
        String seen = lab.must("b", """
                for version in 3 4; do
                    echo %s | dd of=/run/v$version/from-b-$version oflag=append conv=notrunc,fsync status=none
                done
                cat /run/v4/from-b-3 /run/v3/from-b-4 | tr -d '\\n'""".formatted(holder));
        Hands.expect(seen, String.join("", written).repeat(2));
        done("kernel clients work (" + written.size() + ")");
        if (written.size() == 3 && !kernel) {
            checkAcls();
            releaseLocks();
        }
    }

    private void mountAndLock() throws IOException {
        for (String machine : List.of(CLIENT, "b")) {
            lab.must(machine, """
                    modprobe -a nfsv3 nfsv4
                    { rpcbind && rpc.statd; } >/dev/null 2>&1
                    mount --mkdir -t nfs -o vers=3,LOCKS EXPORT /run/v3
                    mount --mkdir -t nfs -o vers=4.2 EXPORT /run/v4
                    exec 9>>/run/v3/of-$(hostname)
                    flock 9
                    setsid sh -c 'sleep infinity & echo $! >/run/holder' >/dev/null 2>&1""".replace("EXPORT", EXPORT).replace("LOCKS", kernel ? "nolock" : "lock"));
        }
    }

    /** One lock is released by its holder, the other by the notification that a client sends after a reboot. */
    private void releaseLocks() throws IOException {
        lab.must("b", "kill $(cat /run/holder)");
        lab.must(CLIENT, "flock -w 60 /run/v3/of-b true");
        done("lock released by its holder");
        lab.must(CLIENT, "timeout 30 sm-notify -f -d");
        lab.must("b", "flock -w 60 /run/v3/of-c true");
        done("lock released by a reboot");
    }

    /** User 2001 is denied a file that all others may read, and granted one that only root may read. */
    private void checkAcls() throws IOException {
        String warning = "NFS-ACL-IGNORED";
        if (check().contains(warning)) {
            throw new IOException("sfo check reports " + warning + " for an export without ACLs");
        }
        lab.must("a", """
                cd %s
                echo read | tee denied >granted
                chmod 644 denied
                chmod 600 granted
                setfacl -m u:2001:- denied
                setfacl -m u:2001:r granted""".formatted(DATA));
        String answers = lab.must(CLIENT, """
                for file in v3/denied v4/denied v3/granted v4/granted; do
                    setpriv --reuid 2001 --regid 2001 --clear-groups cat /run/$file 2>/dev/null || echo refused
                done | xargs""");
        boolean enforced = answers.equals("refused refused read read");
        String report = check();
        boolean warned = report.contains(warning);
        if (enforced == warned || (kernel && !enforced)) {
            throw new IOException("expected either enforced ACLs or, with Ganesha, " + warning + "; the client got \""
                    + answers + "\", and sfo check said:\n" + report);
        }
        System.out.println("user 2001 got: " + answers);
        done(enforced ? "ACLs are enforced" : "check warns of ACLs");
    }

    /** On a busy machine, the first checks of an agent time out. */
    private String check() throws IOException {
        long deadline = System.nanoTime() + LIMIT.toNanos();
        while (System.nanoTime() < deadline) {
            String report =
                    lab.sfo("a", LIMIT, List.of("check", Lab.GROUP, "--json")).out();
            if (report.contains("\"passed\"") && !report.contains("a could not be checked completely")) {
                return report;
            }
        }
        throw new IOException("sfo check on a was not complete within " + LIMIT);
    }
}
