package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.NewLun;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Lun;

class TargetRulesTest {
    private static final GroupDefinition GROUP = Sample.group().withTargets(List.of(Sample.target("vm", 4)));
    private static final NewLun DISK = new NewLun("tank", 64L << 20);

    private final Supplier<String> serials = serials();

    private static Supplier<String> serials() {
        Iterator<Integer> numbers = IntStream.iterate(1, i -> i + 1).iterator();
        return () -> "serial0" + numbers.next();
    }

    private static Requests.NewTarget wanted(String name, Optional<String> iqn, NewLun... luns) {
        return new Requests.NewTarget("files", name, iqn, List.of(luns), List.of(), List.of(), Optional.empty(), true);
    }

    private static Requests.TargetChange change(String name, List<NewLun> added, Integer... removed) {
        return new Requests.TargetChange("files", name, Optional.empty(), Optional.empty(), added, List.of(removed));
    }

    @Test
    void newTargetGetsAnIdAndNumberedLunsWithFilesAndSerials() {
        IscsiTarget made = TargetRules.made(GROUP, wanted("db", Optional.empty(), DISK, DISK), serials, List.of());
        assertThat(made)
                .isEqualTo(new IscsiTarget(
                        "db",
                        "iqn.2024-07.internal.simple-failover:files:db",
                        made.id(),
                        List.of(
                                new Lun(1, "tank", "luns/db-1", 64L << 20, "serial01"),
                                new Lun(2, "tank", "luns/db-2", 64L << 20, "serial02")),
                        List.of(),
                        List.of(),
                        Optional.empty(),
                        true));
        GroupDefinition more = TargetRules.with(GROUP, made);
        assertThat(more.version()).isEqualTo(GROUP.version() + 1);
        assertThat(more.targets()).containsExactly(Sample.target("vm", 4), made);
        assertThat(TargetRules.without(more, "db").targets()).isEqualTo(GROUP.targets());
    }

    @Test
    void errorsNameTheValueAndTheExpectation() {
        refused(
                () -> TargetRules.made(GROUP, wanted("vm", Optional.empty(), DISK), serials, List.of()),
                "\"vm\"",
                "already use");
        String taken = Sample.target("vm", 4).iqn();
        refused(
                () -> TargetRules.made(GROUP, wanted("x", Optional.of(taken), DISK), serials, List.of()),
                taken,
                "target vm ",
                "--iqn");
        refused(
                () -> TargetRules.made(
                        GROUP, wanted("x", Optional.empty(), new NewLun("pool", 64L << 20)), serials, List.of()),
                "\"pool\"",
                "one of tank");
        refused(() -> TargetRules.made(GROUP, wanted("x", Optional.empty()), serials, List.of()), "size");
        refused(() -> TargetRules.without(GROUP, "x"), "\"x\"", "one of vm");
        refused(() -> TargetRules.without(Sample.group(), "x"), "\"x\"", "sfo target create");
        refused(() -> TargetRules.changed(GROUP, change("vm", List.of(), 2), serials), "LUN \"2\"", "one of 1");
        refused(() -> TargetRules.changed(GROUP, change("vm", List.of(), 1), serials), "sfo target destroy");
    }

    @Test
    void keepsExistingLunsAndAppendsNewOnes() {
        IscsiTarget two = TargetRules.changed(GROUP, change("vm", List.of(DISK)), serials);
        Lun first = Sample.target("vm", 4).luns().get(0);
        Lun second = new Lun(2, "tank", "luns/vm-2", 64L << 20, "serial01");
        assertThat(two.luns()).containsExactly(first, second);
        GroupDefinition then = TargetRules.with(GROUP, Sample.target("vm", 4), two);
        assertThat(then.targets()).containsExactly(two);
        assertThat(TargetRules.changed(then, change("vm", List.of(), 1), serials)
                        .luns())
                .containsExactly(second);
    }

    @Test
    void keepsAccessRulesUnlessSpecified() {
        Requests.TargetChange who = new Requests.TargetChange(
                "files",
                "vm",
                Optional.of(List.of("iqn.1993-08.org.debian:01:ab12")),
                Optional.empty(),
                List.of(),
                List.of());
        IscsiTarget limited = TargetRules.changed(GROUP, who, serials);
        assertThat(limited.initiators()).containsExactly("iqn.1993-08.org.debian:01:ab12");
        GroupDefinition then = TargetRules.with(GROUP, Sample.target("vm", 4), limited);
        assertThat(TargetRules.changed(then, change("vm", List.of(DISK)), serials)
                        .initiators())
                .isEqualTo(limited.initiators());
    }

    @Test
    void aNewTargetNeedsAnAudience() {
        Requests.NewTarget open = new Requests.NewTarget(
                "files", "db", Optional.empty(), List.of(DISK), List.of(), List.of(), Optional.empty(), false);

        refused(() -> TargetRules.made(GROUP, open, serials, List.of()), "\"db\"", "--client 10.77.0.0/24");
        GroupDefinition lio = GROUP.withByKernel(List.of(KernelServer.ISCSI));
        refused(() -> TargetRules.made(lio, open, serials, List.of()), "\"db\"", "--initiator");
    }

    @Test
    void requiresADistinctChapUserPerTargetAndSecret() {
        IscsiTarget guarded = TargetRules.changed(GROUP, chap(Optional.of("vm-1")), serials);
        assertThat(guarded.chapUser()).contains("vm-1");
        GroupDefinition then = TargetRules.with(GROUP, Sample.target("vm", 4), guarded);
        assertThat(TargetRules.changed(then, change("vm", List.of(DISK)), serials)
                        .chapUser())
                .as("it stays unless it is named")
                .contains("vm-1");
        refused(() -> TargetRules.changed(then, chap(Optional.empty()), serials), "\"vm\"", "--everyone");
        Requests.TargetChange open = new Requests.TargetChange(
                "files",
                "vm",
                Optional.empty(),
                Optional.of(List.of()),
                List.of(),
                List.of(),
                Optional.of(Optional.empty()));
        assertThat(TargetRules.changed(then, open, serials))
                .matches(IscsiTarget::admitsAll)
                .matches(IscsiTarget::everyone);
        refused(() -> TargetRules.changed(then, chap(Optional.of("vm-1")), serials), "\"vm-1\"", "changing the secret");
        Requests.NewTarget taken = new Requests.NewTarget(
                "files",
                "db",
                Optional.empty(),
                List.of(DISK),
                List.of(),
                List.of(),
                Optional.of(new Requests.Chap("vm-1", "/root/db")),
                false);
        refused(() -> TargetRules.made(then, taken, serials, List.of()), "\"vm-1\"", "target vm ");
        assertThat(TargetRules.made(GROUP, taken, serials, List.of()).chapUser())
                .contains("vm-1");
    }

    private static Requests.TargetChange chap(Optional<String> user) {
        return new Requests.TargetChange(
                "files",
                "vm",
                Optional.empty(),
                Optional.empty(),
                List.of(),
                List.of(),
                Optional.of(user.map(name -> new Requests.Chap(name, "/root/vm"))));
    }

    @Test
    void refusesAChangeBasedOnAnOutdatedDefinition() {
        IscsiTarget made = TargetRules.made(GROUP, wanted("db", Optional.empty(), DISK), serials, List.of());
        GroupDefinition meanwhile = TargetRules.with(GROUP, Sample.target("other", made.id()));
        refused(() -> TargetRules.with(meanwhile, made), "concurrent change", "again");
        refused(() -> TargetRules.with(Sample.group(), Sample.target("vm", 4), made), "concurrent change", "again");
    }

    @Test
    void aNewTargetDoesNotGetTheIdOfATargetInAnotherGroup() {
        Requests.NewTarget wanted = wanted("db", Optional.empty(), DISK);
        int first = TargetRules.made(GROUP, wanted, serials(), List.of()).id();
        GroupDefinition other = Sample.group().withTargets(List.of(Sample.target("x", first)));
        assertThat(first).isGreaterThanOrEqualTo(1000);
        assertThat(TargetRules.made(GROUP, wanted, serials(), List.of(other)).id())
                .isEqualTo(first + 1);
    }

    private static void refused(Runnable change, String... said) {
        assertThatThrownBy(change::run).isInstanceOf(Invalid.class).hasMessageContainingAll(said);
    }
}
